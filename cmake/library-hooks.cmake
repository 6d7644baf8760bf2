# Where the program replaces private functions of its libraries. Check each hook when its library is upgraded;
# docs/dependencies.md has the versions.

# ---- RocksDB
# rocksdb::TableCache::Get goes through src/librocksdb/file_search.cc, which calls rocksdb::GetContext::SaveValue.
string(CONCAT table_cache_get _ZN7rocksdb10TableCache3GetERKNS_11ReadOptionsERKNS_21InternalKeyComparatorE
       RKNS_12FileMetaDataERKNS_5SliceEPNS_10GetContextERKSt10shared_ptrIKNS_14SliceTransformEEPNS_13HistogramImplEbim)
set(save_value _ZN7rocksdb10GetContext9SaveValueERKNS_17ParsedInternalKeyERKNS_5SliceEPbPNS_9CleanableE)
target_compile_definitions(kdb_librocksdb PRIVATE KDB_TABLE_CACHE_GET="${table_cache_get}" KDB_SAVE_VALUE="${save_value}")
target_link_options(kdb_librocksdb INTERFACE -Wl,--wrap=${table_cache_get})
# rocksdb::crc32c::Extend goes through src/librocksdb/crc32c.cc.
set(crc32c _ZN7rocksdb6crc32c6ExtendEjPKcm)
target_compile_definitions(kdb_librocksdb PRIVATE KDB_CRC32C="${crc32c}")
target_link_options(kdb_librocksdb INTERFACE -Wl,--wrap=${crc32c})
# Two functions that see failed reads go through src/librocksdb/read_failures.cc.
set(read_block _ZN7rocksdb12BlockFetcher17ReadBlockContentsEv)
set(failed_iterator _ZN7rocksdb24NewErrorInternalIteratorINS_5SliceEEEPNS_20InternalIteratorBaseIT_EERKNS_6StatusEPNS_5ArenaE)
target_compile_definitions(kdb_librocksdb PRIVATE KDB_READ_BLOCK="${read_block}" KDB_FAILED_ITERATOR="${failed_iterator}")
target_link_options(kdb_librocksdb INTERFACE -Wl,--wrap=${read_block} -Wl,--wrap=${failed_iterator})
# RocksDB's one timer that has no switch (src/librocksdb/periodic_work.cc).
target_link_options(kalamdb-server PRIVATE
  -Wl,--wrap=_ZN7rocksdb6DBImpl26StartPeriodicTaskSchedulerEv)

# ---- libpg_query
# Three functions of the library go through src/sql/parser_allowance.cc.
target_link_options(kdb_sql INTERFACE -Wl,--wrap=palloc -Wl,--wrap=pstrdup -Wl,--wrap=pg_query_nodes_to_protobuf)

# ---- DuckDB
if(KDB_ANALYTICS)
  # The library takes these from the program: see src/libduckdb/duckdb_memory.cc and replaced_functions.h.
  foreach(symbols duckdb_je_malloc_conf_2_conf_harder _ZN6duckdb* _ZNK6duckdb*)
    target_link_options(kdb_libduckdb INTERFACE -Wl,--export-dynamic-symbol=${symbols})
  endforeach()
endif()
