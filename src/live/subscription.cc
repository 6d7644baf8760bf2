// The members of Subscription that need the whole AnswerPlace.
#include "live/subscription.h"

#include "live/answer_delivery.h"

namespace kalamdb::live {

Subscription::Subscription() = default;
Subscription::~Subscription() = default;

}  // namespace kalamdb::live
