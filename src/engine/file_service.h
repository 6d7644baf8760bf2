// Uploaded files as requests see them: which table a statement's files are for, and who may read
// one.
#pragma once

#include <map>
#include <memory>
#include <semaphore>
#include <span>
#include <string>

#include "auth/authenticator.h"
#include "base/memory_budget.h"
#include "cold/uploads.h"
#include "engine/sql_service.h"
#include "sql/file_placeholders.h"
#include "sql/statement.h"
#include "workers/workers.h"

namespace kalamdb::engine {

struct EngineDeps;

// By the name of their placeholder.
using StagedFiles = std::map<std::string, cold::StagedFile>;

struct FileAddress {
  std::string ns, table;  // lower case
  std::string folder;
  std::string name;                 // the stored name, or only the id
  std::optional<std::string> user;  // the owner, in a USER table; none: the reader
};

// Who asks for a file.
struct FileReader {
  auth::Identity identity;
  std::string client_ip;  // for the audit log
};

// Thread-safe. Calls block.
class FileService {
 public:
  explicit FileService(const EngineDeps& deps);
  ~FileService();

  // Whether the request may write to the table of its statement, as far as that can be told without
  // rows. kInvalidInput: it is not one INSERT or UPDATE, or the table takes no files.
  Status CheckUpload(const SqlRequest& request,
                     std::span<const sql::FilePlaceholder> placeholders) const {
    return FindTarget(request, placeholders).status();
  }
  // Checks the same, stores the files, and replaces each placeholder with the reference to its
  // file. Every placeholder must have a file. The caller keeps the hold until the statement is
  // over.
  Result<cold::Uploads::Hold> Store(SqlRequest* request,
                                    std::span<const sql::FilePlaceholder> placeholders,
                                    StagedFiles* files) const;

  // Returns kNotFound if there is no such file, and also if the reader sees no row that names it.
  Result<cold::Upload> Find(const FileReader& reader, const FileAddress& address) const;
  // Whether the reader may have the files of this account, by the rule of EXECUTE AS USER. Audited.
  Status CheckMayActAs(const FileReader& reader, const std::string& user) const;
  // A read of the whole file fails before its last piece if the file is damaged.
  // It does not wait for an object store once `client_gone` is set.
  Status Read(const cold::Upload& upload, const cold::FileRead& read,
              const std::atomic<bool>& client_gone) const;

 private:
  struct Target {
    catalog::TablePtr table;
    std::string user;  // whom the statement runs as
  };
  Result<sql::Statement> Parse(const SqlRequest& request, std::string_view text,
                               MemoryClaim* memory) const;
  Result<Target> FindTarget(const SqlRequest& request,
                            std::span<const sql::FilePlaceholder> placeholders) const;
  Result<catalog::TablePtr> FindTable(std::string_view ns, std::string_view name,
                                      std::string_view what) const;

  const std::unique_ptr<const EngineDeps> deps_;
  // Long texts are parsed one at a time. Half of the threads for uploads may wait for that.
  mutable std::counting_semaphore<> long_texts_{workers::kUploadThreads / 2};
};

}  // namespace kalamdb::engine
