#include "sql/redact.h"

#include <gtest/gtest.h>

namespace kalamdb::sql {
namespace {

TEST(RedactSecrets, BlanksPasswordsHoweverTheyAreWritten) {
  for (const char* sql : {
           "CREATE USER a WITH PASSWORD 'hush hush'",
           "create user a with password='hush hush'",
           "ALTER USER a SET PASSWORD   \n 'hush hush'",
           "x IDENTIFIED BY 'hush hush'",
           "x IDENTIFIED  \t by 'hush hush'",
           "x PASSWORD /* c */ 'hush hush'",
           "x PASSWORD -- c\n 'hush hush'",
           "x PASSWORD 'a' REPLACE 'hush hush'",
           "x PASSWORD /* c /* d */ e */ 'hush hush'",
           "/* /* ' */ ' */ x PASSWORD 'hush hush'",
           "x PASSWORD \"hush hush\"",
           "x PASSWORD E'a\\'hush hush'",
           "x PASSWORD 'a''hush hush'",
           "x PASSWORD N'hush hush'",
           "CREATE USER \xc3\xa9$x$ WITH PASSWORD 'hush hush'",
           "x PASSWORD $$hush hush$$",
           "x PASSWORD $t$hush hush$t$",
           "x PASSWORD 'hush hush",
           "x WITH OAUTH '{\"subject\":\"hush hush\"}'",
           "A PASSWORD 'x\\'; B PASSWORD 'hush hush'",
           "INSERT INTO t VALUES ('the password'); CREATE USER a WITH PASSWORD 'hush hush'",
           "x PASSWORD $hush hush",
           "x `it's` PASSWORD 'hush hush'",
           "-- c\rx PASSWORD 'hush hush'",
           "-- don't\nx PASSWORD 'hush hush'",
       }) {
    const std::string out = RedactSecrets(sql);
    EXPECT_EQ(out.find("hush"), std::string::npos) << out;
    EXPECT_NE(out.find("'[REDACTED]'"), std::string::npos) << out;
  }
}

TEST(RedactSecrets, LeavesTheRestAlone) {
  for (const char* sql : {"", "SELECT replace('a', 'b', 'c')", "SELECT 'password' FROM t",
                          "SELECT my_password, 'x' FROM t", "SELECT oauths FROM 'x'",
                          "SELECT * FROM t WHERE password = $1 AND x = $2"}) {
    EXPECT_EQ(RedactSecrets(sql), sql);
  }
  EXPECT_EQ(RedactSecrets("A PASSWORD 'x' ROLE user"), "A PASSWORD '[REDACTED]' ROLE user");
  EXPECT_EQ(RedactSecrets("A PASSWORD 'x'\n'y' ROLE user"),
            "A PASSWORD '[REDACTED]'\n'[REDACTED]' ROLE user");
}

}  // namespace
}  // namespace kalamdb::sql
