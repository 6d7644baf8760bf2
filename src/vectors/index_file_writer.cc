#include "vectors/index_file_writer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstring>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include "base/descriptors.h"
#include "base/local_files.h"
#include "vectors/kernels.h"

namespace kalamdb::vectors {
namespace {

constexpr size_t kWriteBytes = 256 << 10;
// A file with no more vectors than this has no lists.
constexpr size_t kMostOfSmallFile = 16 << 10;
// Components of all centroids together.
constexpr size_t kMostComponents = 512 << 10;
constexpr size_t kSamplesPerList = 48;
constexpr int kTrainingRounds = 6;

// Sorts the records of a mapped file into lists, by k-means, and fills the parts behind them.
class ListMaker {
 public:
  ListMaker(char* data, const FileHeader& header, WorkMeter* work)
      : data_(data),
        header_(header),
        layout_(header),
        metric_(static_cast<VectorMetric>(header.metric)),
        work_(work),
        centroids_(reinterpret_cast<float*>(data + layout_.centroids)),
        squares_(reinterpret_cast<float*>(data + layout_.squares)),
        numbers_(size_t{header.lists} * header.dimension),
        steps_(header.lists) {}

  Status Run() {
    for (size_t list = 0; list < header_.lists; ++list) {
      AddVector(Sample(list, header_.lists), Centroid(list));
      Prepare(list);
    }
    for (int round = 0; round < kTrainingRounds; ++round) KDB_RETURN_IF_ERROR(Train());
    std::vector<uint16_t> list_of(header_.count);
    auto* const ends = reinterpret_cast<uint32_t*>(data_ + layout_.ends);
    for (size_t record = 0; record < header_.count; ++record) {
      KDB_ASSIGN_OR_RETURN(list_of[record], NearestList(record));
      ++ends[list_of[record]];
    }
    // ends[i] is the write position of list i, and afterwards its end.
    std::exclusive_scan(ends, ends + header_.lists, ends, uint32_t{0});
    std::vector<float> vector(layout_.width), scratch(layout_.width);
    for (size_t list = 0; list < header_.lists; ++list) {
      Rotate(Centroid(list), scratch.data(), layout_.width);
    }
    for (uint32_t record = 0; record < header_.count; ++record) {
      if (!work_->Spend(8 * layout_.width)) return work_->status();
      std::ranges::fill(vector, 0.0F);
      AddVector(record, vector.data());
      Rotate(vector.data(), scratch.data(), layout_.width);
      WriteSketch(record, Centroid(list_of[record]), vector.data(),
                  data_ + layout_.sketches + ends[list_of[record]]++ * layout_.sketch_bytes);
    }
    return {};
  }

 private:
  [[nodiscard]] VectorCode Code(size_t record) const {
    return VectorCode(data_ + layout_.records + record * layout_.record_bytes + sizeof(int64_t));
  }
  [[nodiscard]] float* Centroid(size_t list) const { return centroids_ + list * layout_.width; }
  // Record i of n that are spread over the file. Its place within its part varies, because rows may
  // have been written in a periodic pattern.
  [[nodiscard]] size_t Sample(size_t i, size_t n) const {
    return i * header_.count / n + (i * 2654435761U >> 8) % (header_.count / n);
  }
  [[nodiscard]] float Scale(VectorCode code) const {
    return ClampedLength(metric_, code.length()) * code.step();
  }
  void AddVector(size_t record, float* sum) const {
    const VectorCode code = Code(record);
    const float scale = Scale(code);
    for (size_t i = 0; i < header_.dimension; ++i) sum[i] += scale * code.numbers()[i];
  }

  // Converts a centroid to the form that NearestList compares with.
  void Prepare(size_t list) {
    const float* const centroid = Centroid(list);
    squares_[list] = Dot(centroid, centroid, layout_.width) / 2;
    double largest = 0;
    for (size_t i = 0; i < header_.dimension; ++i) {
      largest = std::max<double>(largest, std::abs(centroid[i]));
    }
    steps_[list] = static_cast<float>(largest / kMaxFineNumber);
    for (size_t i = 0; i < header_.dimension; ++i) {
      numbers_[list * header_.dimension + i] = static_cast<int16_t>(
          largest == 0 ? 0 : std::lround(centroid[i] / largest * kMaxFineNumber));
    }
    // By angle alone: otherwise short centroids take most of the vectors.
    if (metric_ == VectorMetric::kCosine && squares_[list] > 0) {
      steps_[list] /= std::sqrt(squares_[list]);
    }
  }

  Result<uint16_t> NearestList(size_t record) const {
    if (!work_->Spend(numbers_.size() / 16)) return work_->status();
    const VectorCode code = Code(record);
    const float scale = Scale(code);
    const size_t dimension = header_.dimension;
    uint16_t nearest = 0;
    float least = HUGE_VALF;
    for (uint16_t list = 0; list < header_.lists; ++list) {
      const int32_t dot = Dot(code.numbers(), &numbers_[list * dimension], dimension);
      const float key = (metric_ == VectorMetric::kCosine ? 0 : squares_[list]) -
                        scale * steps_[list] * static_cast<float>(dot);
      if (key >= least) continue;
      least = key;
      nearest = list;
    }
    return nearest;
  }

