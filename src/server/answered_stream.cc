#include "server/answered_stream.h"

#include <utility>

#include "server/server_context.h"

namespace kalamdb::server {

AnsweredStream::AddressSlot AnsweredStream::TakeAddressSlot(IoLoop* loop, const IpAddress& peer) {
  ServerContext& context = *loop->context();
  AddressSlot slot;
  if (!context.connections_per_address.Limits(peer) || context.proxies.Trusted(peer)) return slot;
  slot.counted = context.connections_per_address.Open(peer, &slot.open);
  slot.refused = !slot.counted;
  return slot;
}

void AnsweredStream::ReleaseCounts() {
  unread_charge_.reset();
  ReleaseAddressSlot();
}

void AnsweredStream::ReleaseAddressSlot() {
  if (std::exchange(counted_, false)) loop_->context()->connections_per_address.Close(peer_);
}

void AnsweredStream::ReleaseAdmission() {
  if (std::exchange(admitted_, false)) loop_->context()->deps.cluster->Release();
}

void AnsweredStream::DropChannel() {
  if (channel_ == nullptr) return;
  channel_->Detach();
  channel_.reset();
}

void AnsweredStream::ChargeUnread(const std::string& user) {
  if (!blocked() || channel_ != nullptr || unread_charge_ != nullptr || user.empty()) return;
  unread_charge_ = std::make_unique<UnreadAnswers::Charge>(&loop_->context()->unread_answers, user,
                                                           queue_.held_bytes());
}

void AnsweredStream::OnProgress() {
  if (!blocked()) unread_charge_.reset();
  if (unread_charge_ != nullptr) unread_charge_->OnProgress();
  if (channel_ != nullptr) channel_->SetUnsent(queue_.bytes());
}

}  // namespace kalamdb::server
