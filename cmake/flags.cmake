# Compiler and linker settings that every target shares.
find_package(Threads REQUIRED)

add_compile_options(-Wall -Wextra -Wpedantic -Werror -Wno-missing-field-initializers
                    -fno-strict-aliasing -fvisibility=hidden)
# Debian's Abseil includes <ciso646>, which has a #warning.
add_compile_options(-Wno-cpp)
# Errors of toml++ come back as values.
add_compile_definitions(TOML_EXCEPTIONS=0 SPDLOG_FMT_EXTERNAL BOOST_JSON_NO_LIB
                        BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_CONCEPTS)
# fmt 9 and Boost 1.81 trip warnings of gcc inside their own code; they are system headers, and
# templates instantiated from ours still report these two.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-maybe-uninitialized -Wno-stringop-overflow -Wno-array-bounds -Wno-restrict)
else()
  add_compile_options(-Wno-gnu-zero-variadic-macro-arguments)
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # It takes a .cc that is compiled with others for a header; presets without unity build check it.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
  # And inlines as sparingly as in one large file; each of them is a small one.
  add_compile_options(--param=large-unit-insns=1000000)
  # Without collecting its garbage, gcc needs some 7 % less time and up to 2 GiB. Ninja runs cores + 2 compilers.
  cmake_host_system_information(RESULT host QUERY TOTAL_PHYSICAL_MEMORY NUMBER_OF_LOGICAL_CORES)
  list(GET host 0 mib)
  list(GET host 1 cores)
  # A container may have less than its host.
  if(EXISTS /sys/fs/cgroup/memory.max)
    file(STRINGS /sys/fs/cgroup/memory.max limit REGEX "^[0-9]+$")
    if(limit AND limit LESS ${mib}000000)
      math(EXPR mib "${limit} >> 20")
    endif()
  endif()
  math(EXPR mib_each "${mib} / (${cores} + 2)")
  if(mib_each GREATER_EQUAL 3072)
    add_compile_options(--param=ggc-min-heapsize=1500000)
  endif()
endif()
include_directories(${CMAKE_SOURCE_DIR}/src)

if(KDB_SANITIZE)
  add_compile_options(-fsanitize=${KDB_SANITIZE} -fno-omit-frame-pointer -g1)
  add_link_options(-fsanitize=${KDB_SANITIZE})
  add_compile_definitions(KDB_FAULT_POINTS=1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND KDB_SANITIZE MATCHES "address,undefined")
    # The code that finds a use after return is compiled by default, but is switched off when it runs.
    add_compile_options(-fsanitize-address-use-after-return=never
                        -fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/cmake/unchecked-libraries.txt)
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  # PIE with packed relocations and full RELRO: the footprint of a static image, with address
  # randomisation kept (docs/decisions/002-footprint.md).
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  add_compile_options(-fPIE -ffunction-sections -fdata-sections -fstack-protector-strong -fno-plt)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # gcc would clear and copy structures with `rep` instructions, which are slow to start.
    add_compile_options(-mstringop-strategy=libcall)
  endif()
  # libgcc_s stays shared: DuckDB's library brings it, and exceptions that cross from one to the
  # other need one unwinder.
  add_link_options(-pie -static-libstdc++ -Wl,--gc-sections -Wl,-z,now -Wl,-z,relro)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_link_options(-Wl,-z,pack-relative-relocs)
  endif()
endif()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  find_program(KDB_MOLD mold)
  if(KDB_MOLD)
    add_link_options(-fuse-ld=mold)
  endif()
endif()

find_program(KDB_CCACHE ccache)
if(KDB_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_DEPEND=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1  # one pass over each file; fewer page faults
      CCACHE_INODECACHE=1  # hashes a precompiled header once
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${KDB_CCACHE})
endif()
