// Exceptions between DuckDB and us: its C API throws some, and none may pass a callback.
#include "libduckdb/duckdb_library.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <barrier>
#include <exception>
#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>
#include <vector>

#include "analytics/duckdb_registration.h"

namespace kalamdb::query {
namespace {

// Asks for a copy of its argument, which DuckDB cannot make of a subquery.
void BindCopying(duckdb_bind_info info) {
  const analytics::DuckDbApi& api = analytics::CallbackApi();
  analytics::AnswerDuckDb(
      [&] {
        analytics::DuckDbHandle<duckdb_expression> argument(
            api.destroy_expression, api.scalar_function_bind_get_argument(info, 0));
        return Status::Ok();
      },
      [&](const char* text) { api.scalar_function_bind_set_error(info, text); });
}

// Asks for a longer list than DuckDB allows, which its C API answers with an exception.
void ReserveTooMuch(duckdb_function_info info, duckdb_data_chunk, duckdb_vector) {
  const analytics::DuckDbApi& api = analytics::CallbackApi();
  analytics::AnswerFunction(info, [&] {
    const analytics::DuckDbType element(api.destroy_logical_type,
                                        api.create_logical_type(DUCKDB_TYPE_BIGINT));
    const analytics::DuckDbType list(api.destroy_logical_type, api.create_list_type(element.get()));
    const analytics::DuckDbHandle<duckdb_vector> vector(api.destroy_vector,
                                                        api.create_vector(list.get(), 1));
    api.list_vector_reserve(vector.get(), idx_t{1} << 50);
    return Status::Ok();
  });
}

void ThrowMemory(duckdb_function_info info, duckdb_data_chunk, duckdb_vector) {
  analytics::AnswerFunction(info, []() -> Status { throw std::bad_alloc(); });
}

class DuckDbLibraryTest : public ::testing::Test {
 protected:
  DuckDbLibraryTest()
      : library_(analytics::DuckDbLibrary::Load(KDB_DUCKDB_LIBRARY).Take()),
        api_(library_->api()),
        database_(api_.close),
        connection_(api_.disconnect) {
    EXPECT_EQ(api_.open_ext(nullptr, database_.out(), nullptr, nullptr), DuckDBSuccess);
    EXPECT_EQ(api_.connect(database_.get(), connection_.out()), DuckDBSuccess);
  }

  // The error, empty when there is none.
  std::string Run(const char* sql) {
    duckdb_result result;
    const bool ok = api_.query(connection_.get(), sql, &result) == DuckDBSuccess;
    std::string error = ok ? "" : api_.result_error(&result);
    api_.destroy_result(&result);
    return error;
  }

