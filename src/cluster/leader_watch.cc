#include "cluster/leader_watch.h"

#include <utility>

namespace kalamdb::cluster {

void LeaderWatch::Update(Leader leader, uint64_t committed) {
  const std::lock_guard lock(mutex_);
  committed_ = committed;
  if (leader == leader_) return;
  if (leader.term != leader_.term) GiveUpAfter(kHandOverGrace);
  leader_ = std::move(leader);
  ++version_;
  changed_.notify_all();
}

void LeaderWatch::Interrupt(std::chrono::milliseconds grace) {
  const std::lock_guard lock(mutex_);
  GiveUpAfter(grace);
  ++version_;
  changed_.notify_all();
}

void LeaderWatch::GiveUpAfter(std::chrono::microseconds grace) {
  if (const auto alarm = std::exchange(give_up_, nullptr)) alarm->Set(grace.count());
}

Status LeaderWatch::MakeAlarm() {
  if (give_up_ != nullptr) return {};
  KDB_ASSIGN_OR_RETURN(give_up_, Alarm::Create());
  return {};
}

Result<std::shared_ptr<Alarm>> LeaderWatch::GiveUpAlarm() {
  const std::lock_guard lock(mutex_);
  KDB_RETURN_IF_ERROR(MakeAlarm());
  return give_up_;
}

std::optional<LeaderWatch::Attempt> LeaderWatch::NextAttempt() {
  const std::lock_guard lock(mutex_);
  if (leader_.id == 0 || leader_.id == self_) return {};
  if (!MakeAlarm().ok()) return {};  // a connection would get no descriptor either
  return Attempt{
      {self_, leader_.term, next_number_++}, committed_, leader_.id, leader_.address, give_up_};
}

uint64_t LeaderWatch::term() const {
  const std::lock_guard lock(mutex_);
  return leader_.term;
}

bool LeaderWatch::LeadsHere(uint64_t term) const {
  const std::lock_guard lock(mutex_);
  return leader_.id == self_ && leader_.term == term;
}

uint64_t LeaderWatch::version() const {
  const std::lock_guard lock(mutex_);
  return version_;
}

void LeaderWatch::WaitForChange(uint64_t version, std::chrono::milliseconds most) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, most, [&] { return version_ != version; });
}

}  // namespace kalamdb::cluster
