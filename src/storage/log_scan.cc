#include "storage/log_scan.h"

#include <optional>

#include "base/bytes.h"
#include "librocksdb/crc32c.h"

namespace kalamdb::storage {
namespace {

constexpr size_t kFragmentHead = 7;
// A record's data begins with its sequence number (8 bytes) and the number of its entries (4).
constexpr size_t kRecordHead = 12;
// Sequence numbers that a damaged part may have held.
constexpr uint64_t kMostLost = 1 << 24;
enum FragmentType : uint8_t { kZeros = 0, kWhole = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

uint32_t Masked(uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8U; }

// The size of the intact fragment at the front of `bytes`, its head included; 0 when there is none.
size_t IntactFragment(std::string_view bytes) {
  if (bytes.size() < kFragmentHead) return 0;
  const auto type = static_cast<uint8_t>(bytes[6]);
  const size_t length = LoadFixed<uint16_t>(bytes.data() + 4);
  if (type < kWhole || type > kLast || length > bytes.size() - kFragmentHead) return 0;
  const uint32_t crc = ExtendCrc32c(0, bytes.data() + 6, length + 1);
  return Masked(crc) == LoadFixed<uint32_t>(bytes.data()) ? kFragmentHead + length : 0;
}

// The sequence number of the record whose first fragment, intact and of `size` bytes, is `bytes`'s
// front. None when it is too short to hold one.
std::optional<uint64_t> SequenceOf(std::string_view bytes, size_t size) {
  if (size < kFragmentHead + kRecordHead) return std::nullopt;
  return LoadFixed<uint64_t>(bytes.data() + kFragmentHead);
}

constexpr char kLogData = 3;  // the tag of kUnsyncedMark; its length and its text follow

// Whether the record at the front of `bytes`, which may be damaged, begins with another entry than
// kUnsyncedMark. A zero tells nothing: its sector may be lost.
bool LooksSynced(std::string_view bytes) {
  constexpr size_t kTag = kFragmentHead + kRecordHead;
  return bytes.size() > kTag && bytes[kTag] != 0 && bytes[kTag] != kLogData;
}

// Looks at what lies behind damage, block by block.
class Remains {
 public:
  // `last`: sequence number of the last record before the damage. `synced`: somebody waited for
  // the damaged record, so that nothing followed it before it was on the disk.
  Remains(std::optional<uint64_t> last, bool synced) : last_(last), synced_(synced) {}

  // Whether `block`, from `begin` on, shows that the damaged part had been on the disk.
  bool Show(std::string_view block, size_t begin) {
    size_t next = begin;  // where a record may begin
    for (size_t at = begin; at < block.size(); ++at) {
      if (at == begin || at % kSectorBytes == 0) {
        const size_t sector_end = (at / kSectorBytes + 1) * kSectorBytes;
        lost_sector_ |= block.substr(0, sector_end).find_first_not_of('\0', at) == block.npos;
      }
      if (at < next) continue;
      const size_t size = RecordAt(block.substr(at));
      if (size == 0) continue;
      if (!lost_sector_ || synced_) return true;
      synced_ = LooksSynced(block.substr(at, size));
      next = at + size;
    }
    return false;
  }

 private:
  static constexpr size_t kSectorBytes = 512;

  // The size of the first fragment of a record that came after `last`; 0: none begins here. Users'
  // rows are in the log as they are, and may look like records, so sequence numbers outside the
  // expected range are ignored.
  [[nodiscard]] size_t RecordAt(std::string_view bytes) const {
    if (bytes.size() < kFragmentHead) return 0;
    const auto type = static_cast<uint8_t>(bytes[6]);
    if (type != kWhole && type != kFirst) return 0;
    const size_t size = IntactFragment(bytes);
    const std::optional<uint64_t> sequence = SequenceOf(bytes, size);
    if (!sequence) return 0;
    return !last_ || (*sequence > *last_ && *sequence - *last_ <= kMostLost) ? size : 0;
  }

  const std::optional<uint64_t> last_;
  bool lost_sector_ = false;
  bool synced_;  // a record was read that somebody waited for
};

}  // namespace

Result<LogScan> ScanLog(const std::function<Status(std::string*)>& next_block) {
  LogScan scan;
  bool damaged = false;
  bool in_record = false;
  bool synced = false;           // the current record
  std::optional<uint64_t> last;  // sequence number of the last record that began intact
  std::optional<Remains> remains;
  std::string block;
  while (true) {
    KDB_RETURN_IF_ERROR(next_block(&block));
    if (block.empty()) return scan;
    std::string_view rest = block;
    while (!damaged && rest.size() >= kFragmentHead) {
      const auto type = static_cast<uint8_t>(rest[6]);
      const size_t used = IntactFragment(rest);
      const bool begins = type == kWhole || type == kFirst;
      if (!in_record) synced = LooksSynced(rest);
      if (used == 0 || begins == in_record) {
        damaged = true;
        break;
      }
      if (begins) {
        if (const auto sequence = SequenceOf(rest, used)) last = sequence;
      }
      rest.remove_prefix(used);
      in_record = type == kFirst || type == kMiddle;
      if (!in_record) scan.intact = scan.size + block.size() - rest.size();
    }
    if (damaged && !remains) remains.emplace(last, synced);
    if (damaged && !scan.continues)
      scan.continues = remains->Show(block, block.size() - rest.size());
    if (const size_t last_byte = block.find_last_not_of('\0'); last_byte != block.npos) {
      scan.used = scan.size + last_byte + 1;
    }
    scan.size += block.size();
  }
}

}  // namespace kalamdb::storage
