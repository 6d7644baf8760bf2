#include "live/asker_index.h"

#include "live/live_session.h"

namespace kalamdb::live {

void AskerIndex::Add(AnswerSubscription* s) { askers_[AnswerBook::IdOf(*s->shared)].insert(s); }

void AskerIndex::Remove(AnswerSubscription* s) {
  const auto askers = askers_.find(AnswerBook::IdOf(*s->shared));
  if (askers == askers_.end()) return;
  askers->second.erase(s);
  if (askers->second.empty()) askers_.erase(askers);
}

void AskerIndex::Begin(AnswerNewsPtr news) {
  const auto askers = askers_.find(news->answer);
  if (askers == askers_.end()) return;
  for (AnswerSubscription* s : askers->second) pending_.push_back(s->shared_from_this());
  news_ = std::move(news);
}

std::span<const EncodedChange> AskerIndex::Step() {
  if (pending_.empty()) {
    Clear();
    return {};
  }
  const AnswerSubscriptionPtr s = std::move(pending_.back());
  pending_.pop_back();
  if (!s->attached()) return {};
  s->session->answers().Take(*s, *news_);
  return news_->changes;
}

void AskerIndex::Clear() {
  news_ = nullptr;
  std::vector<AnswerSubscriptionPtr>().swap(pending_);
}

}  // namespace kalamdb::live
