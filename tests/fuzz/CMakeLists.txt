# One libFuzzer program per tests/fuzz/*_fuzz.cc.
file(GLOB fuzz_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
foreach(source ${fuzz_sources})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE kdb_routes kdb_live kdb_postgres kdb_mcp kdb_console)
  target_precompile_headers(${name} REUSE_FROM kdb_pch)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
endforeach()
