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
  constexpr size_t kMostTogether = 256, kBytesTogether = 8 << 20;
  std::string prefix;
  AppendVisiblePrefix(*command->table, context, &prefix);
  std::vector<shard::RowWrite>& writes = command->writes;
  std::vector<shard::RowWrite> decided;
  std::vector<storage::ColdRow> newest;  // of the mutations among the writes at hand
  const catalog::TableInfo& table = *command->table;
  std::optional<RowGate> gate;
  if (PoliciesApply(table, context)) gate.emplace(sources, table, context);
  const bool insert = kind == DmlKind::kInsert;
  StoredRow old(table), fresh(table);
  for (size_t begin = 0, end = 0; begin < writes.size(); begin = end) {
    end = std::min(begin + kMostTogether, writes.size());
    newest.clear();
    size_t bytes = 0;
    for (size_t i = begin; i < end; ++i) {
      if (writes[i].op != shard::WriteOp::kMutate) continue;
      storage::ColdRow& row = newest.emplace_back();
      row.key.append(prefix).append(writes[i].key);
      KDB_ASSIGN_OR_RETURN(const bool found,
                           context.view.GetHeader(row.key, &row.row, context.work));
      if (!found) row.row.clear();
      bytes += row.row.size();
      if (bytes > kBytesTogether) end = i + 1;
    }
    size_t next = 0;
    for (size_t i = begin; i < end; ++i) {
      shard::RowWrite& write = writes[i];
      const StoredRow* replaced = nullptr;
      if (write.op == shard::WriteOp::kMutate) {
        KDB_RETURN_IF_ERROR(context.view.CompleteRow(newest, next, context.work));
        const std::string& stored = newest[next++].row;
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
      KDB_RETURN_IF_ERROR(memory->Add(table, write, replaced));
      decided.push_back(std::move(write));
    }
  }
  writes = std::move(decided);
  return Status::Ok();
}

}  // namespace kalamdb::query
