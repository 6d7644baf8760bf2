#include "ddl/committer.h"

#include <utility>

#include "ddl/deps.h"

namespace kalamdb::ddl {
namespace {

class CommitsAtOnce final : public Committer {
 public:
  [[nodiscard]] bool stages() const override { return false; }

  Status Apply(const Deps& deps, catalog::MetaChange change) override {
    return deps.executor->Execute(std::move(change));
  }
  Status ApplyIndex(const Deps& deps, catalog::MetaChange change,
                    std::unique_lock<catalog::DdlLock>, const StopToken&) override {
    return Apply(deps, std::move(change));
  }

  Status AddJobForRows(const Deps& deps, catalog::MetaChange* change, jobs::JobRequest request,
                       std::optional<jobs::JobTicket>* job) override {
    KDB_ASSIGN_OR_RETURN(jobs::JobTicket ticket, deps.jobs->AddTo(change, std::move(request)));
    job->emplace(std::move(ticket));
    return {};
  }
  // A job begins when its ticket ends.
  void StartJob(jobs::JobTicket) override {}

  storage::ReadView RowsToJudge(const Deps& deps, TableId) override {
    return storage::ReadView(deps.sources.store);
  }
};

}  // namespace

Committer* AtOnce() {
  static CommitsAtOnce at_once;
  return &at_once;
}

}  // namespace kalamdb::ddl
