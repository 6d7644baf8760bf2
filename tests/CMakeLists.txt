find_package(GTest REQUIRED)
foreach(room base http config types expr storage catalog sql shard cluster jobs topics cold auth query live system ddl engine server client cli)
  kdb_unit_test(${room})
endforeach()
# Its fixture is a whole HTTP server, so it also tests the two rooms above.
target_link_libraries(test_server PRIVATE kdb_assembly)
# The WebSocket client of Debian's Beast uses std::aligned_storage.
target_compile_options(test_server PRIVATE -Wno-deprecated-declarations)
# The rooms from binder to dml share a fixture, and the tests of live queries write their rows with it.
target_link_libraries(test_query PRIVATE kdb_dml)
if(TARGET test_live)
  target_link_libraries(test_live PRIVATE kdb_dml)
endif()
if(TARGET kdb_analytics)
  # The two engines share a fixture, and are compared with each other.
  target_link_libraries(test_query PRIVATE kdb_analytics)
  target_compile_definitions(test_query PRIVATE
    KDB_DUCKDB_LIBRARY="${CMAKE_SOURCE_DIR}/build/deps/duckdb/libduckdb.so")
  target_include_directories(test_query SYSTEM PRIVATE ${CMAKE_SOURCE_DIR}/build/deps/duckdb)
  add_library(failing_allocator MODULE sql/failing_allocator.cc ${CMAKE_SOURCE_DIR}/src/libduckdb/unwinding.cc)
  target_include_directories(failing_allocator PRIVATE ${CMAKE_SOURCE_DIR}/src)
  target_compile_options(failing_allocator PRIVATE -fPIC)
  set_target_properties(failing_allocator PROPERTIES EXCLUDE_FROM_ALL ON LINK_OPTIONS "")
endif()
if(KDB_SANITIZE MATCHES "fuzzer")
  add_subdirectory(fuzz)
endif()
