#include "postgres/conversation.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace kalamdb::postgres {

std::optional<char> Conversation::Direction::Next(std::string_view* bytes) {
  if (head_bytes_ < sizeof head_) {
    const size_t taken = bytes->copy(head_ + head_bytes_, sizeof head_ - head_bytes_);
    bytes->remove_prefix(taken);
    head_bytes_ += static_cast<uint8_t>(taken);
    if (head_bytes_ < sizeof head_) return std::nullopt;
    missing_ = std::max<uint32_t>(LoadBigEndian32(head_ + 1), 4) - 4;
  }
  const size_t skipped = std::min<size_t>(missing_, bytes->size());
  bytes->remove_prefix(skipped);
  missing_ -= static_cast<uint32_t>(skipped);
  if (missing_ != 0) return std::nullopt;
  head_bytes_ = 0;
  return head_[0];
}

void Conversation::FromClient(std::string_view bytes) {
  while (const std::optional<char> type = client_.Next(&bytes)) {
    if (*type == 'E' || *type == 'Q') {
      extended_ = executes_ = *type == 'E';
      syncs_ = 0;
    }
    if (*type == 'S') ++syncs_;
    // Query, Sync, FunctionCall, and Terminate, after which a client expects nothing.
    if (*type == 'Q' || *type == 'S' || *type == 'F' || *type == 'X') {
      ++owed_;
      executes_ = false;
    }
    // CopyDone and CopyFail. The server has skipped each Sync since the COPY began.
    if ((*type == 'c' || *type == 'f') && std::exchange(takes_rows_, false)) {
      owed_ -= std::min(owed_, std::exchange(syncs_, 0));
      executes_ = extended_;
    }
  }
}

void Conversation::FromServer(std::string_view bytes) {
  while (const std::optional<char> type = server_.Next(&bytes)) {
    after_error_ = *type == 'E';
    if (*type == 'G') takes_rows_ = true;
    if (*type != 'Z') continue;
    takes_rows_ = false;
    logged_in_ = true;
    if (owed_ != 0) --owed_;
  }
}

}  // namespace kalamdb::postgres
