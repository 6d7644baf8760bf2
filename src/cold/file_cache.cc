#include "cold/file_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>

#include "base/exception_status.h"
#include "base/local_files.h"
#include "cold/directory_store.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;

// Of a file that is not complete.
constexpr std::string_view kPart = ".part";
// How often a thread checks its stop token while it waits for another thread's fetch.
constexpr std::chrono::milliseconds kLookPeriod(100);

}  // namespace

void FileCache::Open() {
  if (open_) return;
  open_ = true;
  std::error_code error;
  std::vector<fs::path> parts;
  fs::recursive_directory_iterator file(directory_, error);
  for (; !error && file != fs::recursive_directory_iterator(); file.increment(error)) {
    std::error_code unreadable;
    if (!file->is_regular_file(unreadable)) continue;
    if (file->path().extension() == kPart) {
      parts.push_back(file->path());
    } else {
      const uintmax_t bytes = file->file_size(unreadable);
      if (unreadable) continue;
      EvictTo(UINT64_MAX);
      Insert(file->path().lexically_relative(directory_), bytes, true);
    }
  }
  // With the directories that become empty. A file that stays takes only space.
  for (const fs::path& part : parts) {
    (void)DirectoryStore(directory_).RemoveAll(part.lexically_relative(directory_), nullptr);
  }
}

void FileCache::RemoveUnfinished() {
  std::lock_guard lock(mutex_);
  Open();
}

std::string FileCache::NewPathOf(const std::string& name) const {
  return PathOf(name).append(kPart);
}

FileCache::Entries::iterator FileCache::Insert(const std::string& name, uint64_t bytes,
                                               bool complete) {
  uses_.push_front(name);
  bytes_ += bytes;
  return entries_.insert_or_assign(name, Entry{bytes, ++copies_, 0, complete, uses_.begin()}).first;
}

void FileCache::Erase(Entries::iterator entry) {
  bytes_ -= entry->second.bytes;
  uses_.erase(entry->second.use);
  entries_.erase(entry);
}

void FileCache::EvictTo(uint64_t bytes) {
  const auto is_full = [&] { return bytes_ > bytes || entries_.size() >= kMostFiles; };
  for (auto use = uses_.end(); is_full() && use != uses_.begin();) {
    const auto entry = entries_.find(*--use);
    if (!entry->second.complete || entry->second.readers != 0) continue;
    std::error_code error;
    fs::remove(PathOf(entry->first), error);
    const auto next = std::next(use);
    Erase(entry);
    use = next;
  }
}

bool FileCache::MakeRoom(uint64_t bytes) {
  if (bytes > most_bytes_) return false;
  EvictTo(most_bytes_ - bytes);
  return bytes_ + bytes <= most_bytes_;
}

LocalFile FileCache::Hold(Entries::iterator entry) {
  ++entry->second.readers;
  uses_.splice(uses_.begin(), uses_, entry->second.use);
  const std::string& name = entry->first;
  const uint64_t copy = entry->second.copy;
  return LocalFile(new std::string(PathOf(name)), [this, name, copy](const std::string* path) {
    Release(name, copy);
    delete path;
  });
}

void FileCache::Release(const std::string& name, uint64_t copy) {
  std::lock_guard lock(mutex_);
  const auto entry = entries_.find(name);
  if (entry != entries_.end() && entry->second.copy == copy) --entry->second.readers;
}

Status FileCache::FetchInto(const std::string& name, uint64_t bytes, const Fetch& fetch) const {
  const fs::path path = PathOf(name);
  const fs::path part = NewPathOf(name);
  KDB_RETURN_IF_ERROR(MakeDirectory(path.parent_path()));
  std::error_code error;
  Status fetched = fetch(part);
  if (fetched.ok() && fs::file_size(part, error) != bytes) {
    fetched = Corruption(fmt::format("{} has not the {} bytes that it had", name, bytes));
  }
  if (fetched.ok()) fs::rename(part, path, error);
  if (fetched.ok() && error) fetched = FileError("write", path, error);
  if (!fetched.ok()) fs::remove(part, error);
  return fetched;
}

