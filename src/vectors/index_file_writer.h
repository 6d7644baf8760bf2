// Makes an index file (index_file.h). The vectors pass through the file; the memory holds the
// centroids, 5 MiB at most, and two bytes for each vector.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/descriptors.h"
#include "base/status.h"
#include "base/work_meter.h"
#include "vectors/index_file.h"

namespace kalamdb::vectors {

// All calls block.
class IndexFileWriter {
 public:
  // Uses after, moment, dimension and metric of `header`. Writes to `path` + ".new", and renames
  // the file to `path` once it is complete. `work` outlives the writer.
  IndexFileWriter(std::string path, const FileHeader& header, std::string_view prefix,
                  WorkMeter* work);
  // Removes what was not finished.
  ~IndexFileWriter();
  IndexFileWriter(const IndexFileWriter&) = delete;
  IndexFileWriter& operator=(const IndexFileWriter&) = delete;

  // In the order of `seq`. `code` is of the header's dimension.
  Status Add(int64_t seq, std::string_view code);
  [[nodiscard]] size_t count() const { return header_.count; }
  // Requires at least one Add. Afterwards the file is on disk and has replaced any file at `path`.
  Status Finish();

 private:
  Status WriteBuffer();
  [[nodiscard]] Status Failure(int error) const;

  const std::string path_, new_path_;
  FileHeader header_;
  WorkMeter* const work_;
  FileDescriptor file_;
  std::string buffer_;
  double lengths_ = 0;  // their sum
};

}  // namespace kalamdb::vectors
