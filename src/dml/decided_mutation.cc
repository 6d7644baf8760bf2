#include "dml/decided_mutation.h"

#include "dml/dml_target.h"
#include "scan/row_rules.h"
#include "scan/visibility.h"

namespace kalamdb::query {

namespace {

// A decision about a row that was made outside the writer. It holds while the row is unchanged.
class DecidedMutation final : public shard::Mutation {
 public:
  DecidedMutation(Action action, int64_t seq) : action_(action), seq_(seq) {}
  Result<Action> Decide(const RowView* current, std::string*) override {
    if ((current == nullptr ? 0 : current->seq()) == seq_) return action_;
    return Status(ErrorCode::kRetry, "a row changed");
  }
  [[nodiscard]] bool reads_row() const override { return false; }

 private:
  Action action_;
  int64_t seq_;  // 0: there was no row
};

}  // namespace

Status DecideMutations(const Sources& sources, const RunContext& context, DmlKind kind,
                       shard::RowCommand* command, WriteMemory* memory) {
  if (command->writes.size() > 1 && context.view.snapshot() == nullptr) {
    // The writer does not check the rows that stay unchanged, so all must be read at one moment.
    RunContext fixed = context;
    fixed.view = context.view.Fixed();
    return DecideMutations(sources, fixed, kind, command, memory);
  }
  std::string prefix;
  AppendVisiblePrefix(*command->table, context, &prefix);
  std::vector<shard::RowWrite>& writes = command->writes;
  std::vector<shard::RowWrite> decided;
  storage::RowBatch newest;  // of the mutations from `begin` to `end`
  const catalog::TableInfo& table = *command->table;
  std::optional<RowGate> gate;
  if (PoliciesApply(table, context)) gate.emplace(sources, table, context);
  const bool insert = kind == DmlKind::kInsert;
  StoredRow old(table), fresh(table);
  for (size_t begin = 0, end = 0; begin < writes.size(); begin = end) {
    for (; end < writes.size() && !newest.full(); ++end) {
      if (writes[end].op != shard::WriteOp::kMutate) continue;
      std::string key = prefix + writes[end].key, row;
      KDB_ASSIGN_OR_RETURN(const bool found, context.view.GetHeader(key, &row, context.work));
      newest.Add(std::move(key), found ? std::move(row) : std::string());
    }
    for (size_t i = begin; i < end; ++i) {
      shard::RowWrite& write = writes[i];
      const StoredRow* replaced = nullptr;
      if (write.op == shard::WriteOp::kMutate) {
        KDB_ASSIGN_OR_RETURN(const storage::ColdRow* read,
                             context.view.Take(&newest, context.work));
        const std::string& stored = read->row;
        RowView row;
        if (!stored.empty()) {
          KDB_ASSIGN_OR_RETURN(row, RowView::Parse(stored));
        }
        bool live = !stored.empty() && !row.deleted();
        bool seen = true;
        const bool knows_old = live && (gate || !table.indexes.empty());
        if (knows_old) KDB_RETURN_IF_ERROR(old.Set(stored));
        if (live && gate) {
          const RowAction action =
              kind == DmlKind::kDelete ? RowAction::kDelete : RowAction::kUpdate;
          KDB_ASSIGN_OR_RETURN(seen, gate->Sees(action, old));
          if (!seen && !insert) continue;  // to this run there is no such row
          // The statement's expressions must not read a row that the policies hide.
          if (!seen && write.mutation->reads_row()) return RowGate::Violation(table);
        }
        KDB_ASSIGN_OR_RETURN(const shard::Mutation::Action action,
                             write.mutation->Decide(live ? &row : nullptr, &write.row));
        if (action == shard::Mutation::Action::kNothing) continue;
        if (gate && action == shard::Mutation::Action::kUpdate) {
          KDB_RETURN_IF_ERROR(fresh.Set(write.row));
          KDB_RETURN_IF_ERROR(
              gate->CheckNew(RowAction::kUpdate, fresh, live && seen ? &old : nullptr));
        }
        if (live) AttachColdRow(table, row, action == shard::Mutation::Action::kDelete, &write);
        if (knows_old) replaced = &old;
        KDB_RETURN_IF_ERROR(
            memory->AddWords(table, replaced, action == shard::Mutation::Action::kDelete, &write));
        write.mutation = std::make_shared<DecidedMutation>(action, live ? row.seq() : 0);
      }
      KDB_RETURN_IF_ERROR(memory->Add(table, write, replaced, kind == DmlKind::kDelete));
      decided.push_back(std::move(write));
    }
  }
  writes = std::move(decided);
  return Status::Ok();
}

}  // namespace kalamdb::query
