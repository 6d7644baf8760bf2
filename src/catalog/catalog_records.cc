// The part of Catalog that caches nothing: it finds namespaces, views, types, sequences, topics and
// storages.
#include <fmt/format.h>

#include "catalog/catalog.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"

namespace kalamdb::catalog {
namespace {

template <typename T, typename Decode>
Result<std::optional<T>> FindDecoded(const Catalog& catalog, std::string_view key,
                                     Decode&& decode) {
  KDB_ASSIGN_OR_RETURN(const Catalog::Record record, catalog.ReadRecord(key));
  if (!record) return std::optional<T>();
  KDB_ASSIGN_OR_RETURN(T decoded, decode(*record));
  return std::optional<T>(std::move(decoded));
}

// All records of one kind; decode(rest of the key, record).
template <typename T, typename Decode>
Status WalkDecoded(const Catalog& catalog, char kind, Decode&& decode,
                   const Catalog::Visitor<T>& visit) {
  bool more = true;
  return catalog.WalkRecords(std::string(1, kind),
                             [&](std::string_view key, std::string_view record) -> Status {
                               if (!more) return {};
                               KDB_ASSIGN_OR_RETURN(const T decoded, decode(key.substr(1), record));
                               KDB_ASSIGN_OR_RETURN(more, visit(decoded));
                               return {};
                             });
}

template <typename T, typename Decode>
Result<std::vector<T>> ListDecoded(const Catalog& catalog, char kind, Decode&& decode) {
  std::vector<T> all;
  KDB_RETURN_IF_ERROR(WalkDecoded<T>(catalog, kind, decode, [&all](const T& one) {
    all.push_back(one);
    return true;
  }));
  return all;
}

}  // namespace

Result<bool> Catalog::HasRecord(std::string_view key) const {
  KDB_ASSIGN_OR_RETURN(const Record record, ReadRecord(key));
  return record.has_value();
}

Status Catalog::CheckHasNamespace(std::string_view ns) const {
  KDB_ASSIGN_OR_RETURN(const bool exists, HasRecord(NamespaceKey(ns)));
  if (exists) return {};
  return NotFound(fmt::format("Namespace '{}' not found", ns), Reason::kUndefinedNamespace);
}

Status Catalog::CheckFree(std::string_view ns, std::string_view name) const {
  for (const auto& [what, key] :
       {std::pair("Table", TableNameKey(ns, name)), std::pair("View", ViewKey(ns, name)),
        std::pair("Sequence", SequenceKey(ns, name))}) {
    KDB_ASSIGN_OR_RETURN(const bool taken, HasRecord(key));
    if (taken) return AlreadyExists(fmt::format("{} {}.{} already exists", what, ns, name));
  }
  return {};
}

Result<std::optional<NamespaceInfo>> Catalog::FindNamespace(std::string_view name) {
  return FindDecoded<NamespaceInfo>(*this, NamespaceKey(name), [name](std::string_view record) {
    return DecodeNamespace(name, record);
  });
}

Result<std::vector<NamespaceInfo>> Catalog::ListNamespaces() {
  return ListDecoded<NamespaceInfo>(*this, 'N', DecodeNamespace);
}

Result<std::optional<ViewInfo>> Catalog::FindView(std::string_view ns, std::string_view name) {
  return FindDecoded<ViewInfo>(*this, ViewKey(ns, name), DecodeView);
}

Status Catalog::ForEachView(const Visitor<ViewInfo>& visit) const {
  return WalkDecoded(
      *this, 'V', [](std::string_view, std::string_view record) { return DecodeView(record); },
      visit);
}

Result<TopicInfo> Catalog::FindTopic(std::string_view name) const {
  KDB_ASSIGN_OR_RETURN(const Record record, ReadRecord(TopicKey(name)));
  if (!record) return NoSuchTopic(name);
  return DecodeTopic(name, *record);
}

Status Catalog::ForEachTopic(const Visitor<TopicInfo>& visit) const {
  return WalkDecoded(*this, 'P', DecodeTopic, visit);
}

Result<std::optional<TypeInfo>> Catalog::FindType(std::string_view ns,
                                                  std::string_view name) const {
  return FindDecoded<TypeInfo>(*this, TypeKey(ns, name), DecodeType);
}

Status Catalog::ForEachType(const Visitor<TypeInfo>& visit) const {
  return WalkDecoded(
      *this, 'Y', [](std::string_view, std::string_view record) { return DecodeType(record); },
      visit);
}

Result<std::optional<StorageInfo>> Catalog::FindStorage(std::string_view id) {
  return FindDecoded<StorageInfo>(
      *this, StorageKey(id), [id](std::string_view record) { return DecodeStorage(id, record); });
}

Result<std::vector<StorageInfo>> Catalog::ListStorages() {
  return ListDecoded<StorageInfo>(*this, 'G', DecodeStorage);
}

Result<std::optional<SequenceInfo>> Catalog::FindSequence(std::string_view ns,
                                                          std::string_view name) const {
  return FindDecoded<SequenceInfo>(*this, SequenceKey(ns, name), DecodeSequence);
}

Status Catalog::ForEachSequence(const Visitor<SequenceInfo>& visit) const {
  return WalkDecoded(
      *this, 'Q', [](std::string_view, std::string_view record) { return DecodeSequence(record); },
      visit);
}

}  // namespace kalamdb::catalog
