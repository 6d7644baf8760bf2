// Stored forms of namespaces, views, types and storages. Texts are a varint length and bytes.
//
//   A namespace; the key holds its name
//     byte version 1 | varint created, ms | text options JSON
//
//   A view
//     byte version 1 | varint created, ms | texts namespace, name, text, default namespace,
//       created by | varint number of column names, texts
//
//   A type
//     byte version 1 | varint created, ms | texts namespace, name, definition, created by
//
//   A storage; the key holds its id
//     byte version 1 | varint created, updated, ms
//     | texts name, description, type, base directory, credentials JSON, config JSON,
//       template for shared tables, template for user tables
#pragma once

#include <string>
#include <string_view>

#include "catalog/catalog.h"

namespace kalamdb::catalog {

std::string EncodeNamespace(const NamespaceInfo& ns);
Result<NamespaceInfo> DecodeNamespace(std::string_view name, std::string_view record);
std::string EncodeView(const ViewInfo& view);
Result<ViewInfo> DecodeView(std::string_view record);
std::string EncodeType(const TypeInfo& type);
Result<TypeInfo> DecodeType(std::string_view record);
std::string EncodeStorage(const StorageInfo& storage);
Result<StorageInfo> DecodeStorage(std::string_view id, std::string_view record);

}  // namespace kalamdb::catalog
