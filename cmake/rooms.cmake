# kdb_room(<name> [DEPS rooms...] [PRIVATE rooms...] [LINK libraries...] [EXCLUDE regexes of file names...]
#          [SELDOM regexes...] [AFTER targets...]):
# the static library of src/<name>, or an interface library if the room has only headers.
# It may call the rooms of DEPS and PRIVATE. Its callers may call those of DEPS too.
# AFTER names the targets that generate its headers. SELDOM names files whose
# speed nobody notices. A release optimises them little, which compiles them in three fifths of the time
# (docs/decisions/027-what-runs-seldom.md).
# kdb_unit_test(<room> [LINK ...]): the test program of tests/unit/<room>.

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_FLAGS_RELEASE MATCHES "-O2")
  set(KDB_HAS_SELDOM ON)
endif()

# In a unity build each batch reads the headers and instantiates the templates again, so a target gets few batches
# of equal size. `most` bounds the memory of one compiler.
function(kdb_even_batches target most)
  get_target_property(files ${target} SOURCES)
  list(FILTER files INCLUDE REGEX "\\.cc$")
  list(LENGTH files count)
  if(count GREATER 0)
    math(EXPR batches "(${count} + ${most} - 1) / ${most}")
    math(EXPR size "(${count} + ${batches} - 1) / ${batches}")
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE ${size})
  endif()
endfunction()

# GCC compiles the inline functions of a precompiled header with that header's options. So each level of optimisation
# has a header of its own, in a target without other code.
function(kdb_precompiled_header target)
  file(CONFIGURE OUTPUT ${target}.cc CONTENT "")
  add_library(${target} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${target}.cc)
  target_compile_options(${target} PRIVATE ${ARGN})
  target_precompile_headers(${target} PRIVATE ${CMAKE_SOURCE_DIR}/src/base/pch.h)
  # A build of single files keeps the short list: it finds missing includes, and a changed header concerns fewer files.
  if(CMAKE_UNITY_BUILD)
    list(TRANSFORM KDB_COMMON_HEADERS PREPEND ${CMAKE_SOURCE_DIR}/src/)
    target_precompile_headers(${target} PRIVATE ${KDB_COMMON_HEADERS})
  endif()
endfunction()

# Compiles the target as code whose speed nobody notices.
function(kdb_runs_seldom target)
  if(KDB_HAS_SELDOM)
    target_compile_options(${target} PRIVATE -Og)
    target_precompile_headers(${target} REUSE_FROM kdb_pch_seldom)
  endif()
endfunction()

function(kdb_room name)
  cmake_parse_arguments(R "" "" "DEPS;PRIVATE;LINK;EXCLUDE;SELDOM;AFTER" ${ARGN})
  list(JOIN R_DEPS " " calls)
  list(JOIN R_PRIVATE " " private_calls)
  file(APPEND ${CMAKE_BINARY_DIR}/rooms.txt "${name}:${calls}:${private_calls}\n")
  list(APPEND R_DEPS ${R_PRIVATE})  # the linker needs both
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${name}/*.cc)
  list(TRANSFORM R_DEPS PREPEND kdb_)
  if(NOT sources)
    add_library(kdb_${name} INTERFACE)
    target_link_libraries(kdb_${name} INTERFACE ${R_DEPS})
    return()
  endif()
  foreach(ex ${R_EXCLUDE})
    list(FILTER sources EXCLUDE REGEX "/${ex}$")
  endforeach()
  if(R_SELDOM AND KDB_HAS_SELDOM)
    list(JOIN R_SELDOM "|" names)
    set(seldom ${sources})
    list(FILTER seldom INCLUDE REGEX "/src/${name}/(${names})\\.cc$")
    list(REMOVE_ITEM sources ${seldom})
    add_library(kdb_${name}_seldom OBJECT ${seldom})
    kdb_even_batches(kdb_${name}_seldom 36)
    if(sources)
      set_property(GLOBAL APPEND PROPERTY KDB_OPTIMISED_OBJECTS $<TARGET_OBJECTS:kdb_${name}>)
    endif()
    kdb_runs_seldom(kdb_${name}_seldom)
    target_include_directories(kdb_${name}_seldom SYSTEM PRIVATE
      $<FILTER:$<TARGET_PROPERTY:kdb_${name},INCLUDE_DIRECTORIES>,EXCLUDE,/src$>)
    list(APPEND sources $<TARGET_OBJECTS:kdb_${name}_seldom>)
  else()
    set_property(GLOBAL APPEND PROPERTY KDB_OPTIMISED_OBJECTS $<TARGET_OBJECTS:kdb_${name}>)
  endif()
  add_library(kdb_${name} STATIC ${sources})
  foreach(part kdb_${name} kdb_${name}_seldom)
    if(R_AFTER AND TARGET ${part})
      add_dependencies(${part} ${R_AFTER})
    endif()
  endforeach()
  kdb_even_batches(kdb_${name} 26)
  if(KDB_SANITIZE MATCHES "fuzzer" AND name IN_LIST KDB_ROOMS_WITHOUT_FUZZING)
    target_compile_options(kdb_${name} PRIVATE -fsanitize-coverage-ignorelist=${CMAKE_SOURCE_DIR}/cmake/no-coverage.txt)
  endif()
  target_link_libraries(kdb_${name} PUBLIC ${R_DEPS} ${R_LINK} Threads::Threads)
  target_precompile_headers(kdb_${name} REUSE_FROM kdb_pch)
endfunction()

function(kdb_unit_test room)
  cmake_parse_arguments(T "" "" "LINK" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/unit/${room}/*.cc)
  if(NOT sources OR NOT TARGET kdb_${room})
    return()
  endif()
  add_executable(test_${room} ${sources})
  target_link_libraries(test_${room} PRIVATE kdb_${room} ${T_LINK} GTest::gtest GTest::gtest_main)
  # The checks are a third of what is compiled, and no test waits for them.
  target_compile_options(test_${room} PRIVATE -O0)
  if(KDB_SANITIZE MATCHES "fuzzer")
    target_compile_options(test_${room} PRIVATE -fno-sanitize=fuzzer-no-link)  # no fuzzer runs them
  endif()
  if(room STREQUAL "base")
    target_precompile_headers(test_base PRIVATE ${CMAKE_SOURCE_DIR}/src/base/pch.h <gtest/gtest.h>)
  else()
    target_precompile_headers(test_${room} REUSE_FROM test_base)
  endif()
  if(KDB_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Asio, the client of the server's tests, has fences; gcc warns that the sanitizer sees none.
    target_compile_options(test_${room} PRIVATE -Wno-tsan)
  endif()
  add_test(NAME unit_${room} COMMAND test_${room})
endfunction()
