#include "dml/dml.h"

#include <algorithm>

#include "dml/returning_list.h"

namespace kalamdb::query {

bool PreparedDml::returning_computes() const {
  return returning_ != nullptr && returning_->computes();
}

size_t PreparedDml::ChangedRows(const shard::CommandOutcome& outcome) const {
  switch (kind) {
    case DmlKind::kInsert:
      return outcome.inserted + outcome.updated;
    case DmlKind::kUpdate:
      return outcome.updated;
    case DmlKind::kDelete:
      return most_reported_rows_ == 0 ? outcome.deleted
                                      : std::min(most_reported_rows_, outcome.deleted);
  }
  return 0;
}

Status PreparedDml::EmitRows(const RunContext& context, const std::vector<std::string>& stored,
                             ResultSink& sink) const {
  if (returning_ == nullptr) return InternalError("the statement returns no rows");
  return returning_->Emit(context, stored, sink);
}

}  // namespace kalamdb::query
