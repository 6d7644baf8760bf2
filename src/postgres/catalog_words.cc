#include "postgres/catalog_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "postgres/words.h"

namespace kalamdb::postgres {

namespace {

struct Definition {
  std::string_view names;  // separated by blanks
  std::string_view sql;
};

std::string_view Defined(std::span<const Definition> all, std::string_view name) {
  for (const Definition& definition : all) {
    if (IsAmong(name, definition.names)) return definition.sql;
  }
  return {};
}

// The value of the pair whose key is `key`. The names of the pairs hide no column that `key` may
// name.
std::string LookUp(std::string_view pairs, std::string_view key = "$1") {
  return fmt::format(
      "(SELECT MIN(kdb_value) FROM (SELECT {}) kdb_pairs(kdb_key, kdb_value) WHERE kdb_key = {})",
      pairs, key);
}

// Of the first argument.
constexpr Definition kLookUps[] = {
    {"pg_get_userbyid", "oid, rolname FROM pg_roles"},
    {"pg_get_constraintdef", "oid, condef FROM pg_constraint"},
    {"pg_get_indexdef", "indexrelid, indexdef FROM pg_index"},
    {"pg_get_viewdef", "oid, viewdef FROM pg_class"},
    {"obj_description", "objoid, description FROM pg_description WHERE objsubid = 0"}};

constexpr Definition kExpressions[] = {
    {"pg_table_is_visible",
     "$1 IN (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE "
     "n.nspname = current_schema())"},
    {"pg_type_is_visible",
     "$1 IN (SELECT t.oid FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace WHERE "
     "n.nspname IN ('pg_catalog', current_schema()))"},
    {"current_schemas",
     "CASE WHEN $1 THEN ARRAY['pg_catalog', current_schema()] ELSE ARRAY[current_schema()] END"},
    {"version",
     "'PostgreSQL ' || current_setting('server_version') || ' (KalamDB) on Linux, 64-bit'"},
    {"pg_get_expr", "$1"},
    {kFunctionNumberCall, "CASE $1 WHEN 'array_recv' THEN 2400 ELSE 1 END"},
    {"pg_stat_get_numscans", "NULL::bigint"},
    {"pg_encoding_to_char pg_client_encoding getdatabaseencoding", "'UTF8'"},
    {"pg_size_pretty",
     "CASE WHEN abs($1::float8) < 10240 THEN $1::text || ' bytes' "
     "WHEN abs($1::float8) < 10485248 "
     "THEN trunc($1 / 1024e0 + sign($1) / 2)::bigint::text || ' kB' "
     "WHEN abs($1::float8) < 10736893952 "
     "THEN trunc($1 / 1048576e0 + sign($1) / 2)::bigint::text || ' MB' "
     "WHEN abs($1::float8) < 10994579406848 "
     "THEN trunc($1 / 1073741824e0 + sign($1) / 2)::bigint::text || ' GB' "
     "ELSE trunc($1 / 1099511627776e0 + sign($1) / 2)::bigint::text || ' TB' END"},
    {"array_upper", "array_length($1, $2)"},
    {"array_lower", "CASE WHEN array_length($1, $2) > 0 THEN 1 END"},
    {"pg_my_temp_schema", "0"},
    {"pg_is_in_recovery pg_is_other_temp_schema pg_relation_is_publishable pg_function_is_visible "
     "pg_collation_is_visible pg_statistics_obj_is_visible",
     "false"},
    {"pg_has_role", "NULL::bool"},  // the catalog knows no rights
    // Sizes are not known here; SHOW STATS tells them.
    {"pg_relation_size pg_total_relation_size pg_table_size pg_indexes_size pg_database_size "
     "pg_partition_ancestors",
     "NULL::bigint"},
    // About things that this server does not have.
    {"shobj_description pg_get_triggerdef pg_get_ruledef pg_get_partkeydef pg_get_functiondef "
     "pg_get_function_result pg_get_function_arguments pg_get_function_identity_arguments "
     "pg_get_function_sqlbody pg_get_statisticsobjdef_columns pg_tablespace_location "
     "pg_advisory_unlock_all",
     "NULL::text"}};

// The columns of each constraint, in rows.
constexpr std::string_view kKeyUsage =
    "SELECT 'kalam' AS constraint_catalog, n.nspname AS constraint_schema, k.conname AS "
    "constraint_name, 'kalam' AS table_catalog, tn.nspname AS table_schema, c.relname AS "
    "table_name, a.attname AS column_name, array_position({1}, a.attnum) AS ordinal_position, CASE "
    "WHEN k.contype = 'f' THEN array_position({1}, a.attnum) END AS position_in_unique_constraint "
    "FROM pg_constraint k JOIN pg_namespace n ON n.oid = k.connamespace JOIN pg_class c ON c.oid = "
    "{0} JOIN pg_namespace tn ON tn.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid "
    "WHERE a.attnum = ANY ({1})";

constexpr Definition kStandardViews[] = {
    {"columns",
     "SELECT 'kalam' AS table_catalog, n.nspname AS table_schema, c.relname AS table_name, "
     "a.attname AS column_name, a.attnum AS ordinal_position, d.adbin AS column_default, CASE WHEN "
     "a.attnotnull THEN 'NO' ELSE 'YES' END AS is_nullable, t.typformat AS data_type, CASE WHEN "
     "t.typname = 'varchar' AND a.atttypmod > 0 THEN a.atttypmod - 4 END AS "
     "character_maximum_length, CASE t.typname WHEN 'numeric' THEN (a.atttypmod - 4) / 65536 WHEN "
     "'int2' THEN 16 WHEN 'int4' THEN 32 WHEN 'int8' THEN 64 WHEN 'float4' THEN 24 WHEN 'float8' "
     "THEN 53 END AS numeric_precision, CASE WHEN t.typname = 'numeric' THEN (a.atttypmod - 4) % "
     "65536 WHEN t.typname LIKE 'int_' THEN 0 END AS numeric_scale, CASE WHEN t.typname LIKE "
     "'time%' THEN 6 WHEN t.typname = 'date' THEN 0 END AS datetime_precision, NULL::text AS "
     "collation_name, NULL::text AS domain_name, 'kalam' AS udt_catalog, 'pg_catalog' AS "
     "udt_schema, t.typname AS udt_name, CASE WHEN a.attidentity = '' THEN 'NO' ELSE 'YES' END AS "
     "is_identity, 'NEVER' AS is_generated, NULL::text AS generation_expression, CASE WHEN "
     "t.typname = 'numeric' THEN 10 WHEN t.typcategory = 'N' THEN 2 END AS "
     "numeric_precision_radix, "
     "CASE a.attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' END AS "
     "identity_generation, s.seqstart::text AS identity_start, s.seqincrement::text AS "
     "identity_increment, s.seqmax::text AS identity_maximum, s.seqmin::text AS identity_minimum, "
     "CASE WHEN s.seqcycle THEN 'YES' ELSE 'NO' END AS identity_cycle FROM pg_attribute "
     "a JOIN pg_class c ON c.oid = a.attrelid JOIN pg_namespace n ON n.oid = c.relnamespace JOIN "
     "pg_type t ON t.oid = a.atttypid LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum "
     "= a.attnum LEFT JOIN (SELECT refobjid, refobjsubid, q.* FROM pg_depend JOIN pg_sequence q ON "
     "q.seqrelid = objid WHERE deptype = 'i') s ON s.refobjid = a.attrelid AND s.refobjsubid = "
     "a.attnum WHERE c.relkind IN ('r', 'v')"},
    // As in PostgreSQL, without those of identity columns.
    {"sequences",
     "SELECT 'kalam' AS sequence_catalog, n.nspname AS sequence_schema, c.relname AS "
     "sequence_name, format_type(s.seqtypid, NULL) AS data_type, s.seqstart::text AS start_value, "
     "s.seqmin::text AS minimum_value, s.seqmax::text AS maximum_value, s.seqincrement::text AS "
     "increment, CASE WHEN s.seqcycle THEN 'YES' ELSE 'NO' END AS cycle_option FROM pg_sequence s "
     "JOIN pg_class c ON c.oid = s.seqrelid JOIN pg_namespace n ON n.oid = c.relnamespace WHERE "
     "c.oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'i')"},
    {"table_constraints",
     "SELECT 'kalam' AS constraint_catalog, n.nspname AS constraint_schema, k.conname AS "
     "constraint_name, 'kalam' AS table_catalog, n.nspname AS table_schema, c.relname AS "
     "table_name, CASE k.contype WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' WHEN 'f' THEN "
     "'FOREIGN KEY' ELSE 'CHECK' END AS constraint_type, 'NO' AS is_deferrable, 'NO' AS "
     "initially_deferred FROM pg_constraint k JOIN pg_class c ON c.oid = k.conrelid JOIN "
     "pg_namespace n ON n.oid = c.relnamespace"}};

constexpr Definition kCatalogViews[] = {
    {"pg_policies",
     "SELECT n.nspname AS schemaname, c.relname AS tablename, polname AS policyname, 'PERMISSIVE' "
     "AS permissive, ARRAY[COALESCE(r.rolname, 'public')] AS roles, CASE polcmd WHEN 'r' THEN "
     "'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' ELSE 'ALL' END "
     "AS cmd, polqual AS qual, polwithcheck AS with_check FROM pg_policy JOIN pg_class c ON c.oid "
     "= polrelid JOIN pg_namespace n ON n.oid = c.relnamespace LEFT JOIN pg_roles r ON r.oid = "
     "polroles[1] AND r.oid <> 0"},
    // It has no statistics here. Sequelize finds the comments of a table by it.
    {"pg_statio_all_tables",
     "SELECT c.oid AS relid, n.nspname AS schemaname, c.relname FROM pg_class c JOIN pg_namespace "
     "n ON n.oid = c.relnamespace WHERE c.relkind = 'r'"}};

// What this server has none of, with the columns that clients name: # marks numbers, ? booleans.
// CatalogView gives pg_proc one row, and the three columns that it fills.
constexpr Definition kEmptyTables[] = {
    {"pg_inherits", "inhrelid# inhparent# inhseqno# inhdetachpending?"},
    {"pg_proc",
     "proowner# prolang# prokind prorettype# proargtypes proretset? "
     "provolatile proparallel prosecdef? prosrc probin proargnames proacl pronargs# proisstrict? "
     "provariadic# proallargtypes proargmodes proleakproof? prosqlbody proargdefaults"},
    {"pg_trigger",
     "oid# tgrelid# tgname tgfoid# tgtype# tgenabled tgisinternal? tgconstraint# tgparentid# "
     "tgdeferrable? tginitdeferred?"},
    {"pg_range", "rngtypid# rngsubtype# rngmultitypid# rngcollation# rngsubopc#"},
    {"pg_collation",
     "oid# collname collnamespace# collowner# collprovider collcollate collctype collencoding# "
     "collisdeterministic? colliculocale"},
    {"pg_extension", "oid# extname extowner# extnamespace# extrelocatable? extversion"},
    {"pg_available_extensions", "name default_version comment"},
    {"pg_default_acl", "oid# defaclrole# defaclnamespace# defaclobjtype defaclacl"},
    {"pg_db_role_setting", "setdatabase# setrole# setconfig"},
    {"pg_subscription", "oid# subdbid# subname subowner# subenabled? subpublications"},
    {"pg_largeobject_metadata", "oid# lomowner# lomacl"},
    {"pg_cast", "oid# castsource# casttarget# castfunc# castcontext castmethod"},
    {"pg_partitioned_table", "partrelid# partstrat partnatts# partdefid# partattrs"},
    {"pg_foreign_table", "ftrelid# ftserver# ftoptions"},
    {"pg_foreign_server", "oid# srvname srvowner# srvfdw# srvoptions"},
    {"pg_rewrite", "oid# rulename ev_class# ev_type ev_enabled is_instead?"},
    {"pg_statistic_ext",
     "oid# stxrelid# stxname stxnamespace# stxkind stxstattarget# stxkeys stxowner#"},
    {"pg_publication",
     "oid# pubname pubowner# puballtables? pubinsert? pubupdate? pubdelete? pubtruncate? "
     "pubviaroot?"},
    {"pg_publication_rel", "oid# prpubid# prrelid# prqual prattrs"},
    {"pg_publication_namespace", "oid# pnpubid# pnnspid#"},
    {"pg_auth_members", "roleid# member# grantor# admin_option?"},
    {"pg_tablespace", "oid# spcname spcowner# spcacl spcoptions"},
    {"pg_language", "oid# lanname lanowner#"},
    {"pg_matviews",
     "schemaname matviewname matviewowner tablespace hasindexes? ispopulated? definition"},
    {"pg_opclass", "oid# opcname opcmethod# opcnamespace# opcdefault?"},
    {"pg_shdescription", "objoid# classoid# description"},
    {"pg_event_trigger", "oid# evtname evtevent evtowner# evtenabled evtfoid# evttags"},
    {"pg_partition_ancestors", "relid# depth#"},
    {"pg_options_to_table", "option_name option_value"},
    {"pg_get_keywords", "word catcode catdesc"}};

std::string NullColumns(std::string_view columns) {
  std::string list;
  for (std::string_view column : WordsOf(columns)) {
    const std::string_view type = column.ends_with('#')   ? "bigint"
                                  : column.ends_with('?') ? "bool"
                                                          : "text";
    if (type != "text") column.remove_suffix(1);
    list += fmt::format("{}NULL::{} AS {}", list.empty() ? "" : ", ", type, column);
  }
  return list;
}

// Number, namespace, name and the name for people of the things of a kind.
constexpr Definition kReferenceTypes[] = {
    {"regclass",
     "SELECT c.oid, n.nspname, c.relname, CASE WHEN n.nspname = current_schema() THEN c.relname "
     "ELSE n.nspname || '.' || c.relname END FROM pg_class c JOIN pg_namespace n ON n.oid = "
     "c.relnamespace UNION ALL VALUES (1259, 'pg_catalog', 'pg_class', 'pg_class'), (1247, "
     "'pg_catalog', 'pg_type', 'pg_type'), (2615, 'pg_catalog', 'pg_namespace', 'pg_namespace')"},
    {"regtype",
     "SELECT t.oid, n.nspname, t.typname, t.typformat FROM pg_type t JOIN pg_namespace n ON n.oid "
     "= t.typnamespace"},
    {"regnamespace", "SELECT oid, 'pg_catalog', nspname, nspname AS shown FROM pg_namespace"},
    {"regrole", "SELECT oid, 'pg_catalog', rolname, rolname AS shown FROM pg_roles"}};

constexpr Definition kArrayColumns[] = {{"conkey confkey prattrs", "CAST($1 AS int[])"},
                                        {"polroles proallargtypes", "CAST($1 AS bigint[])"},
                                        {"reloptions attoptions attfdwoptions stxkind relacl "
                                         "attacl nspacl datacl typacl proacl spcacl rolconfig "
                                         "proargnames proargmodes defaclacl setconfig evttags",
                                         "CAST($1 AS text[])"}};

}  // namespace

std::string CatalogFunction(std::string_view name, size_t arguments) {
  constexpr std::string_view kOfColumn = "$1::bigint * 4096 + $2";
  if (name == "col_description")
    return LookUp("objoid * 4096 + objsubid, description FROM pg_description", kOfColumn);
  if (name == "pg_get_indexdef" && arguments > 1) {
    return LookUp(
        "indexrelid * 4096, indexdef FROM pg_index UNION ALL SELECT attrelid * 4096 + attnum, "
        "attname FROM pg_attribute",
        kOfColumn);
  }
  if (name == "format_type") {
    return LookUp("oid, typformat FROM pg_type") +
           " || CASE WHEN COALESCE($2::int, -1) < 0 THEN '' WHEN $1 = 1700 THEN '(' || ($2::int - "
           "4) / 65536 || ',' || ($2::int - 4) % 65536 || ')' ELSE '(' || $2::int - 4 || ')' END";
  }
  // The catalog lists only what the caller may read. It knows nothing of other rights.
  if (name.starts_with("has_") && name.ends_with("_privilege") && arguments == 2) {
    return "CASE WHEN $2 ~* 'select|usage|connect' THEN true END";
  }
  if (name.starts_with("to_reg")) return ReferenceCast(name.substr(3), name != "to_regtype");
  if (const std::string_view pairs = Defined(kLookUps, name); !pairs.empty()) return LookUp(pairs);
  return std::string(Defined(kExpressions, name));
}

std::string ReferenceCast(std::string_view type, bool as_name) {
  // The tables of the catalog hold the names of functions.
  if (IsAmong(type, "regproc regprocedure")) return "replace($1::text, 'pg_catalog.', '')";
  const std::string_view things = Defined(kReferenceTypes, type);
  if (things.empty()) return {};
  return LookUp(
      fmt::format(
          "spelling, {} FROM ({}) things(id, ns, name, shown), unnest(ARRAY[id::text, shown, ns || "
          "'.' || name, CASE WHEN ns IN ('pg_catalog', current_schema()) THEN name END]) spelling",
          as_name ? "shown" : "id", things),
      "lower(replace($1::text, '\"', ''))");
}

std::string CatalogView(std::string_view ns, std::string_view name) {
  if (ns == "information_schema") {
    if (name == "key_column_usage") {
      return fmt::format(kKeyUsage, "k.conrelid", "k.conkey") + " AND k.contype <> 'c'";
    }
    if (name == "constraint_column_usage") {
      return fmt::format(kKeyUsage, "COALESCE(NULLIF(k.confrelid, 0), k.conrelid)",
                         "COALESCE(k.confkey, k.conkey)");
    }
    return std::string(Defined(kStandardViews, name));
  }
  const std::string_view columns = Defined(kEmptyTables, name);
  if (columns.empty()) return std::string(Defined(kCatalogViews, name));
  // Npgsql recognises the types of arrays by their function.
  return name == "pg_proc"
             ? "SELECT 2400::bigint AS oid, 'array_recv' AS proname, 11::bigint AS pronamespace, " +
                   NullColumns(columns)
             : "SELECT " + NullColumns(columns) + " WHERE false";
}

bool IsCatalogVector(std::string_view column) {
  // The last is what JDBC calls one of them in a derived table.
  return IsAmong(column, "indkey indoption indclass indcollation proargtypes stxkeys i_indoption");
}

bool IsCatalogFunctionColumn(std::string_view column) {
  return IsAmong(column, "typinput typoutput typreceive typsend");
}

std::string_view CatalogArray(std::string_view column) {
  return IsCatalogVector(column) ? "CAST('[' || replace($1, ' ', ',') || ']' AS int[])"
                                 : Defined(kArrayColumns, column);
}

}  // namespace kalamdb::postgres
