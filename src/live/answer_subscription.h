// A subscription to an answer (live_answers/answer_book.h), and how far its client has got.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "live/subscription.h"
#include "live_answers/answer_book.h"

namespace kalamdb::live {

struct AnswerSubscription : Subscription, std::enable_shared_from_this<AnswerSubscription> {
  AnswerSubscription() : Subscription(Kind::kAnswer) {}

  std::string default_ns;
  bool replaces = false;  // the client drops its rows at every acknowledgement
  SharedAnswerPtr shared;
  catalog::TablePtr table;  // the first that the query reads; null until it is acknowledged
  uint64_t number = 0;  // of the newest answer that was sent or is held; 0: it needs a whole one
  AnswerPtr paged;      // the answer whose pages are being sent
  size_t next_row = 0;  // of `paged`
  size_t pinned_bytes = 0;  // charged to the account once `paged` is no longer the newest answer
  bool page_is_due = false;
};
using AnswerSubscriptionPtr = std::shared_ptr<AnswerSubscription>;

}  // namespace kalamdb::live