  // Moves each centroid to the middle of the samples that are nearest to it.
  Status Train() {
    const size_t samples = std::min<size_t>(header_.count, kSamplesPerList * header_.lists);
    std::vector<float> sums(numbers_.size());
    std::vector<uint32_t> counts(header_.lists);
    for (size_t i = 0; i < samples; ++i) {
      KDB_ASSIGN_OR_RETURN(const size_t list, NearestList(Sample(i, samples)));
      AddVector(Sample(i, samples), &sums[list * header_.dimension]);
      ++counts[list];
    }
    for (size_t list = 0; list < header_.lists; ++list) {
      if (counts[list] == 0) continue;
      for (size_t i = 0; i < header_.dimension; ++i) {
        Centroid(list)[i] = sums[list * header_.dimension + i] / static_cast<float>(counts[list]);
      }
      Prepare(list);
    }
    return {};
  }

  // Both are rotated. `vector` is used up.
  void WriteSketch(uint32_t record, const float* centroid, float* vector, char* to) const {
    const size_t width = layout_.width;
    const float half_square = metric_ == VectorMetric::kL2 ? Dot(vector, vector, width) / 2 : 0;
    float magnitudes = 0;
    for (size_t word = 0; word < width / 64; ++word) {
      uint64_t signs = 0;
      for (size_t bit = 0; bit < 64; ++bit) {
        const float x = vector[word * 64 + bit] -= centroid[word * 64 + bit];
        signs |= uint64_t{x > 0} << bit;
        magnitudes += std::abs(x);
      }
      StoreFixed(to + sizeof(Sketch) + word * sizeof signs, signs);
    }
    StoreFixed(to, Sketch{record, half_square - Dot(vector, centroid, width),
                          magnitudes > 0 ? Dot(vector, vector, width) / magnitudes : 0});
  }

  char* const data_;
  const FileHeader& header_;
  const FileLayout layout_;
  const VectorMetric metric_;
  WorkMeter* const work_;
  float* const centroids_;  // in the file, as the squares are
  float* const squares_;
  std::vector<int16_t> numbers_;  // the centroids in steps
  std::vector<float> steps_;
};

}  // namespace

IndexFileWriter::IndexFileWriter(std::string path, const FileHeader& header,
                                 std::string_view prefix, WorkMeter* work)
    : path_(std::move(path)), new_path_(path_ + ".new"), header_(header), work_(work) {
  header_.prefix_bytes = static_cast<uint16_t>(prefix.size());
  buffer_.resize(FileLayout(header_).records);
  std::ranges::copy(prefix, buffer_.begin() + sizeof(FileHeader));
}

IndexFileWriter::~IndexFileWriter() {
  if (file_.open()) ::unlink(new_path_.c_str());
}

Status IndexFileWriter::Failure(int error) const {
  return StorageError(fmt::format("cannot write {}: {}", new_path_, std::strerror(error)));
}

Status IndexFileWriter::Add(int64_t seq, std::string_view code) {
  if (!work_->Spend(code.size())) return work_->status();
  AppendFixed(&buffer_, seq);
  buffer_ += code;
  header_.until = seq;
  ++header_.count;
  lengths_ += ClampedLength(VectorMetric::kL2, VectorCode(code.data()).length());
  return buffer_.size() < kWriteBytes ? Status() : WriteBuffer();
}

Status IndexFileWriter::WriteBuffer() {
  if (!file_.open())
    file_ = FileDescriptor(::open(new_path_.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file_.open() || !WriteAll(file_.fd(), buffer_)) return Failure(errno);
  buffer_.clear();
  return {};
}

Status IndexFileWriter::Finish() {
  KDB_RETURN_IF_ERROR(WriteBuffer());
  if (header_.count > kMostOfSmallFile) {
    header_.lists = static_cast<uint32_t>(std::min(static_cast<size_t>(std::sqrt(header_.count)),
                                                   kMostComponents / FileLayout(header_).width));
  }
  header_.mean_length = static_cast<float>(lengths_ / header_.count);
  const size_t bytes = FileLayout(header_).end;
  // Allocate now, so that a full disk is an error. During a write to the mapping it would raise a
  // signal.
  if (const int error = ::posix_fallocate(file_.fd(), 0, static_cast<off_t>(bytes)))
    return Failure(error);
  if (header_.lists != 0) {
    void* const data = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file_.fd(), 0);
    if (data == MAP_FAILED) return Failure(errno);
    const auto unmap = [bytes](void* mapped) { ::munmap(mapped, bytes); };
    const std::unique_ptr<void, decltype(unmap)> mapping(data, unmap);
    KDB_RETURN_IF_ERROR(ListMaker(static_cast<char*>(data), header_, work_).Run());
  }
  KDB_ASSIGN_OR_RETURN(header_.body_check,
                       Crc32OfFile(new_path_, sizeof(FileHeader), work_->stop()));
  header_.check = header_.ComputeCheck();
  if (::pwrite(file_.fd(), &header_, sizeof header_, 0) != sizeof header_ ||
      ::fsync(file_.fd()) != 0 || ::rename(new_path_.c_str(), path_.c_str()) != 0) {
    return Failure(errno);
  }
  file_.Close();
  return {};
}

}  // namespace kalamdb::vectors
