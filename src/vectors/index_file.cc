#include "vectors/index_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <vector>

#include "base/descriptors.h"
#include "types/data_type.h"
#include "vectors/kernels.h"

namespace kalamdb::vectors {
namespace {

// A search reads the nearest lists until it has seen this share of the sketches, or this many.
constexpr double kProbedShare = 0.25;
constexpr size_t kLeastProbed = 100'000;
// Records that it compares for each place of the shortlist.
constexpr size_t kRecordsPerPlace = 4;

size_t RoundUp64(size_t n) { return (n + 63) / 64 * 64; }

}  // namespace

uint64_t FileHeader::ComputeCheck() const {
  return Fnv1a64({reinterpret_cast<const char*>(this), offsetof(FileHeader, check)});
}

FileLayout::FileLayout(const FileHeader& header)
    : width(RoundUp64(header.dimension)),
      record_bytes(sizeof(int64_t) + VectorCode::BytesFor(header.dimension)),
      sketch_bytes(sizeof(Sketch) + width / 8),
      records(RoundUp64(sizeof(FileHeader) + header.prefix_bytes)),
      centroids(RoundUp64(records + header.count * record_bytes)),
      squares(centroids + header.lists * width * sizeof(float)),
      ends(squares + header.lists * sizeof(float)),
      sketches(ends + header.lists * sizeof(uint32_t)),
      end(sketches + (header.lists == 0 ? 0 : header.count * sketch_bytes)) {}

float ClampedLength(VectorMetric metric, double length) {
  constexpr double kLongest = 1e15;
  return metric == VectorMetric::kCosine ? 1 : static_cast<float>(std::min(length, kLongest));
}

Result<IndexFilePtr> IndexFile::Open(const std::string& path) {
  const auto failure = [&path](int error) {
    return StorageError(fmt::format("cannot read {}: {}", path, std::strerror(error)));
  };
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.open()) return errno == ENOENT ? Result<IndexFilePtr>(IndexFilePtr()) : failure(errno);
  FileHeader header;
  struct stat status{};
  const bool whole = ::pread(file.fd(), &header, sizeof header, 0) == sizeof header &&
                     header.magic == FileHeader::kMagic && header.check == header.ComputeCheck() &&
                     header.after < header.until && ::fstat(file.fd(), &status) == 0 &&
                     static_cast<size_t>(status.st_size) == FileLayout(header).end;
  void* const data =
      whole ? ::mmap(nullptr, FileLayout(header).end, PROT_READ, MAP_SHARED, file.fd(), 0)
            : nullptr;
  if (data == MAP_FAILED) return failure(errno);
  return IndexFilePtr(whole ? new IndexFile(static_cast<const char*>(data), header) : nullptr);
}

IndexFile::~IndexFile() { ::munmap(const_cast<char*>(data_), layout_.end); }

Result<bool> IndexFile::Search(const QueryVector& query, bool all_lists, WorkMeter* work,
                               Shortlist* nearest) const {
  const auto offer = [&](size_t number) {
    const char* const record = Record(number);
    nearest->Offer(query.LowerBound(VectorCode(record + sizeof(int64_t)), header_.lists == 0),
                   LoadFixed<int64_t>(record));
    return work->Spend(layout_.record_bytes);
  };
  if (header_.lists == 0 || header_.count <= kRecordsPerPlace * nearest->size()) {
    for (size_t number = 0; number < header_.count; ++number) {
      if (!offer(number)) return work->status();
    }
    return true;
  }
  Shortlist records(kRecordsPerPlace * nearest->size());
  KDB_RETURN_IF_ERROR(SearchLists(query, all_lists, work, &records));
  std::vector<Shortlist::Item> chosen = records.Take();
  std::erase_if(chosen, [this](const Shortlist::Item& i) { return i.value >= header_.count; });
  constexpr size_t kAhead = 4, kCacheLine = 64;
  for (size_t i = 0; i < chosen.size(); ++i) {
    for (size_t at = 0; i + kAhead < chosen.size() && at < layout_.record_bytes; at += kCacheLine) {
      __builtin_prefetch(Record(static_cast<size_t>(chosen[i + kAhead].value)) + at);
    }
    if (!offer(static_cast<size_t>(chosen[i].value))) return work->status();
  }
  return false;
}

Status IndexFile::SearchLists(const QueryVector& query, bool all_lists, WorkMeter* work,
                              Shortlist* records) const {
  const size_t width = layout_.width, words = width / 64;
  const auto* const centroids = reinterpret_cast<const float*>(data_ + layout_.centroids);
  const auto* const squares = reinterpret_cast<const float*>(data_ + layout_.squares);
  const auto* const ends = reinterpret_cast<const uint32_t*>(data_ + layout_.ends);

  // The order by inner product is the same for any length of the query. That of the vectors brings
  // it near to their centroids, where sketches tell most.
  const bool dot = query.metric() == VectorMetric::kDot;
  const float length = ClampedLength(query.metric(), dot ? header_.mean_length : query.length());
  std::vector<float> rotated(width), rest(width);
  std::ranges::transform(query.direction(), rotated.begin(), [&](float x) { return x * length; });
  Rotate(rotated.data(), rest.data(), width);

  struct List {
    float rank, product;
    uint32_t number;
  };
  std::vector<List> lists;
  lists.reserve(header_.lists);
  for (uint32_t i = 0; i < header_.lists; ++i) {
    const float product = Dot(centroids + i * width, rotated.data(), width);
    float rank = dot ? -product : squares[i] - product;
    if (query.metric() == VectorMetric::kCosine) rank = -product / std::sqrt(squares[i]);
    lists.push_back({std::isnan(rank) ? HUGE_VALF : rank, product, i});
  }
  std::ranges::sort(lists, {}, &List::rank);

  const size_t enough =
      all_lists ? header_.count
                : std::max(kLeastProbed, static_cast<size_t>(kProbedShare * header_.count));
  std::vector<uint64_t> planes(2 * words);
  size_t probed = 0;
  for (const List& list : lists) {
    if (probed >= enough) break;
    const float* const centroid = centroids + list.number * width;
    for (size_t i = 0; i < width; ++i) rest[i] = rotated[i] - centroid[i];
    const float scale = QuantizeToTwoBits(rest.data(), width, &planes[0], &planes[words]);
    const size_t end = std::min(ends[list.number], header_.count);
    for (size_t next = list.number == 0 ? 0 : ends[list.number - 1]; next < end;) {
      Estimate estimates[256];
      const size_t count = std::min(std::size(estimates), end - next);
      if (!work->Spend(count * layout_.sketch_bytes / 8)) return work->status();
      const size_t found =
          EstimateSketches(data_ + layout_.sketches + next * layout_.sketch_bytes, count,
                           {&planes[0], &planes[words], words, scale},
                           static_cast<float>(records->border() + list.product), estimates);
      for (size_t i = 0; i < found; ++i)
        records->Offer(estimates[i].key - list.product, estimates[i].record);
      next += count;
      probed += count;
    }
  }
  return {};
}

}  // namespace kalamdb::vectors
