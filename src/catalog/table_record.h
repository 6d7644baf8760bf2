// The stored form of a table: everything but its id, which is the key.
//
//   byte      format version: 12; earlier ones lack what is marked with a later one. A table is
//             written in the oldest version from 6 on that holds it, which earlier servers read
//   byte      kind (TableKind)
//   text      namespace, name                   text: varint length, bytes
//   varint    created, milliseconds
//   varint    unused
//   options   text storage id; byte use_user_storage; varint flush rows, flush seconds;
//             text compression; byte access level; varint ttl seconds; text eviction strategy;
//             varint max stream bytes; 2: varint hours that deleted rows leave a mark, plus one,
//             or 0
//   varint    number of schema versions, then for each, oldest first:
//             varint milliseconds after the table's creation
//             text   the schema's columns (below)
//   varint    2: the id that the table had before it was emptied, and when that was,
//             milliseconds; or 0
//   text      3: the account that made the table
//   varint    4: the highest number of an index, then the number of indexes, and for each: varint
//             number; text name; byte flags: 1 unique, 2 being built, 4 the primary key, 8 with
//             expressions, 16 (9:) with a method, and then byte IndexMethod, byte VectorMetric,
//             32 (10:) postings in blocks, 64 (11:) entries in the family kPostings, 128 (12:)
//             numbered rows;
//             varint number of columns, varint column ids, 0 for an expression; 6:
//             varint 1 if it is standalone, else 0; if flagged the text of each expression and
//             that of the condition
//   varint    4: the number of checks, and for each: text name, text condition; 6: text named type,
//             text column
//   byte      4: whether it ever had a policy; varint when policies were changed last, ms; varint
//             number of columns that they go by, varint column ids; varint number of policies, and
//             for each: text name; byte command; byte roles: 1 user, 2 service; text USING, text
//             WITH CHECK
//   varint    5: the number of references, and for each: text name; varint number of columns,
//             varint column ids; varint table, key, entries; 6: byte OnDelete
//   varint    5: the number of referrers, and for each: text name; varint table, entries; varint
//             number of columns, varint column ids; 6: byte OnDelete
//   text      7: the comment; varint number of sequences, and for each: varint column id; byte
//             owned; byte Identity; text definition (sequence.h)
//   varint    8: the number of routes, and for each: text topic; varint its id, its partitions;
//             byte Operation; byte Payload; text filter
//
// Columns of one schema version:
//
//   varint    number of columns, then for each:
//   varint    column id
//   byte      flags: 1 nullable, 2 primary key, 4 has a comment, 8 _seq, 16 _deleted,
//             32 has a length, 64 a TIMESTAMP WITH TIME ZONE (earlier servers ignore it)
//   the rest is left out for _seq and _deleted, which are alike everywhere:
//   text      name
//   byte      type (TypeKind); DECIMAL: bytes precision and scale; EMBEDDING: varint dimension
//   byte      default: 0 none, 1 literal, 2 function
//   literal:  the value (types/datum_codec.h)
//   function: byte (ColumnDefault::Function); kNextValue: text name of the sequence
//   text      comment, if flagged
//   varint    7: the most characters, if flagged
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "catalog/schema_interner.h"
#include "catalog/table.h"

namespace kalamdb::catalog {

std::string EncodeTable(const TableInfo& table);
// kCorruption when the bytes are no such record. Schemas come from `interner`, or are made anew
// when it is null.
Result<std::shared_ptr<TableInfo>> DecodeTable(TableId id, std::string_view record,
                                               SchemaInterner* interner);
// The same without the columns, which it does not check.
Result<TableOutline> DecodeOutline(TableId id, std::string_view record);

void EncodeColumns(const Schema& schema, std::string* out);
Result<std::vector<Column>> DecodeColumns(std::string_view bytes);

// The columns that every table ends with when it is created, the first where it needs one.
Column RowIdColumn(uint32_t id);
Column SeqColumn(uint32_t id);
Column DeletedColumn(uint32_t id);

}  // namespace kalamdb::catalog
