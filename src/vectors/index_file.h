// A file with the entries that one owner has in a vector index, within a range of _seq, laid out
// for searching. It is mapped, never changed, and can be made again from the store at any time.
//
//   Header
//   prefix      storage::IndexPrefix of the entries; zeros up to a multiple of 64 bytes
//   records     in the order of _seq, each: int64 _seq, the code (types/vector_code.h); zeros up to
//               a multiple of 64 bytes
//
// A small file ends here, and a search looks at all records. In a large one each vector belongs to
// the list of its nearest centroid:
//
//   centroids   rotated (kernels.h), each of `width` floats
//   squares     a float for each centroid: half the square of its length
//   ends        a uint32 for each list: the number of sketches up to its end
//   sketches    list after list, each: Sketch (kernels.h), then `width` bits: the signs of r,
//               which is the rotated vector less its centroid
//
// With the signs s and a query q, r · (q - centroid) is about factor × s · (q - centroid).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/work_meter.h"
#include "vectors/query_vector.h"
#include "vectors/shortlist.h"

namespace kalamdb::vectors {

struct FileHeader {
  static constexpr uint64_t kMagic = 0x3230'4345'5642'444B;  // KDBVEC02

  uint64_t magic = kMagic;
  int64_t after = 0, until = 0;  // it has the entries with after < _seq <= until
  uint64_t moment = 0;           // storage::Moment::sequence of the snapshot that it was made from
  uint32_t count = 0;            // of records
  uint32_t lists = 0;            // 0: a small file
  float mean_length = 0;         // of the vectors
  uint16_t dimension = 0;
  uint16_t prefix_bytes = 0;
  uint64_t metric = 0;      // VectorMetric
  uint64_t body_check = 0;  // CRC-32 of all that follows the header
  uint64_t check = 0;       // Fnv1a64 of the header before this

  [[nodiscard]] uint64_t ComputeCheck() const;
};

// Where the parts of a file begin, in bytes.
struct FileLayout {
  explicit FileLayout(const FileHeader& header);
  size_t width;  // the dimension, rounded up to a multiple of 64
  size_t record_bytes, sketch_bytes;
  size_t records, centroids, squares, ends, sketches, end;
};

// The length used for a vector in centroids and sketches, clamped so that products of floats do not
// overflow.
float ClampedLength(VectorMetric metric, double length);

// Thread-safe.
class IndexFile {
 public:
  // Returns null when the file is missing or is not a complete index file. Blocks.
  static Result<std::shared_ptr<const IndexFile>> Open(const std::string& path);
  ~IndexFile();
  IndexFile(const IndexFile&) = delete;
  IndexFile& operator=(const IndexFile&) = delete;

  [[nodiscard]] const FileHeader& header() const { return header_; }
  [[nodiscard]] std::string_view prefix() const {
    return {data_ + sizeof(FileHeader), header_.prefix_bytes};
  }
  // Offers `nearest` the _seq of vectors that may be among the nearest, by the lower bounds of
  // their distances. `all_lists`: also searches the lists that are far from the query. Returns
  // whether it offered all vectors. Errors: those of `work`.
  Result<bool> Search(const QueryVector& query, bool all_lists, WorkMeter* work,
                      Shortlist* nearest) const;

 private:
  IndexFile(const char* data, const FileHeader& header)
      : data_(data), header_(header), layout_(header) {}

  // Offers record numbers to `records`, keyed by the estimates from their sketches.
  Status SearchLists(const QueryVector& query, bool all_lists, WorkMeter* work,
                     Shortlist* records) const;
  [[nodiscard]] const char* Record(size_t number) const {
    return data_ + layout_.records + number * layout_.record_bytes;
  }

  const char* const data_;
  const FileHeader header_;
  const FileLayout layout_;
};
using IndexFilePtr = std::shared_ptr<const IndexFile>;

}  // namespace kalamdb::vectors