  std::unique_ptr<analytics::DuckDbLibrary> library_;
  const analytics::DuckDbApi& api_;
  analytics::DuckDbHandle<duckdb_database> database_;
  analytics::DuckDbHandle<duckdb_connection> connection_;
};

TEST_F(DuckDbLibraryTest, FollowsLinksInAnAllowedDirectoryAndReadsNothingElse) {
  namespace fs = std::filesystem;
  const fs::path root = fs::path(::testing::TempDir()) / fmt::format("links-{}", getpid());
  fs::create_directories(root / "allowed");
  fs::create_directories(root / "storage");
  fs::create_directory_symlink(root / "storage", root / "allowed/link");
  for (const char* name : {"storage/rows", "secret"}) std::ofstream(root / name) << "text";
  ASSERT_EQ(Run(fmt::format("SET allowed_directories = ['{}/allowed/']", root.string()).c_str()),
            "");
  ASSERT_EQ(Run("SET enable_external_access = false"), "");
  const auto read = [&](const char* name) {
    return Run(fmt::format("SELECT content FROM read_text('{}')", (root / name).string()).c_str());
  };
  EXPECT_EQ(read("allowed/link/rows"), "");
  for (const char* name : {"secret", "storage/rows", "allowed/../secret", "allowed/link/../secret"})
    EXPECT_TRUE(read(name).contains("disabled by configuration")) << name;
  fs::remove_all(root);
}

TEST_F(DuckDbLibraryTest, WhatItsFunctionsThrowIsAnErrorOfTheStatement) {
  analytics::Registration function(api_, "copying", DUCKDB_TYPE_INTEGER, ThrowMemory);
  function.Anything();
  api_.scalar_function_set_bind(function.get(), BindCopying);
  ASSERT_TRUE(function.Register(connection_.get()).ok());
  analytics::Registration reserving(api_, "reserving", DUCKDB_TYPE_INTEGER, ReserveTooMuch);
  reserving.Anything();
  ASSERT_TRUE(reserving.Register(connection_.get()).ok());
  for (int i = 0; i < 3; ++i) {
    EXPECT_NE(Run("SELECT reserving(1)").find("Cannot resize"), std::string::npos);
    EXPECT_NE(Run("SELECT copying((SELECT 1))").find("copy"), std::string::npos);
    EXPECT_EQ(std::uncaught_exceptions(), 0);
  }
  EXPECT_EQ(Run("SELECT 1"), "");
}

TEST_F(DuckDbLibraryTest, WhatOurFunctionsThrowIsAnErrorOfTheStatement) {
  analytics::Registration function(api_, "hungry", DUCKDB_TYPE_INTEGER, ThrowMemory);
  function.Anything();
  ASSERT_TRUE(function.Register(connection_.get()).ok());
  EXPECT_NE(Run("SELECT hungry(1)").find("memory limit"), std::string::npos);
  EXPECT_EQ(Run("SELECT 1"), "");
}

TEST_F(DuckDbLibraryTest, NoLimitHoldsInItsDestructors) {
  constexpr const char* kQuery = "SELECT count(DISTINCT i) FROM range(200000) t(i)";
  const auto expect_exempt = [&] {
    EXPECT_NE(Run(kQuery), "");
    std::string error = "not called";
    std::function<void()> run = [&] { error = Run(kQuery); };
    {
      const analytics::Registration function(api_, "dying", DUCKDB_TYPE_INTEGER, ThrowMemory);
      api_.scalar_function_set_extra_info(
          function.get(), &run, [](void* f) { (*static_cast<std::function<void()>*>(f))(); });
    }
    EXPECT_EQ(error, "");
  };
  ASSERT_EQ(Run("SET threads = 1; SET temp_directory = ''; SET memory_limit = '1MiB'"), "");
  expect_exempt();
  ASSERT_EQ(Run("SET memory_limit = '1GiB'"), "");
  library_->memory()->ReturnFree();
  library_->memory()->SetLimit(0);
  expect_exempt();
  library_->memory()->SetLimit(SIZE_MAX);
}

TEST_F(DuckDbLibraryTest, AHandleThatCannotBeMadeIsAnError) {
  const analytics::DuckDbType type(api_.destroy_logical_type,
                                   api_.create_logical_type(DUCKDB_TYPE_BIGINT));
  library_->memory()->ReturnFree();
  library_->memory()->SetLimit(0);
  EXPECT_THROW(api_.create_vector(type.get(), 1 << 20), analytics::DuckDbFailure);
  library_->memory()->SetLimit(SIZE_MAX);
}

// The allocator makes a cache for each thread, and does not look whether there was memory for it.
TEST_F(DuckDbLibraryTest, ThreadsMayBeginWhenAllMemoryIsTaken) {
  constexpr int kThreads = 64;  // at once: a cache is used again when its thread has ended
  library_->memory()->ReturnFree();
  library_->memory()->SetLimit(0);
  std::barrier all(kThreads);
  std::vector<std::thread> threads;
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([&] {
      try {
        analytics::DuckDbHandle<duckdb_connection> connection(api_.disconnect);
        duckdb_result result;
        if (api_.connect(database_.get(), connection.out()) == DuckDBSuccess) {
          api_.query(connection.get(), "SELECT repeat('x', i::INT) FROM range(10) t(i)", &result);
          api_.destroy_result(&result);
        }
      } catch (const analytics::DuckDbFailure&) {
        // As it should be.
      }
      all.arrive_and_wait();
    });
  }
  for (std::thread& thread : threads) thread.join();
  library_->memory()->SetLimit(SIZE_MAX);
  EXPECT_EQ(Run("SELECT 1"), "");
}

}  // namespace
}  // namespace kalamdb::query
