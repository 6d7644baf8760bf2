# The target pg_query_nodes: the functions with which libpg_query initialises the nodes of a parse tree.
#
# The library's own lie in one object file with the descriptors for serialising a tree. The server serialises none
# (src/sql/pg_parse.cc), but the loader would relocate the descriptors in every process. These functions use the same
# initialisers from the library's header, without descriptors. A call that needs descriptors does not link.
find_file(KDB_PG_QUERY_NODES pg_query/pg_query.pb-c.h REQUIRED)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${KDB_PG_QUERY_NODES})
file(READ ${KDB_PG_QUERY_NODES} header)
string(REGEX MATCHALL "pg_query__[a-z0-9_]+__init[ \n]+\\([A-Za-z0-9_]+" declarations "${header}")
set(source "#include <protobuf-c/protobuf-c.h>
#undef PROTOBUF_C_MESSAGE_INIT
#define PROTOBUF_C_MESSAGE_INIT(descriptor) {0}
#include <pg_query/pg_query.pb-c.h>
const ProtobufCMessageDescriptor pg_query__parse_result__descriptor = {0};
")
foreach(declaration ${declarations})
  string(REGEX MATCH "^([a-z0-9_]+)[ \n]+\\((.+)$" matched "${declaration}")
  string(TOUPPER ${CMAKE_MATCH_1} initialiser)
  string(APPEND source "void ${CMAKE_MATCH_1}(${CMAKE_MATCH_2}* node) { *node = (${CMAKE_MATCH_2})${initialiser}; }\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/pg_query_nodes.c CONTENT "${source}")
add_library(pg_query_nodes OBJECT ${CMAKE_BINARY_DIR}/generated/pg_query_nodes.c)
set_target_properties(pg_query_nodes PROPERTIES UNITY_BUILD OFF)
target_compile_options(pg_query_nodes PRIVATE -w -fno-sanitize=all)
