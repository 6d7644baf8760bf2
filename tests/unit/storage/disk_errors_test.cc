// Disks that are full, that fail, and that lost something: what the store still promises.
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include <chrono>
#include <functional>
#include <future>
#include <random>
#include <thread>

#include "storage/hot_store.h"
#include "storage/log_scan.h"
#include "temp_dir.h"
#include "unsynced_env.h"

namespace kalamdb::storage {
namespace {

namespace fs = std::filesystem;

class DiskErrors : public ::testing::Test {
 protected:
  void SetUp() override {
    options_.env = disk_.env.get();
    ASSERT_TRUE(Open().ok());
  }
  Status Open() {
    store_.reset();
    auto store = HotStore::Open(path_, options_);
    if (store.ok()) store_ = store.Take();
    return store.status();
  }
  Status Put(std::string_view key, std::string_view value) {
    WriteBatch batch;
    batch.Put(Family::kRows, key, value);
    return store_->Write(batch, true);
  }
  std::string Get(std::string_view key) {
    std::string value;
    auto found = store_->Get(Family::kRows, key, nullptr, &value);
    if (!found.ok()) return "error";
    return *found ? value : "none";
  }
  Status PutUntilTaken(std::string_view key, std::string_view value) {
    return UntilTaken([&] { return Put(key, value); });
  }
  void LosePower() {
    disk_.fs->Crash();
    store_.reset();
    disk_.fs->LosePower(nullptr);
  }
  uint64_t Stat(std::string_view name) {
    for (const auto& [n, value] : store_->Stats()) {
      if (n == name) return value;
    }
    return UINT64_MAX;
  }
  // The write-ahead log with the highest number.
  fs::path Log() {
    fs::path last;
    for (const auto& entry : fs::directory_iterator(path_)) {
      if (entry.path().extension() == ".log") last = std::max(last, entry.path());
    }
    return last;
  }
  std::string LogBytes() {
    std::ifstream in(Log(), std::ios::binary);
    return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  }
  // So many short writes that the log gets padding. Returns where its records end.
  uint64_t PadLog() {
    for (int i = 0; i < 40; ++i) EXPECT_TRUE(Put("short", "x").ok());
    const std::string log = LogBytes();
    const uint64_t end = log.find_last_not_of('\0') + 1;
    EXPECT_GT(log.size(), end + kLogBlockBytes);
    return end;
  }
  void Overwrite(const fs::path& path, uint64_t offset, std::string_view bytes) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file << bytes;
    ASSERT_TRUE(file.good());
  }

