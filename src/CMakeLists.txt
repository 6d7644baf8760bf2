# The rooms, lowest first. Each may call the rooms that it names, and those that these list under DEPS.
file(WRITE ${CMAKE_BINARY_DIR}/rooms.txt "")  # kdb_room fills it for tests/rooms.py
find_package(OpenSSL REQUIRED)
find_path(KDB_BOOST_INCLUDE boost/beast.hpp REQUIRED)

# What the programs tell of themselves; a source tree without a repository builds all the same.
set(git_commit unknown)
set(git_branch unknown)
find_program(KDB_GIT git)
if(KDB_GIT)
  execute_process(COMMAND ${KDB_GIT} -C ${CMAKE_SOURCE_DIR} rev-parse --short HEAD
                  OUTPUT_VARIABLE out OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE rc)
  if(rc EQUAL 0)
    set(git_commit ${out})
    # Git appends to this file whenever HEAD moves, so the next build tells the new commit.
    execute_process(COMMAND ${KDB_GIT} -C ${CMAKE_SOURCE_DIR} rev-parse --path-format=absolute --git-path logs/HEAD
                    OUTPUT_VARIABLE head_log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    if(EXISTS "${head_log}")
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${head_log}")
    endif()
  endif()
  execute_process(COMMAND ${KDB_GIT} -C ${CMAKE_SOURCE_DIR} rev-parse --abbrev-ref HEAD
                  OUTPUT_VARIABLE out OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE rc)
  if(rc EQUAL 0)
    set(git_branch ${out})
  endif()
endif()

# What the server has for browsers. As a target of its own it is built while the rooms wait for their precompiled header.
set(web ${CMAKE_BINARY_DIR}/web)
file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/ui/src/* ${CMAKE_SOURCE_DIR}/sdk/javascript/*)
file(GLOB web_settings CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/ui/*.*)
add_custom_command(OUTPUT ${web}/assets.S ${web}/assets.inc COMMAND ${CMAKE_SOURCE_DIR}/scripts/build-web.sh ${web}
                   DEPENDS ${web_sources} ${web_settings} ${CMAKE_SOURCE_DIR}/scripts/build-web.sh
                   COMMENT "Building the page" VERBATIM)
add_custom_target(page DEPENDS ${web}/assets.S ${web}/assets.inc)

# No fuzz target tests a parser of these rooms. Without the fuzzer's counters they compile faster, and their unit tests run faster.
set(KDB_ROOMS_WITHOUT_FUZZING config workers vectors jobs backup binder scan query dml libduckdb duckdb_sql analytics system ddl admin engine assembly cli)

# Headers that most rooms read, directly or not. They are precompiled; tests/rooms.py still decides who may include them.
set(KDB_COMMON_HEADERS base/json_text.h base/logging.h base/work_meter.h config/config.h types/row_codec.h
    storage/read_view.h catalog/catalog.h catalog/stored_row.h sql/statement.h shard/commit_record.h shard/executor.h
    auth/authenticator.h binder/binder.h query/select.h)
kdb_precompiled_header(kdb_pch)
if(KDB_HAS_SELDOM)
  kdb_precompiled_header(kdb_pch_seldom -Og)
endif()

kdb_room(base LINK libz.a libcrypto.a)
kdb_room(http DEPS base LINK libz.a libcrypto.a)
# They ask OpenSSL for an older interface than their neighbours.
set_source_files_properties(http/sha1.cc base/sha256.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
kdb_room(config DEPS base LINK libssl.a libcrypto.a SELDOM ".*")
kdb_room(workers DEPS config)
kdb_room(types DEPS base LINK libboost_json.a)
# libstemmer's header only: the library is opened at run time.
kdb_room(expr DEPS types LINK libpcre2-8.a libabsl_time.a libabsl_time_zone.a libabsl_strings.a libabsl_int128.a
         libabsl_raw_logging_internal.a libabsl_throw_delegate.a libabsl_strings_internal.a
         SELDOM number_format time_zone)
target_include_directories(kdb_expr SYSTEM PRIVATE ${CMAKE_SOURCE_DIR}/build/deps/stop-words)
if(KDB_SANITIZE)
  # Its tests calculate the most, by far. The precompiled header of the other rooms is not optimised.
  target_compile_options(kdb_expr PRIVATE -O1 "SHELL:-include ${CMAKE_SOURCE_DIR}/src/base/pch.h")
  set_target_properties(kdb_expr PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
kdb_room(librocksdb DEPS base LINK librocksdb.a libsnappy.a liblz4.a libzstd.a libbz2.a libz.a dl)
if(KDB_SANITIZE)
  # Every step of a memtable calls it.
  set_source_files_properties(librocksdb/memtable_order.cc PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
endif()
kdb_room(storage DEPS types PRIVATE librocksdb)
if(KDB_SANITIZE MATCHES "fuzzer")
  foreach(room librocksdb storage)
    target_compile_options(kdb_${room} PRIVATE -fsanitize-coverage-allowlist=${CMAKE_SOURCE_DIR}/cmake/storage-coverage.txt)
  endforeach()
endif()
kdb_room(vectors DEPS storage)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # At -O2 gcc otherwise vectorises only loops whose length it knows.
  target_compile_options(kdb_vectors PRIVATE -fvect-cost-model=dynamic)
endif()
kdb_room(catalog DEPS expr storage)
include(${CMAKE_SOURCE_DIR}/cmake/pg-query-nodes.cmake)
kdb_room(sql DEPS expr LINK libpg_query.a
         SELDOM ".*_statements" "alter_.*" clone column_spec create_table file_placeholders named_type redact repeated_argument
         storage_ddl subscribe table_options)
target_sources(kdb_sql PRIVATE $<TARGET_OBJECTS:pg_query_nodes>)
# The linker must take them before it reaches the library.
target_link_options(kdb_sql INTERFACE -Wl,--undefined=pg_query__node__init)
kdb_room(shard DEPS catalog)
kdb_room(jobs DEPS shard catalog SELDOM ".*")
kdb_room(topics DEPS jobs shard catalog)
kdb_room(cold DEPS jobs shard catalog http LINK libexpat.a libz.a
         SELDOM bucket_settings "file_.*" flush_job "manifest.*" ".*_store" object_answer restored_files segment_paths part_remover "storage.*" "upload.*")
kdb_room(backup DEPS cold LINK libminizip.a libz.a SELDOM ".*")
kdb_room(auth DEPS catalog shard config http LINK libssl.a libcrypto.a libcrypt.a
         SELDOM audit enrollment external_link issuers key_set "login_.*" "password.*" scram)
kdb_room(binder DEPS sql shard catalog
         SELDOM assigned_literals expr_text own_rows parameter_rules parameter_types stored_view)
kdb_room(scan DEPS binder cold vectors)
kdb_room(query DEPS scan SELDOM explanation grouping_plan row_explain view)
kdb_room(dml DEPS query)
kdb_room(system DEPS query auth topics jobs config
         SELDOM ".*_tables?" "pg_.*" information_schema ".*stats" memory_report node_query process_metrics retention)
kdb_room(ddl DEPS dml auth jobs workers SELDOM ".*")
kdb_room(admin DEPS ddl system topics backup SELDOM ".*")
kdb_room(engine DEPS dml system backup workers PRIVATE admin SELDOM describe explain file_service statement_actions)
kdb_room(net DEPS config LINK libssl.a libcrypto.a)
if(KDB_ANALYTICS)
  kdb_room(libduckdb DEPS base)
  kdb_room(duckdb_sql DEPS query SELDOM ".*")
  kdb_room(analytics DEPS query PRIVATE duckdb_sql libduckdb
           SELDOM "duckdb_(database|engine|runner)" cold_scan explain interval_arithmetic nested_walks pages "run_(attempts|watch)" semi_joins short_scans)
  # The C API's header only: the library is opened at run time, never linked.
  foreach(room libduckdb analytics)
    target_include_directories(kdb_${room} SYSTEM PRIVATE ${CMAKE_SOURCE_DIR}/build/deps/duckdb)
  endforeach()
  list(APPEND optional_rooms analytics)
endif()
kdb_room(live_api DEPS auth sql)
if(KDB_LIVE)
  kdb_room(live_protocol DEPS live_api topics)
  kdb_room(live_answers DEPS live_protocol query config SELDOM "answer_(book|keys|query|runner)")
  kdb_room(live DEPS live_api live_answers)
  list(APPEND optional_rooms live)
endif()
kdb_room(client DEPS types http LINK libssl.a libcrypto.a libz.a SELDOM ".*")
# The consensus library (scripts/fetch-raft.sh): a state machine without threads, sockets or files.
set(raft ${CMAKE_SOURCE_DIR}/build/deps/raft)
set(raft_parts byte.c client.c compress.c configuration.c convert.c election.c entry.c err.c heap.c
    membership.c message.c progress.c random.c raft.c recv.c recv_append_entries.c
    recv_append_entries_result.c recv_request_vote.c recv_request_vote_result.c
    recv_install_snapshot.c recv_timeout_now.c restore.c replication.c state.c syscall.c timeout.c
    tracing.c trail.c)
list(TRANSFORM raft_parts PREPEND ${raft}/src/ OUTPUT_VARIABLE raft_sources)
add_library(raft STATIC ${raft_sources})
set_target_properties(raft PROPERTIES UNITY_BUILD OFF)
target_include_directories(raft SYSTEM PUBLIC ${raft}/include)
# An invariant that does not hold ends the node: the others have the data.
target_compile_options(raft PRIVATE -w -Wno-error -UNDEBUG)
kdb_room(cluster DEPS cold shard client LINK raft SELDOM copy_repair file_entry formation kept_copies members placement question "reclaim.*" store_copy)
target_include_directories(kdb_cluster SYSTEM PRIVATE ${raft}/..)  # for one private header
kdb_room(postgres DEPS engine sql
         SELDOM array_constants catalog_words column_labels errors group_keys rewriter "session_(commands|copy|statements)"
         set_functions settings translation)
kdb_room(server DEPS engine auth net config cluster live_api SELDOM file_budget foreign_page telemetry)
kdb_room(postgres_server DEPS server postgres SELDOM leader_link login)
kdb_room(routes DEPS server AFTER page
         SELDOM assets auth auth_answers download_conditions export files live media_types metrics oidc routers setup signup spooled_form sql_form web)
target_sources(kdb_routes PRIVATE ${web}/assets.S ${web}/assets.inc)
set_source_files_properties(${web}/assets.S PROPERTIES COMPILE_OPTIONS -Wno-unused-command-line-argument)
target_include_directories(kdb_routes PRIVATE ${web})
kdb_room(assembly DEPS routes postgres_server admin ${optional_rooms} EXCLUDE main.cc operator_new.cc SELDOM ".*")
# The version, the commit and the features of this build (assembly/features.h).
configure_file(assembly/features.h.in ${CMAKE_BINARY_DIR}/generated/assembly/features.h)
target_include_directories(kdb_assembly PUBLIC ${CMAKE_BINARY_DIR}/generated)
# For programs of others (docs/client.md).
add_library(kalamdb::client ALIAS kdb_client)
install(TARGETS kdb_client kdb_types kdb_http kdb_base ARCHIVE DESTINATION lib COMPONENT client
        EXCLUDE_FROM_ALL)
install(DIRECTORY client http base DESTINATION include/kalamdb COMPONENT client EXCLUDE_FROM_ALL
        FILES_MATCHING PATTERN "*.h" PATTERN "pch.h" EXCLUDE)
configure_file(client/kalamdb-client.pc.in ${CMAKE_BINARY_DIR}/generated/kalamdb-client.pc @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/generated/kalamdb-client.pc DESTINATION lib/pkgconfig
        COMPONENT client EXCLUDE_FROM_ALL)

# The linker keeps the first copy of a template that it meets, so the optimised ones come first.
get_property(optimised GLOBAL PROPERTY KDB_OPTIMISED_OBJECTS)
add_library(kdb_main OBJECT assembly/main.cc)
target_link_libraries(kdb_main PRIVATE kdb_assembly)
kdb_runs_seldom(kdb_main)
add_executable(kalamdb-server ${optimised} $<TARGET_OBJECTS:kdb_main>)
target_link_libraries(kalamdb-server PRIVATE kdb_assembly)
if(NOT KDB_SANITIZE)
  target_sources(kalamdb-server PRIVATE assembly/operator_new.cc)
  target_link_options(kalamdb-server PRIVATE -Wl,--wrap=malloc_usable_size)
endif()
set_target_properties(kalamdb-server PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
kdb_room(mcp DEPS client SELDOM ".*")
kdb_room(console DEPS client SELDOM ".*")
kdb_room(cli DEPS mcp console config LINK libreadline.a libtinfo.a EXCLUDE main.cc SELDOM ".*")
string(TIMESTAMP build_time "%Y-%m-%d %H:%M:%S UTC" UTC)
set_source_files_properties(cli/version.cc PROPERTIES COMPILE_DEFINITIONS
  "KDB_VERSION=\"${PROJECT_VERSION}\";KDB_GIT_COMMIT=\"${git_commit}\";KDB_GIT_BRANCH=\"${git_branch}\";KDB_BUILD_TIME=\"${build_time}\"")
add_executable(kalam cli/main.cc)
target_link_libraries(kalam PRIVATE kdb_cli)
set_target_properties(kalam PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
file(GLOB demo_sources CONFIGURE_DEPENDS demo/*.cc)
add_executable(kalam-demo ${demo_sources})
target_link_libraries(kalam-demo PRIVATE kdb_console)
set_target_properties(kalam-demo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

include(${CMAKE_SOURCE_DIR}/cmake/library-hooks.cmake)

# The server without its optional rooms, from the other rooms of this build: only `assembly` is compiled again.
# ./test links and runs it. Only the long form builds the `minimal` preset, which compiles every room again.
if(KDB_TESTS AND NOT KDB_SANITIZE)
  set(core ${CMAKE_BINARY_DIR}/core)
  block()
    set(KDB_ANALYTICS OFF)
    set(KDB_LIVE OFF)
    configure_file(assembly/features.h.in ${core}/assembly/features.h)
  endblock()
  file(GLOB assembly_sources CONFIGURE_DEPENDS assembly/*.cc)
  add_executable(core-server EXCLUDE_FROM_ALL ${assembly_sources})
  kdb_even_batches(core-server 36)
  kdb_runs_seldom(core-server)
  target_include_directories(core-server PRIVATE ${core})
  target_link_libraries(core-server PRIVATE kdb_routes kdb_postgres_server)
  get_target_property(link_options kalamdb-server LINK_OPTIONS)
  set_target_properties(core-server PROPERTIES OUTPUT_NAME kalamdb-server RUNTIME_OUTPUT_DIRECTORY ${core} LINK_OPTIONS "${link_options}")
endif()
