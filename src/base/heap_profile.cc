#include "base/heap_profile.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string_view>

namespace kalamdb {

namespace {

constexpr const char* kLibrary = "libjemalloc.so.2";  // of Debian's package libjemalloc2
// A sample for each 8 KiB: the server is small. One heap without caches of threads, so that all
// free memory can be given back.
constexpr const char* kSettings =
    "prof:true,prof_active:false,lg_prof_sample:13,narenas:1,tcache:false";

using Control = int (*)(const char* name, void* old_value, size_t* old_size, void* new_value,
                        size_t new_size);

Control FindControl() {
  static const auto control = reinterpret_cast<Control>(dlsym(RTLD_DEFAULT, "mallctl"));
  return control;
}

// 0 if the allocator has no such figure.
size_t ReadSize(const char* name) {
  size_t value = 0, size = sizeof value;
  return FindControl()(name, &value, &size, nullptr, 0) == 0 ? value : 0;
}

Status Set(Control control, const char* name, void* value, size_t size) {
  const int error = control(name, nullptr, nullptr, value, size);
  if (error == 0) return {};
  return InternalError(fmt::format("the allocator refuses {}: {}", name, std::strerror(error)));
}

Result<Control> RequireControl() {
  if (const Control control = FindControl()) return control;
  return InvalidOperation("the server has to be started with --heap-profiles for this");
}

}  // namespace

bool HasHeapProfiles() { return FindControl() != nullptr; }

Status StartWithHeapProfiles(char** argv) {
  if (HasHeapProfiles()) {
    prctl(PR_SET_NAME, program_invocation_short_name);  // execv below has named the process "exe"
    return {};
  }
  // The loader removes the first of the two variables below for privileged programs.
  if (const char* set = getenv("MALLOC_CONF"); set && std::string_view(set) == kSettings) {
    return InvalidOperation(
        fmt::format("--heap-profiles needs {}: install the package libjemalloc2; "
                    "a program with capabilities of its own cannot load it",
                    kLibrary));
  }
  setenv("LD_PRELOAD", kLibrary, 1);
  setenv("MALLOC_CONF", kSettings, 1);
  execv("/proc/self/exe", argv);
  return InvalidOperation(fmt::format("cannot start anew: {}", std::strerror(errno)));
}

ProfiledHeapUse ReadProfiledHeapUse() {
  uint64_t epoch = 1;
  (void)Set(FindControl(), "epoch", &epoch, sizeof epoch);  // refreshes the figures
  return {ReadSize("stats.allocated"), ReadSize("stats.active"), ReadSize("stats.resident"),
          ReadSize("stats.retained")};
}

void PurgeProfiledHeap() { (void)Set(FindControl(), "arena.0.purge", nullptr, 0); }

Status RecordHeapProfile(bool on) {
  KDB_ASSIGN_OR_RETURN(const Control control, RequireControl());
  if (on) KDB_RETURN_IF_ERROR(Set(control, "prof.reset", nullptr, 0));
  return Set(control, "prof.active", &on, sizeof on);
}

Result<std::string> ReadHeapProfile() {
  KDB_ASSIGN_OR_RETURN(const Control control, RequireControl());
  // jemalloc writes profiles only to files, so it gets a file in memory.
  const int fd = memfd_create("heap-profile", MFD_CLOEXEC);
  if (fd < 0) return InternalError(std::strerror(errno));
  const std::string path = fmt::format("/proc/self/fd/{}", fd);
  const char* name = path.c_str();
  Status status = Set(control, "prof.dump", &name, sizeof name);
  std::string profile;
  if (status.ok()) {
    char part[65536];
    ssize_t n = 0;
    while ((n = pread(fd, part, sizeof part, static_cast<off_t>(profile.size()))) > 0) {
      profile.append(part, static_cast<size_t>(n));
    }
  }
  close(fd);
  if (!status.ok()) return status;
  return profile;
}

}  // namespace kalamdb
