"""Input that could pass for something other than its sender means is refused, or taken as it is meant."""
import subprocess
import unittest

from kalamdb import BINARIES, Live
from pgwire import PgTest


class MisreadInput(PgTest):
    def test_a_setting_takes_no_placeholder_for_its_value(self):
        self.assertIn(b"Expected: a constant", self.db.pgconn.exec_params(b"SET app.tenant = $1", [b"acme"]).error_message)
        for sql in ("SET app.tenant = current_user", "SET app.tenant = 'a', NULL", "SELECT set_config('app.tenant', $1, false)"):
            self.assertTrue(self.db.pgconn.exec_(sql.encode()).error_message, sql)
        self.db.execute("SET app.tenant = 'current_user'")

    def test_a_statement_without_effect_does_not_swallow_the_next_one(self):
        for sql in ("SET CONSTRAINTS ALL DEFERRED", "SET CONSTRAINTS a, public.b IMMEDIATE", "VACUUM", "VACUUM FULL ANALYZE a, b (c)",
                    "VACUUM (ANALYZE, VERBOSE) public.a", "VACUUM ANALYSE ONLY kalam.public.a", "ANALYZE VERBOSE", "CHECKPOINT", "SET ROLE NONE", "USE public"):
            self.db.execute(sql)
            self.assertEqual(self.state(sql + "\nINSERT INTO t VALUES (1)"), "42601", sql)
        self.assertEqual(self.state("VACUUM (ANALYZE\nINSERT INTO t (id) VALUES (1)"), "42601")

    def test_a_keyword_or_a_placeholder_is_no_name(self):
        self.root.sql("CREATE USER 'current_user' WITH PASSWORD 'pw' ROLE user; CREATE USER 'session_user' WITH PASSWORD 'pw' ROLE user;"
                      "CREATE USER TABLE owned (id INT); ALTER TABLE owned OWNER TO session_user")
        self.server.login("session_user", "pw").error("ALTER TABLE owned ADD n INT")
        for sql in ("ALTER USER current_user SET ROLE dba", "DROP USER session_user", "CREATE USER %s WITH PASSWORD 'pw' ROLE user",
                    "ALTER USER ann SET EMAIL NULL", "CONSUME FROM default.jobs GROUP ?"):
            self.assertIn("unless it is in quotes", self.root.error(sql).message)

    def test_a_date_without_quotes_is_no_subtraction(self):
        self.root.sql("CREATE TABLE events (at TIMESTAMP)")
        for sql in ("DELETE FROM events WHERE at > 2025-01-01", "INSERT INTO events VALUES (1999-12-31)", "SELECT 2025-1-1",
                    "CREATE POLICY recent ON events FOR SELECT USING (at > 2025-01-01)", "ALTER TABLE events ADD CHECK (at > 2025-01-01)",
                    "CREATE INDEX ON events (at) WHERE at > 2025-01-01"):
            self.assertIn("A date needs quotes", self.root.error(sql).message)
        self.assertEqual([int(n) for n in self.root.rows("SELECT 2025 - 01 - 01, 2025-1-1.0, 2025-40-40")[0]], [2023, 2023, 1945])

    def test_drop_index_drops_no_constraint(self):
        self.root.sql("CREATE TABLE nodes (id INT PRIMARY KEY, up INT REFERENCES nodes, CONSTRAINT positive CHECK (id > 0))")
        for name in ("nodes_up_fkey", "positive"):
            self.root.error("ALTER TABLE nodes DROP INDEX " + name)
            self.root.sql("ALTER TABLE nodes DROP CONSTRAINT " + name)

    def test_nobody_is_logged_out_in_the_place_of_the_account_that_a_body_names(self):
        headers = {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"}
        self.assertEqual(self.server.request("POST", "/v1/api/auth/logout/everywhere", '{"user": "bob"}', headers)[0], 400)

    def test_an_option_is_given_once(self):
        for sql in ("CREATE TABLE t (id INT) WITH (ACCESS_LEVEL = 'DBA', access_level = 'PUBLIC')",
                    "CREATE TABLE t (id INT PRIMARY KEY, p INT REFERENCES t ON DELETE RESTRICT ON DELETE CASCADE)",
                    "CREATE TABLE t (id INT PRIMARY KEY, n INT DEFAULT 1 DEFAULT 2)",
                    "ACK default.jobs GROUP g UPTO OFFSET 1 UPTO OFFSET 7", "CONSUME FROM default.jobs GROUP a GROUP b",
                    "CONSUME FROM default.jobs FROM EARLIEST START LATEST", "CREATE TOPIC default.t WITH (max_deliveries = 5, max_deliveries = 6)",
                    "CREATE STORAGE s TYPE filesystem PATH 'a' PATH 'b'", "ALTER TABLE t SET TBLPROPERTIES (access_level = 'DBA', access_level = 'PUBLIC')"):
            self.assertIn("more than once", self.root.error(sql).message)

    def test_the_server_takes_one_configuration_that_has_a_name(self):
        for options, said in ((["--config", ""], "is empty"), (["--config="], "is empty"), ([""], "is empty"), (["a.toml", "--config", "b.toml"], "is enough")):
            self.assertIn(said, subprocess.run([BINARIES + "/kalamdb-server", *options], capture_output=True, text=True, cwd="/").stderr)

    def test_a_storage_of_the_file_system_has_no_url(self):
        for clause in ("PATH 's3://bucket/x'", "BUCKET 'b'", "PATH '~/x'"):
            self.assertIn("not understood", self.root.error("CREATE STORAGE s TYPE filesystem " + clause).message)

    def test_a_whole_number_beyond_bigint_keeps_its_digits(self):
        self.root.sql("CREATE TABLE wide (id DECIMAL(38, 0) PRIMARY KEY, d DOUBLE, n BIGINT)")
        keys = [-2**63 - 1, 2**64 - 1, 108234567890123456789, 108234567890123460000]
        for key in keys:
            self.root.sql("INSERT INTO wide (id, d) VALUES ($1, $1)", [key])
        self.root.sql("DELETE FROM wide WHERE id = $1", [keys.pop(2)])
        self.assertEqual(self.root.rows("SELECT id::text, d FROM wide ORDER BY wide.id"), [[str(key), float(key)] for key in keys])
        self.root.error("INSERT INTO wide (id, n) VALUES (1, $1)", [-2**63 - 1])
        self.assertEqual(self.root.value("SELECT $1", [10**40]), 1e40)
        self.assertEqual(self.root.value("SELECT count(*) FROM wide GROUP BY d * 0 HAVING sum(d) >= $1", [10**20]), "3")

    def test_a_misspelt_read_only_is_not_ignored(self):
        for field in ("readOnly", "read-only"):
            self.assertEqual(self.root.post({"sql": "SELECT 1", field: True})[0], 400)

    def test_an_acknowledgement_without_a_partition_is_for_the_last_batch(self):
        self.root.sql("CREATE TABLE tasks (id INT PRIMARY KEY); CREATE TOPIC default.work PARTITIONS 2;"
                      "ALTER TOPIC default.work ADD SOURCE tasks ON INSERT; INSERT INTO tasks SELECT i FROM generate_series(1, 40) g(i)")
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        live.send({"type": "consume", "subscription_id": "w", "topic_id": "default.work", "group_id": "g", "start": "Earliest"})
        inbox, acknowledged = live.queue_of("w"), []
        while len(acknowledged) < 2:
            message = inbox.get(timeout=30)
            if message["type"] == "topic_batch":
                live.send({"type": "topic_ack", "subscription_id": "w", "upto_offset": message["next_offset"] - 1})
            elif message["type"] == "topic_acked":
                acknowledged.append(message["partition_id"])
        self.assertEqual(sorted(acknowledged), [0, 1])


if __name__ == "__main__":
    unittest.main()
