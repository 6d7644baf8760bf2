// What holds for the checks, policies, indexes, references and routes of every table together. The
// catalog applies it whenever it prepares a table, so a statement calls it only to fail early.
#pragma once

#include <cstddef>

#include "base/status.h"
#include "catalog/table.h"

namespace kalamdb::catalog {

inline constexpr size_t kMaxChecks = 64;

// Whether the table `old` (null: none) may become `wanted`. Only what the change makes worse
// counts, so that a table which is beyond a limit can still be changed.
// - The conditions are bounded: they are compiled on threads that others wait for, and stay in
//   memory with the table.
// - A name stands for one check, foreign key or index, because DROP finds them by name. Only the
//   index that serves a foreign key may have its name.
Status CheckRules(const TableInfo* old, const TableInfo& wanted);

// The rule for names, for a foreign key that the table is about to get.
Status CheckNameOf(const ReferenceInfo& planned, const TableInfo& table);

// Whether no snapshot can have a NULL in this column. After SET NOT NULL an older one may.
bool WasNeverNullable(const TableInfo& table, const Column& column);

// Whether the name of a column of `before` is gone in `after`, or reads other values there.
bool ReplacesColumns(const Schema& before, const Schema& after);

inline constexpr char kPrimaryKeySuffix[] = "_pkey";
// The name of a primary key that a statement has not named.
inline std::string PrimaryKeyName(const std::string& table) { return table + kPrimaryKeySuffix; }

// For the error of a row whose `values` in `columns` exist already. Both are lists with commas.
Violation DuplicateIn(const TableInfo& table, std::string constraint, std::string_view columns,
                      std::string_view values);

// Whether a check, foreign key or index of the table has the name.
bool HasConstraint(const TableInfo& table, const std::string& name);

// The foreign keys of one table, and also those that refer to one. Each is looked up for every row
// that is written.
inline constexpr size_t kMaxReferences = 32;
Status CheckRoomForReferrer(const TableInfo& referred);

}  // namespace kalamdb::catalog