  TempDir dir_;
  const std::string path_ = dir_.path() + "/rocksdb";
  UnsyncedEnv disk_;
  StoreOptions options_;
  std::unique_ptr<HotStore> store_;
};

// Also when all memtables are empty, and the failed write would be the only one in its log.
TEST_F(DiskErrors, ASyncThatFailsOnceIsNotNoticed) {
  for (const bool flushed : {true, false}) {
    ASSERT_TRUE(Put("a", "1").ok());
    if (flushed) {
      ASSERT_TRUE(store_->FlushMemtables().ok());
    }
    disk_.fs->FailSyncs(1);
    const Status again = Put("b", flushed ? "2" : "3");
    ASSERT_TRUE(again.ok()) << again.message();
    EXPECT_EQ(store_->WriteProblem(), "");
    ASSERT_TRUE(Put("c", "4").ok());
    LosePower();
    const Status opened = Open();
    ASSERT_TRUE(opened.ok()) << opened.message();
    EXPECT_EQ(Get("a") + Get("b") + Get("c"), flushed ? "124" : "134");
  }
}

TEST_F(DiskErrors, AFullDiskRefusesWritesUntilThereIsRoom) {
  ASSERT_TRUE(Put("a", "1").ok());
  WriteBatch dropped;  // RocksDB does not take a memtable with one of these away twice
  dropped.DeleteRange(Family::kRows, "x", "y");
  ASSERT_TRUE(store_->Write(dropped, true).ok());
  disk_.fs->SetFull(true);
  EXPECT_EQ(Put("b", "2").code(), ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(Put("b", "2").code(), ErrorCode::kUnavailable);
  EXPECT_NE(store_->WriteProblem().find("full"), std::string::npos) << store_->WriteProblem();
  EXPECT_GT(Stat("rocksdb_background_errors"), 0u);
  EXPECT_EQ(Get("a"), "1");
  EXPECT_EQ(Get("b"), "none");
  disk_.fs->SetFull(false);
  const Status taken = PutUntilTaken("c", "3");
  ASSERT_TRUE(taken.ok()) << taken.message();
  EXPECT_EQ(store_->WriteProblem(), "");
  EXPECT_EQ(Stat("rocksdb_background_errors"), 0u);
  EXPECT_EQ(Stat("rocksdb_recoveries"), 1u);
  // The write that failed is gone for good.
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("a") + Get("b") + Get("c"), "1none3");
}

TEST_F(DiskErrors, AMergeOfSmallFilesDoesNotWaitForAFullDisk) {
  for (char key = 'a'; key <= 'z'; ++key) {
    ASSERT_TRUE(Put({&key, 1}, "1").ok());
    ASSERT_TRUE(store_->FlushMemtables().ok());
  }
  ASSERT_TRUE(Put("c", "2").ok());  // it lies among the files
  disk_.fs->SetFull(true);
  std::future<void> merged = std::async(std::launch::async, [this] { store_->MergeSmallFiles(); });
  EXPECT_EQ(merged.wait_for(std::chrono::seconds(20)), std::future_status::ready);
  disk_.fs->SetFull(false);
  ASSERT_TRUE(PutUntilTaken("d", "2").ok());
  EXPECT_EQ(Get("c"), "2");
}

// Whichever step of a write, of a flush or of a new log is the first that fails, and however the
// recovery from it fails in turn.
TEST_F(DiskErrors, EveryStepMayFailFirst) {
  options_.recovery_pause_millis = 0;
  ASSERT_TRUE(Open().ok());
  std::map<std::string, std::string> answered;
  bool failed = true;
  for (int step = 1; failed; step += 1 + step / 2) {
    ASSERT_LT(step, 1000);
    SCOPED_TRACE(step);
    disk_.fs->FailAfter(step);
    const auto put = [&](std::string key) {
      const std::string value = fmt::format("{} {}", key, step);
      const Status s = Put(key, value);
      if (s.ok()) answered[key] = value;
      return s;
    };
    (void)put("a");
    (void)store_->FlushMemtables();
    (void)put("b");
    (void)put("c");
    (void)store_->FlushMemtables();
    (void)put("d");
    failed = disk_.fs->failing();
    disk_.fs->FailAfter(-1);
    const Status healed = PutUntilTaken("e", "healed");
    ASSERT_TRUE(healed.ok()) << healed.message();
    EXPECT_EQ(store_->WriteProblem(), "");
    for (const auto& [key, value] : answered) ASSERT_EQ(Get(key), value);
    if (step % 2 != 0) continue;
    LosePower();
    const Status opened = Open();
    ASSERT_TRUE(opened.ok()) << opened.message();
    for (const auto& [key, value] : answered) ASSERT_EQ(Get(key), value);
  }
}

// One change of a file fails, whichever it is, and everything after it works: also the first sync of
// a new log while the memtable before it is still being written.
TEST_F(DiskErrors, AnyStepMayFailOnce) {
  options_.recovery_pause_millis = 0;
  options_.write_buffer_bytes[static_cast<int>(Family::kRows)] = 64 << 10;
  ASSERT_TRUE(Open().ok());
  std::map<std::string, std::string> answered;
  for (int step = 0; step < 90; step += 1 + step / 16) {
    SCOPED_TRACE(step);
    disk_.fs->FailOnceAfter(step);
    for (int i = 0; i < 16; ++i) {
      const std::string key = fmt::format("{}", i);
      const std::string value = fmt::format("{} {}", step, std::string(6000, 'x'));
      // Of two families, which are written to files one after the other.
      WriteBatch batch;
      batch.Put(Family::kMeta, key, value);
      batch.Put(Family::kRows, key, value);
      batch.DeleteRange(Family::kRows, "x", "y");
      const Status written = UntilTaken([&] { return store_->Write(batch, true); });
      ASSERT_TRUE(written.ok()) << written.message();
      answered[key] = value;
      if (i == 12 && step % 3 == 0) (void)store_->FlushMemtables();
    }
    disk_.fs->FailAfter(-1);
    if (step % 2 == 0) {
      store_->TryToRecover();
    } else if (step % 4 == 1) {
      LosePower();
    }
    if (step % 3 == 0 || store_ == nullptr) {
      const Status opened = Open();
      ASSERT_TRUE(opened.ok()) << opened.message();
    }
    for (const auto& [key, value] : answered) {
      ASSERT_EQ(Get(key), value) << key;
      std::string other;
      ASSERT_TRUE(*store_->Get(Family::kMeta, key, nullptr, &other));
      ASSERT_EQ(other, value);
    }
  }
}

// Only a part of a large write fits, then some memtables do and others do not, and somebody starts the
// server again before there is room.
TEST_F(DiskErrors, ARestartOnAFullDiskLosesNothing) {
  options_.recovery_pause_millis = 0;
  for (size_t room = 1000; room < 2'000'000; room *= 2) {
    SCOPED_TRACE(room);
    ASSERT_TRUE(Open().ok());
    WriteBatch small;
    small.Put(Family::kMeta, "a", "1");
    small.Put(Family::kRows, "a", std::string(300'000, '1'));
    ASSERT_TRUE(store_->Write(small, true).ok());
    disk_.fs->SetFull(true, room);
    WriteBatch large;
    for (int i = 0; i < 8; ++i) {
      large.Put(Family::kMeta, fmt::format("b{}", i), fmt::format("{}", room));
      large.Put(Family::kRows, fmt::format("b{}", i),
                fmt::format("{}{}", room, std::string(99'999, '2')));
    }
    const Status written = store_->Write(large, true);
    store_->TryToRecover();
    disk_.fs->SetFull(true, 20'000);
    store_->TryToRecover();
    store_.reset();
    disk_.fs->SetFull(false);
    const Status opened = Open();
    ASSERT_TRUE(opened.ok()) << opened.message();
    EXPECT_EQ(Get("a"), std::string(300'000, '1'));
    // All of it, or nothing.
    std::string first;
    const auto found = store_->Get(Family::kMeta, "b0", nullptr, &first);
    const bool there = found.ok() && *found && first == fmt::format("{}", room);
    if (written.ok()) {
      EXPECT_TRUE(there);
    }
    for (int i = 0; i < 8; ++i) {
      EXPECT_EQ(Get(fmt::format("b{}", i)).starts_with(fmt::format("{}2", room)), there) << i;
    }
  }
}

// The last write before the store closes fails at any of its steps: the next start has no complaint.
TEST_F(DiskErrors, AWriteThatFailsLastIsNoDamage) {
  for (int step = 0; step < 6; ++step) {
    SCOPED_TRACE(step);
    ASSERT_TRUE(Open().ok());
    store_->PrepareToClose();
    disk_.fs->FailOnceAfter(step);
    (void)Put("a", "1");
    disk_.fs->FailAfter(-1);
    const Status opened = Open();
    ASSERT_TRUE(opened.ok()) << opened.message();
  }
}

// The disk fails while memtables are written to files in the background, and once more while the
// store recovers from that.
TEST_F(DiskErrors, NoFailureIsTheLastThatTheStoreDoes) {
  options_.recovery_pause_millis = 0;
  options_.write_buffer_bytes[static_cast<int>(Family::kRows)] = 64 << 10;
  ASSERT_TRUE(Open().ok());
  std::mt19937_64 random(5);
  std::map<std::string, std::string> answered;
  for (int round = 0; round < 5; ++round) {
    SCOPED_TRACE(round);
    for (int failure = 0; failure < 3; ++failure) {
      disk_.fs->FailAfter(static_cast<int>(random() % 60));
      for (int i = 0; i < 40 && !disk_.fs->failing(); ++i) {
        const std::string key = fmt::format("{}", random() % 50);
        const std::string value =
            fmt::format("{}-{}-{}-{}", round, failure, i, std::string(5000, 'x'));
        if (Put(key, value).ok()) answered[key] = value;
      }
      if (random() % 2 == 0) store_->TryToRecover();
    }
    disk_.fs->FailAfter(-1);
    const Status healed = PutUntilTaken("healed", "x");
    ASSERT_TRUE(healed.ok()) << healed.message();
    for (const auto& [key, value] : answered) ASSERT_EQ(Get(key), value);
  }
  LosePower();
  const Status opened = Open();
  ASSERT_TRUE(opened.ok()) << opened.message();
  for (const auto& [key, value] : answered) ASSERT_EQ(Get(key), value);
}

// The system's own file system, and files that may not grow.
TEST_F(DiskErrors, ALimitOfFileSizesIsAFullDisk) {
  options_.env = nullptr;
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put("a", "1").ok());
  ::signal(SIGXFSZ, SIG_IGN);
  rlimit before{};
  getrlimit(RLIMIT_FSIZE, &before);
  rlimit none = before;
  none.rlim_cur = 1;
  setrlimit(RLIMIT_FSIZE, &none);
  const ErrorCode first = Put("b", "2").code();
  const ErrorCode second = Put("b", "2").code();
  setrlimit(RLIMIT_FSIZE, &before);
  EXPECT_EQ(first, ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(second, ErrorCode::kUnavailable);
  const Status taken = PutUntilTaken("c", "3");
  ASSERT_TRUE(taken.ok()) << taken.message();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("a") + Get("b") + Get("c"), "1none3");
}

TEST_F(DiskErrors, AFlushThatFailsWhileIdleIsRecoveredFromWithoutAWrite) {
  ASSERT_TRUE(Put("a", "1").ok());
  disk_.fs->SetFull(true);
  EXPECT_FALSE(store_->FlushMemtables().ok());
  EXPECT_NE(store_->WriteProblem(), "");
  disk_.fs->SetFull(false);
  (void)UntilTaken([&] {
    store_->TryToRecover();
    return store_->WriteProblem().empty() ? Status() : InternalError("stopped");
  });
  EXPECT_EQ(store_->WriteProblem(), "");
  EXPECT_TRUE(store_->FlushMemtables().ok());
  EXPECT_EQ(Get("a"), "1");
}

TEST_F(DiskErrors, AMissingLogIsNoticedAndCanBeAccepted) {
  ASSERT_TRUE(Put("flushed", "1").ok());
  ASSERT_TRUE(store_->FlushMemtables().ok());
  ASSERT_TRUE(Put("logged", "2").ok());
  store_.reset();
  const fs::path log = Log();
  fs::rename(log, log.string() + ".away");
  const Status refused = Open();
  EXPECT_EQ(refused.code(), ErrorCode::kCorruption);
  EXPECT_NE(refused.message().find(log.filename().string() + "' is missing"),
            std::string_view::npos)
      << refused.message();
  // Nothing was touched: with the log everything is there.
  fs::rename(log.string() + ".away", log);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("flushed") + Get("logged"), "12");

  ASSERT_TRUE(Put("logged", "3").ok());
  store_.reset();
  fs::remove(Log());
  ASSERT_FALSE(Open().ok());
  options_.accept_lost_writes = true;
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("flushed") + Get("logged"), "12");
  options_.accept_lost_writes = false;
  EXPECT_TRUE(Open().ok());
}

TEST_F(DiskErrors, ADamagedLogIsNoticedWhereverTheDamageIs) {
  for (int i = 0; i < 300; ++i)
    ASSERT_TRUE(Put(fmt::format("{:03}", i), std::string(400, 'x')).ok());
  store_.reset();
  const fs::path log = Log();
  const uint64_t size = fs::file_size(log);
  ASSERT_GT(size, 3 * kLogBlockBytes);
  const fs::path whole = log.string() + ".whole";
  fs::copy_file(log, whole);
  for (const uint64_t offset : {uint64_t{4}, uint64_t{200}, uint64_t{40'000}, size - 10}) {
    Overwrite(log, offset, "#");
    const Status refused = Open();
    EXPECT_EQ(refused.code(), ErrorCode::kCorruption) << offset;
    EXPECT_NE(refused.message().find("is damaged at byte"), std::string_view::npos)
        << refused.message();
    fs::copy_file(whole, log, fs::copy_options::overwrite_existing);
  }
  fs::resize_file(log, size / 2);
  const Status cut = Open();
  EXPECT_EQ(cut.code(), ErrorCode::kCorruption);
  EXPECT_NE(cut.message().find("is cut"), std::string_view::npos) << cut.message();
  options_.accept_lost_writes = true;
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("000"), std::string(400, 'x'));
  EXPECT_EQ(Get("299"), "none");
}

// A power loss in the middle of a write that nobody was answered, at every length of its rest.
TEST_F(DiskErrors, ATornEndIsNoDamage) {
  ASSERT_TRUE(Put("a", "1").ok());
  const uint64_t answered = fs::file_size(Log());
  WriteBatch batch;
  batch.Put(Family::kRows, "b", std::string(70'000, 'x'));
  ASSERT_TRUE(store_->Write(batch, false).ok());
  LosePower();
  // The log as it was written, not as the power loss left it.
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("a") + Get("b"), "1none");
  EXPECT_GT(answered, 0u);
}

// Pages reach the disk in any order until somebody waits for them.
TEST_F(DiskErrors, HolesInWhatNobodyWaitedForAreNoDamage) {
  const auto put = [this](std::string_view key, bool sync) {
    WriteBatch batch;
    batch.Put(Family::kRows, key, std::string(3000, 'x'));
    ASSERT_TRUE(store_->Write(batch, sync).ok());
  };
  // How many writes wait for the disk behind the hole: the last may have been in flight.
  for (const int synced : {0, 1, 2}) {
    SCOPED_TRACE(synced);
    put("answered", true);
    const uint64_t begin = fs::file_size(Log());
    for (const char* event : {"1", "2", "3", "4", "5"}) put(event, false);
    for (int i = 0; i < synced; ++i) put("in flight", true);
    const fs::path log = Log();
    store_.reset();
    fs::remove(path_ +
               "/WAL_LEDGER");  // written when the store closed, which a power loss prevents
    UnsyncedFs::LosePage(log, begin, (begin / 4096 + 1) * 4096);
    const Status opened = Open();
    EXPECT_EQ(opened.ok(), synced < 2) << opened.message();
    if (!opened.ok()) break;
    EXPECT_EQ(Get("answered"), std::string(3000, 'x'));
    EXPECT_EQ(Get("5"), "none");
    ASSERT_TRUE(store_->FlushMemtables().ok());
  }
}

// In padding the disk keeps any part of what nobody waited for. Here a lost record begins behind
// the last synced one, and one that was kept begins with the next block.
TEST_F(DiskErrors, NoRecordBehindALostOneIsApplied) {
  const uint64_t end = PadLog();
  const auto put = [this](std::string_view key, size_t bytes) {
    WriteBatch batch;
    batch.Put(Family::kRows, key, std::string(bytes, 'x'));
    ASSERT_TRUE(store_->Write(batch, false).ok());
  };
  constexpr size_t kBesideValue = 39;
  put("lost", kLogBlockBytes - end - kBesideValue);
  put("kept", 1);
  const fs::path log = Log();
  disk_.fs->Crash();
  store_.reset();
  std::ifstream in(log, std::ios::binary);
  ASSERT_EQ(in.seekg(kLogBlockBytes + 6).get(), 1) << "a whole record begins the block";
  UnsyncedFs::LosePage(log, end, kLogBlockBytes);
  options_.env = nullptr;
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("short") + Get("lost") + Get("kept"), "xnonenone");
}

TEST_F(DiskErrors, PaddingSurvivesAPowerLossAndASecondOpen) {
  PadLog();
  const uint64_t size = fs::file_size(Log());
  EXPECT_EQ(HotStore::Open(path_, options_).code(), ErrorCode::kUnavailable);
  ASSERT_TRUE(Put("a", "1").ok());
  EXPECT_EQ(fs::file_size(Log()), size);
  const fs::path log = Log();
  LosePower();
  fs::resize_file(log, size);  // closing has cut it
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("a"), "1");
}

TEST_F(DiskErrors, ACheckpointBesideShortWritesOpens) {
  std::atomic<int> answered{0};
  const std::jthread writer([&](const std::stop_token& stop) {
    while (!stop.stop_requested() && Put("n", std::to_string(answered + 1)).ok()) ++answered;
  });
  for (int round = 0; round < 20; ++round) {
    const std::string directory = fmt::format("{}/copy-{}", dir_.path(), round);
    const int before = answered;
    ASSERT_TRUE(store_->Checkpoint(directory).ok());
    const auto copy = HotStore::Open(directory, {});
    ASSERT_TRUE(copy.ok()) << copy.status().message();
    std::string n;
    EXPECT_GE(*(*copy)->Get(Family::kRows, "n", nullptr, &n) ? std::stoi(n) : 0, before);
  }
}

std::function<Status(std::string*)> Blocks(std::string_view log) {
  return [log](std::string* block) mutable -> Status {
    *block = log.substr(0, kLogBlockBytes);
    log.remove_prefix(block->size());
    return {};
  };
}

TEST_F(DiskErrors, AScanTellsATornEndFromDamageInTheMiddle) {
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(Put(fmt::format("{}", i), std::string(5000, 'x')).ok());
  const uint64_t before_last = fs::file_size(Log());
  ASSERT_TRUE(Put("large", std::string(100'000, 'y')).ok());
  const std::string log = LogBytes();
  const LogScan all = *ScanLog(Blocks(log));
  EXPECT_EQ(all.intact, log.size());
  EXPECT_FALSE(all.continues);
  uint64_t last = 0;
  for (size_t n = 0; n < log.size(); n += 997) {
    const LogScan torn = *ScanLog(Blocks(std::string_view(log).substr(0, n)));
    EXPECT_FALSE(torn.continues) << n;
    EXPECT_LE(torn.intact, n);
    EXPECT_GE(torn.intact, last);
    last = torn.intact;
    // Pages that never reached the disk read as zeros.
    std::string zeros = log.substr(0, n);
    zeros.resize(log.size(), '\0');
    EXPECT_FALSE(ScanLog(Blocks(zeros))->continues) << n;
    std::string flipped = log;
    flipped[n] = static_cast<char>(flipped[n] ^ 1);
    const LogScan damaged = *ScanLog(Blocks(flipped));
    EXPECT_LE(damaged.intact, n) << n;
    EXPECT_EQ(damaged.continues, n < before_last) << n;
  }
}

TEST_F(DiskErrors, ZerosInARowExcuseNoDamage) {
  ASSERT_TRUE(Put("a", "x" + std::string(9000, '\0')).ok());
  ASSERT_TRUE(Put("b", "2").ok());
  Overwrite(Log(), 100, "#");
  EXPECT_TRUE(ScanLog(Blocks(LogBytes()))->continues);
}

TEST_F(DiskErrors, AnySectorThatNobodyWaitedForMayBeLost) {
  std::vector<size_t> begins;
  WriteBatch batch;
  batch.Put(Family::kRows, "a", "x");
  for (int i = 0; i < 600; ++i) {
    begins.push_back(fs::file_size(Log()));
    ASSERT_TRUE(store_->Write(batch, false).ok());
  }
  ASSERT_EQ((begins[1] - begins[0]) % 2, 1u) << "records begin at every place of a sector";
  const std::string log = LogBytes();
  for (const size_t begin : std::span(begins).first(512)) {
    std::string torn = log.substr(0, begin + 1024);
    std::fill_n(torn.data() + begin, 512 - begin % 512, '\0');
    EXPECT_FALSE(ScanLog(Blocks(torn))->continues) << begin;
  }
}

TEST_F(DiskErrors, NoLogIsAppliedBehindOneThatLostAWrite) {
  ASSERT_TRUE(Put("a", "1").ok());
  ASSERT_TRUE(Put("b", "2").ok());
  const fs::path first = Log();
  const size_t end = fs::file_size(first);
  ASSERT_TRUE(Put("c", "3").ok());
  store_.reset();
  const std::string last_record = LogBytes().substr(end);
  std::ofstream(path_ + "/000099.log", std::ios::binary) << last_record;
  fs::resize_file(first, end);
  Overwrite(first, end - 1, "#");
  fs::remove(path_ + "/WAL_LEDGER");
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Get("a") + Get("b") + Get("c"), "1nonenone");
}

TEST_F(DiskErrors, AScanTakesNoRowForARecord) {
  ASSERT_TRUE(Put("a", "1").ok());
  ASSERT_TRUE(Put("b", "2").ok());
  // Records as they stand in a log, as the value of a row, many times.
  std::string row;
  for (const std::string records = LogBytes(); row.size() < 100'000;) row += records;
  const uint64_t before = fs::file_size(Log());
  ASSERT_TRUE(Put("c", row).ok());
  const std::string written = LogBytes();
  for (size_t n = before + 1; n < written.size(); n += 997) {
    EXPECT_FALSE(ScanLog(Blocks(std::string_view(written).substr(0, n)))->continues) << n;
  }
}

}  // namespace
}  // namespace kalamdb::storage
