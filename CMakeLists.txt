# KalamDB. One static library per room of src/. A room calls only rooms below it, which tests/rooms.py
# checks. docs/architecture.md draws the order.
cmake_minimum_required(VERSION 4.4)
project(kalamdb VERSION 0.1.0 LANGUAGES C CXX ASM)

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no modules. The search for them would read every file twice, and rules out unity builds.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "KalamDB needs GCC 16 or later, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. Name another one in CC and CXX, and delete ${CMAKE_BINARY_DIR}.")
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  include(CheckCXXSymbolExists)
  check_cxx_symbol_exists(__cpp_lib_ranges_contains version KDB_LIBRARY_HAS_CXX23)
  if(NOT KDB_LIBRARY_HAS_CXX23)
    message(FATAL_ERROR "${CMAKE_CXX_COMPILER} finds a C++ library without C++23. Name that of GCC 16 with --gcc-install-dir in CXXFLAGS.")
  endif()
endif()

option(KDB_ANALYTICS "DuckDB as the second query engine" ON)
option(KDB_LIVE "live queries over WebSocket" ON)
option(KDB_TESTS "unit tests, fuzz targets and benchmarks" ON)
set(KDB_SANITIZE "" CACHE STRING "value of -fsanitize=, empty for none")

include(cmake/flags.cmake)
include(cmake/rooms.cmake)

# The analytical engine looks for its library beside the program.
if(KDB_ANALYTICS)
  file(CREATE_LINK ${CMAKE_SOURCE_DIR}/build/deps/duckdb/libduckdb.so ${CMAKE_BINARY_DIR}/libduckdb.so SYMBOLIC)
endif()

add_subdirectory(src)
if(KDB_TESTS)
  enable_testing()
  add_subdirectory(tests)
  add_subdirectory(bench)
  add_subdirectory(examples)
endif()
