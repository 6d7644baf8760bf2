// CLUSTER ...: which node leads, and which belong to it.
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

// "STEP DOWN", "STEP-DOWN" and "STEPDOWN".
bool AcceptWords(TokenCursor* cursor, std::string_view first, std::string_view second) {
  if (cursor->Accept(std::string(first) + std::string(second))) return true;
  const size_t begin = cursor->position();
  if (cursor->Accept(first)) {
    cursor->AcceptSymbol('-');
    if (cursor->Accept(second)) return true;
  }
  cursor->Rewind(begin);
  return false;
}

}  // namespace

Result<StatementVariant> ParseCluster(TokenCursor cursor) {
  ClusterChange change;
  if (cursor.Is("LIST") || cursor.Is("LS") || cursor.Is("STATUS")) {
    return InvalidSql(
        "CLUSTER LIST is a CLI-only command. Use \\cluster list in kalam, or query system.cluster "
        "and system.cluster_groups directly.");
  }
  if (cursor.Is("JOIN")) {
    return InvalidSql(
        "CLUSTER JOIN is not needed: a node joins by itself once it is started with the others in "
        "its [[cluster.peers]]");
  }
  if (cursor.Is("CLEAR")) {
    return InvalidSql("CLUSTER CLEAR is not needed: no files of snapshots are kept");
  }
  if (cursor.Is("LEAVE")) {
    return InvalidSql(
        "CLUSTER LEAVE is not supported yet: stop the node, then say CLUSTER REMOVE and its "
        "number");
  }
  bool numbered = true;
  if (AcceptWords(&cursor, "TRANSFER", "LEADER")) {
    change.action = "transfer-leader";
  } else if (cursor.Accept("REMOVE")) {
    change.kind = ClusterChange::Kind::kRemove;
    change.action = "remove";
  } else if (cursor.Accept("DRAIN")) {
    change.kind = ClusterChange::Kind::kDrain;
    change.action = "drain";
  } else if (cursor.Accept("SNAPSHOT")) {
    numbered = false;
    change.kind = ClusterChange::Kind::kSnapshot;
    change.action = "snapshot";
  } else if (cursor.Accept("PURGE")) {
    numbered = false;
    change.kind = ClusterChange::Kind::kPurge;
    change.action = "purge";
    const std::optional<uint64_t> upto = cursor.Unsigned();
    // `--upto n` is a comment, so only the number itself arrives here.
    if (!upto) return InvalidSql("CLUSTER PURGE requires a numeric index");
    change.upto = *upto;
  } else if (AcceptWords(&cursor, "STEP", "DOWN")) {
    numbered = false;
    change.action = "stepdown";
  } else if (AcceptWords(&cursor, "TRIGGER", "ELECTION")) {
    numbered = false;
    change.action = "trigger-election";
  } else if (cursor.Accept("REBALANCE")) {
    numbered = false;
    change.action = "rebalance";
  } else {
    return cursor.Expected("a CLUSTER command");
  }
  if (numbered) {
    const std::optional<uint64_t> node = cursor.Unsigned();
    if (!node || *node == 0) return cursor.Expected("the number of a node");
    change.node = *node;
  }
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(std::move(change));
}

}  // namespace kalamdb::sql
