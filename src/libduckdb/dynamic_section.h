// Reads the dynamic section of a library that glibc has loaded.
#pragma once

#include <link.h>

#include <cstdint>
#include <span>

namespace kalamdb::analytics {

// 0: there is none. glibc has relocated those that are addresses.
inline uintptr_t DynamicEntry(const link_map& map, ElfW(Sxword) tag) {
  for (const ElfW(Dyn)* d = map.l_ld; d->d_tag != DT_NULL; ++d) {
    if (d->d_tag == tag) return d->d_un.d_ptr;
  }
  return 0;
}

// One for each slot through which the library calls a function. Empty if they have another format.
inline std::span<const ElfW(Rela)> JumpRelocations(const link_map& map) {
  const uintptr_t first = DynamicEntry(map, DT_JMPREL);
  if (DynamicEntry(map, DT_PLTREL) != DT_RELA || first < map.l_addr) return {};
  return {reinterpret_cast<const ElfW(Rela)*>(first),
          DynamicEntry(map, DT_PLTRELSZ) / sizeof(ElfW(Rela))};
}

}  // namespace kalamdb::analytics
