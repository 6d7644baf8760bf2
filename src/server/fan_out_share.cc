// See fan_out_share.h.
#include "server/fan_out_share.h"

namespace kalamdb::server {

void FanOutShare::NoteRequest(int64_t now) {
  if (now - notes_[oldest_note_] <= kRequestMicros) frequent_until_ = now + kRequestMicros;
  notes_[oldest_note_] = now;
  oldest_note_ = (oldest_note_ + 1) % notes_.size();
}

bool FanOutShare::Yields(int64_t now) {
  if (burst_since_ == 0) burst_since_ = now;
  if (now - burst_since_ < kBurstMicros) return false;  // soon over, perhaps
  if (now < fan_out_until_) return false;
  if (now > frequent_until_) {
    yields_until_ = 0;
    return false;
  }
  if (yields_until_ == 0) yields_until_ = now + kRequestShareMicros;
  if (now < yields_until_) return true;
  yields_until_ = 0;
  fan_out_until_ = now + kFanOutShareMicros;
  return false;
}

}  // namespace kalamdb::server