Result<LocalFile> FileCache::Get(const std::string& name, uint64_t bytes, const Fetch& fetch,
                                 const StopToken* stop) {
  std::unique_lock lock(mutex_);
  Open();
  while (true) {
    const auto known = entries_.find(name);
    if (known == entries_.end()) break;
    if (known->second.complete && known->second.bytes != bytes && known->second.readers == 0) {
      Erase(known);  // a power failure truncated it
      break;
    }
    if (std::error_code error; known->second.complete && !fs::exists(PathOf(name), error)) {
      Erase(known);  // an operator has emptied the directory
      break;
    }
    if (known->second.complete) return Hold(known);
    fetched_.wait_for(lock, kLookPeriod);
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
  }
  if (!MakeRoom(bytes)) {
    return LimitExceeded(fmt::format(
        "files of object stores that are being read take more than storage.remote_cache_bytes ({})",
        most_bytes_));
  }
  const uint64_t copy = Insert(name, bytes, false)->second.copy;
  lock.unlock();
  Status fetched;
  try {
    fetched = FetchInto(name, bytes, fetch);
  } catch (const std::exception& e) {  // others wait for this entry
    fetched = StatusOf(e);
  }
  lock.lock();
  fetched_.notify_all();
  const auto entry = entries_.find(name);
  if (entry == entries_.end() || entry->second.copy != copy) {  // removed meanwhile
    std::error_code error;
    if (entry == entries_.end()) fs::remove(PathOf(name), error);
    return NotFound(name + " was deleted");
  }
  if (!fetched.ok()) {
    Erase(entry);
    return fetched;
  }
  entry->second.complete = true;
  return Hold(entry);
}

void FileCache::Add(const std::string& name, uint64_t bytes) {
  std::lock_guard lock(mutex_);
  Open();
  if (const auto known = entries_.find(name); known != entries_.end()) Erase(known);
  MakeRoom(bytes);  // the file is there in any case; the next one to come makes it fit
  std::error_code error;
  fs::rename(NewPathOf(name), PathOf(name), error);
  if (error) {
    fs::remove(NewPathOf(name), error);  // it is fetched when it is needed
  } else {
    Insert(name, bytes, true);
  }
}

void FileCache::Abandon(const std::string& name) {
  Remove(name);
  (void)DirectoryStore(directory_).RemoveAll(name + std::string(kPart), nullptr);
}

void FileCache::Remove(const std::string& name) {
  std::lock_guard lock(mutex_);
  Open();  // later it would take a file that is being written in this place for a finished one
  std::error_code error;
  fs::remove(PathOf(name), error);
  if (const auto known = entries_.find(name); known != entries_.end()) Erase(known);
}

Status FileCache::RemoveUnread() {
  std::lock_guard lock(mutex_);
  Open();
  EvictTo(0);
  std::vector<fs::path> directories;
  Status first_failure;
  std::error_code error;
  for (fs::recursive_directory_iterator it(directory_, error), end; !error && it != end;
       it.increment(error)) {
    std::error_code failed;
    if (IsLostAndFound(it->path())) {
      it.disable_recursion_pending();
    } else if (it->is_directory(failed)) {
      directories.push_back(it->path());
    } else if (it->path().extension() != kPart &&
               !entries_.contains(it->path().lexically_relative(directory_))) {
      fs::remove(it->path(), failed);  // an eviction could not
      if (failed && first_failure.ok()) first_failure = FileError("delete", it->path(), failed);
    }
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return FileError("read", directory_, error);
  // Their names tell of owners. A directory that is not empty cannot be removed.
  std::set<fs::path> awaited;  // by fetches that have not made their file yet
  for (const auto& [name, entry] : entries_) awaited.insert(fs::path(PathOf(name)).parent_path());
  std::ranges::reverse(directories);  // the deepest first
  for (const fs::path& directory : directories) {
    if (!awaited.contains(directory)) fs::remove(directory, error);
  }
  return first_failure;
}

Status FileCache::RemoveAll(const std::string& directory) {
  std::lock_guard lock(mutex_);
  Open();
  const std::string prefix = directory + "/";
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const auto at = entry++;
    if (at->first.starts_with(prefix)) Erase(at);
  }
  return DirectoryStore(directory_).RemoveAll(directory, nullptr);
}

}  // namespace kalamdb::cold
