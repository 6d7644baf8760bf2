#include "libduckdb/relocated_pages.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>

#include "libduckdb/dynamic_section.h"

namespace kalamdb::analytics {
namespace {

// The whole pages within a range of addresses.
std::span<std::byte> PagesWithin(uintptr_t begin, size_t bytes) {
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  const uintptr_t first = (begin + page - 1) / page * page, end = (begin + bytes) / page * page;
  return {reinterpret_cast<std::byte*>(first), end > first ? end - first : 0};
}

std::span<std::byte> RelroPages(void* library, const link_map& map) {
  const ElfW(Phdr)* headers = nullptr;
  const int count = dlinfo(library, RTLD_DI_PHDR, &headers);
  for (int i = 0; i < count; ++i) {
    if (headers[i].p_type == PT_GNU_RELRO)
      return PagesWithin(map.l_addr + headers[i].p_vaddr, headers[i].p_memsz);
  }
  return {};
}

// The table has three entries of the loader's own, and then a slot for each relocation.
std::span<std::byte> JumpSlotPages(const link_map& map) {
  return PagesWithin(DynamicEntry(map, DT_PLTGOT), JumpRelocations(map).size() * sizeof(void*));
}

// After the sync, a page that the system evicts can be read again.
bool MapFromFile(std::span<std::byte> pages, const std::string& directory) {
  const int fd = open(directory.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0) return false;
  const bool mapped =
      write(fd, pages.data(), pages.size()) == std::ssize(pages) && fdatasync(fd) == 0 &&
      mmap(pages.data(), pages.size(), PROT_READ, MAP_PRIVATE | MAP_FIXED, fd, 0) != MAP_FAILED;
  close(fd);
  return mapped;
}

}  // namespace

RelocatedPages::RelocatedPages(void* library, const std::string& directory) {
  link_map* map = nullptr;
  if (dlinfo(library, RTLD_DI_LINKMAP, &map) != 0) return;
  in_file_ = {RelroPages(library, *map), JumpSlotPages(*map)};
  for (std::span<std::byte>& pages : in_file_) {
    if (pages.empty() || !MapFromFile(pages, directory)) pages = {};
  }
}

void RelocatedPages::Drop() const {
  for (const std::span<std::byte> pages : in_file_) {
    if (!pages.empty()) madvise(pages.data(), pages.size(), MADV_DONTNEED);
  }
}

}  // namespace kalamdb::analytics
