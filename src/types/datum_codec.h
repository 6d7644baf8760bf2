// The stored form of one value that carries its own type.
//
//   byte kind (TypeKind) | byte 1: NULL, 0: the value follows
//   BOOLEAN a byte | integers and times a zigzag varint | FLOAT and DOUBLE 8 bytes
//   DECIMAL a byte of scale and 16 bytes | all others a varint length and bytes
#pragma once

#include <string>

#include "base/bytes.h"
#include "types/datum.h"

namespace kalamdb {

void AppendDatum(std::string* out, const Datum& d);
// The result points into the reader's bytes. The caller checks `in->ok()`.
Datum ReadDatum(ByteReader* in);
// Five bytes that differ for different types, for keys in memory. Nothing reads them back.
void AppendTypeKey(std::string* out, const DataType& type);

}  // namespace kalamdb
