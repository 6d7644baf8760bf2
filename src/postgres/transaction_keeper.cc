#include "postgres/transaction_keeper.h"

#include <memory>

namespace kalamdb::postgres {

namespace {

// Discards the answer, because no client waits for it.
class NobodysAnswer final : public engine::Answer {
 public:
  void Start(engine::Pace, StopToken*) override {}
  Status Begin(const std::vector<query::ResultColumn>&) override { return {}; }
  Status Row(std::span<const Datum>) override { return {}; }
  void EndRows(std::string_view, bool) override {}
  void Changed(query::DmlKind, uint64_t, std::string_view) override {}
  void Message(const query::Report&, std::string_view) override {}
  void End(const engine::Ending&) override {}
  void Fail(const engine::Failure&, const engine::Ending&) override {}
};

}  // namespace

TransactionKeeper::~TransactionKeeper() {
  if (id.empty()) return;
  try {
    engine::SqlRequest request;
    request.sql = "ROLLBACK";
    request.transaction = std::move(id);
    request.user = user_;
    request.role = role_;
    engine_->Execute(std::move(request), std::make_shared<NobodysAnswer>());
  } catch (const std::exception&) {
    // There is no memory for it. The transaction times out.
  }
}

}  // namespace kalamdb::postgres
