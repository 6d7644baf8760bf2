// The part of a node that its server uses to commit records, and to apply those of the leader.
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "cluster/file_entry.h"
#include "cluster/node.h"

namespace kalamdb::cluster {
namespace {

// A store that applies the record has then reached this entry of the log.
void PutPosition(uint64_t index, shard::CommitRecord* record) {
  record->writes().Put(storage::Family::kMeta, catalog::CounterKey(catalog::kLogPositionCounter),
                       catalog::EncodeCounter(static_cast<int64_t>(index)));
}

}  // namespace

// A store whose next record is not in the log any more has lost something.
Status Node::CheckPosition(uint64_t position) {
  if (position >= log_->state().base.index) return {};
  logger_->Error("cluster", "the data of this node is older than its log: it needs a copy");
  SetDuty(Duty::kCopy);
  return {ErrorCode::kUnavailable, "the data is older than the log"};
}

Status Node::Open(storage::HotStore* store) {
  {
    const std::lock_guard lock(mutex_);
    KDB_RETURN_IF_ERROR(log_->Bind(store, catalog::CounterKey(catalog::kLogPositionCounter),
                                   catalog::EncodeCounter(kFirstIndex)));
    if (!duties_.Serves(Duty::kLead)) return {};
  }
  KDB_ASSIGN_OR_RETURN(uint64_t position, shard::ReadLogPosition(*store));
  for (;;) {
    LogEntry entry;
    {
      const std::lock_guard lock(mutex_);
      KDB_RETURN_IF_ERROR(CheckPosition(position));
      store_watch_.OnOpening(Now());
      if (position >= committed_) return {};
      KDB_ASSIGN_OR_RETURN(entry, replica_->Read(++position));
    }
    if (entry.kind != EntryKind::kRecord) continue;
    if (IsFileEntry(entry.data)) {
      KDB_RETURN_IF_ERROR(ApplyFileEntry(entry.data, options_.data));
      continue;
    }
    KDB_ASSIGN_OR_RETURN(const shard::CommitRecord record, shard::CommitRecord::Parse(entry.data));
    KDB_RETURN_IF_ERROR(WriteWhileLeading(store, record));
  }
}

Status Node::WriteWhileLeading(storage::HotStore* store, const shard::CommitRecord& record) {
  constexpr std::chrono::milliseconds kRetryPause{500};
  const int64_t give_up = Now() + 3 * kMostStalledMillis;
  for (;;) {
    Status written = store->Write(record.writes(), false);
    if (written.ok() || Now() >= give_up) return written;
    std::unique_lock lock(mutex_);
    if (changed_.wait_for(lock, kRetryPause, [this] { return !duties_.Serves(Duty::kLead); }))
      return written;
  }
}

Result<Node::Proposal> Node::Propose(shard::CommitRecord* record) {
  const std::lock_guard lock(mutex_);
  PutPosition(replica_->last() + 1, record);
  gate_.MarkTickets(record);
  return Append(record->Serialize());
}

Result<bool> Node::AwaitAgreement(const Proposal& proposal,
                                  std::chrono::steady_clock::time_point until) {
  std::unique_lock lock(mutex_);
  if (!changed_.wait_until(lock, until, [&] { return HasOutcome(proposal); })) return false;
  KDB_RETURN_IF_ERROR(OutcomeOfProposal(proposal));
  return true;
}

Status Node::AgreeOnFiles(std::string entry) {
  std::unique_lock lock(mutex_);
  const uint64_t old = gate_.WithContacts([](Contacts& contacts) -> uint64_t {
    for (const Member& member : contacts.members()) {
      if (contacts[member.id].traits.log_version == kLogVersionOfRecords) return member.id;
    }
    return 0;
  });
  if (old != 0) {
    return InvalidOperation(
        fmt::format("node {} is too old to take files from the log: upgrade it", old));
  }
  KDB_ASSIGN_OR_RETURN(const Proposal proposal, Append(std::move(entry)));
  changed_.wait(lock, [&] { return HasOutcome(proposal); });
  return OutcomeOfProposal(proposal);
}

bool Node::IsCommitted(uint64_t index, uint64_t term) const {
  if (committed_ < index) return false;
  if (replica_->term() == term) return true;  // the usual case needs no copy of the entry
  const Result<LogEntry> entry = replica_->Read(index);
  return entry.ok() && entry->term == term;
}

Result<Node::Proposal> Node::Append(std::string data) {
  const uint64_t term = replica_->term();
  if (!duties_.MayPropose(term)) {
    return Status(ErrorCode::kUnavailable, "this node does not lead the cluster; retry");
  }
  proposed_bytes_ += data.size();
  const Result<uint64_t> index = replica_->Propose(EntryKind::kRecord, std::move(data), Now());
  if (index.code() == ErrorCode::kUnavailable) return index.status();
  if (!KeepRunningAfter(index.status())) {
    return Status(ErrorCode::kOutcomeUnknown, "the log of the cluster failed on this node");
  }
  return Proposal{*index, term};
}

bool Node::HasOutcome(const Proposal& proposal) const {
  return committed_ >= proposal.index || !duties_.Serves(Duty::kLead) ||
         replica_->term() != proposal.term;
}

Status Node::OutcomeOfProposal(const Proposal& proposal) const {
  if (IsCommitted(proposal.index, proposal.term)) return {};
  return {ErrorCode::kOutcomeUnknown,
          "this node lost the lead of the cluster: the write may have been done"};
}

Result<std::string> Node::Next(uint64_t* position) {
  std::unique_lock lock(mutex_);
  for (;;) {
    applied_ = *position;
    read_barrier_.OnApplied(applied_);
    changed_.wait(lock, [&] {
      return committed_ > *position || interrupted_ || !duties_.Serves(Duty::kFollow);
    });
    if (interrupted_ || !duties_.Serves(Duty::kFollow)) {
      return Status(ErrorCode::kUnavailable, "this server does not follow any more");
    }
    KDB_RETURN_IF_ERROR(CheckPosition(*position));
    if (committed_ <= *position) continue;
    Result<LogEntry> entry = replica_->Read(*position + 1);
    if (!entry.ok()) {
      logger_->Error("cluster", "the log cannot be read, a copy is needed: {}",
                     entry.status().message());
      SetDuty(Duty::kCopy);
      return entry.status();
    }
    if (entry->kind == EntryKind::kRecord && IsFileEntry(entry->data)) {
      lock.unlock();
      const Status applied = [&] {
        const shard::BusyStep step(this);
        return ApplyFileEntry(entry->data, options_.data);
      }();
      lock.lock();
      if (!KeepRunningAfter(applied)) return applied;
      ++*position;
      continue;
    }
    ++*position;
    if (entry->kind == EntryKind::kRecord) return std::move(entry->data);
    if (entry->kind == EntryKind::kMembers) {
      // The log can be cut only where the store has been, and the next record may never come.
      shard::CommitRecord nothing;
      PutPosition(*position, &nothing);
      return nothing.Serialize();
    }
  }
}

void Node::Interrupt() {
  const std::lock_guard lock(mutex_);
  interrupted_ = true;
  read_barrier_.Clear();
  changed_.notify_all();
}

void Node::SetBusy(bool busy) { busy ? store_watch_.BeginStep(Now()) : store_watch_.EndStep(); }

void Node::OnDurable(uint64_t position) {
  const std::lock_guard lock(mutex_);
  retention_.OnDurable(position);
}

void Node::OnBehind() {
  const std::lock_guard lock(mutex_);
  if (duties_.duty() == Duty::kFollow) return SetDuty(Duty::kCopy);
  if (const uint64_t successor = Successor(); successor != 0) {
    (void)Transfer(successor);
  }
  SetDuty(duties_.duty());
}

}  // namespace kalamdb::cluster
