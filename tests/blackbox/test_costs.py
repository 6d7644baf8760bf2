"""What an operator learns of who keeps the server busy."""
import os
import threading
import time
import unittest

from kalamdb import GENEROUS, PASSWORD, Server
from test_jobs import wait_for


class Attentive(Server):
    """Calls statements slow after some milliseconds."""
    slow_ms = 20

    def write_config(self):
        super().write_config()
        with open(self.config) as f:
            text = f.read()
        with open(self.config, "w") as f:
            f.write(text.replace('level = "info"', 'level = "info"\nslow_query_threshold_ms = %d' % self.slow_ms))


class Costs(unittest.TestCase):
    def test_who_and_what_keeps_the_server_busy(self):
        with Attentive(extra=GENEROUS) as server:
            root = server.login()
            root.sql("CREATE NAMESPACE app; CREATE TABLE app.notes (id INT PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')")
            for name in ("ann", "greedy"):
                root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
            ann, greedy = server.login("ann"), server.login("greedy")
            for i in range(20):
                ann.sql("INSERT INTO app.notes VALUES ($1, 'x')", [i])
            ann.error("INSERT INTO app.notes VALUES (1, 'again')")
            slow = "SELECT COUNT(*) FROM app.notes n, generate_series(1, $1) a, generate_series(1, 3000) b WHERE a + b = 7 OR n.id > 0"
            greedy.sql("INSERT INTO app.notes VALUES (1, 'x')")
            greedy.sql(slow, [3000])
            costs = {(row["subject"], row["name"]): row for row in root.dicts("SELECT * FROM system.costs")}
            self.assertEqual(int(costs["account", "ann"]["requests"]), 21)
            self.assertEqual(int(costs["account", "ann"]["failed"]), 1)
            self.assertEqual(int(costs["table", "app.notes"]["requests"]), 23)
            self.assertGreaterEqual(costs["account", "greedy"]["longest_ms"], 20)
            self.assertGreaterEqual(costs["account", "greedy"]["seconds"], 0.02)
            # The record comes from a worker, behind the answer. On a slow disk an INSERT gets one too.
            records = "SELECT * FROM system.slow_statements WHERE user_id = 'greedy' AND query LIKE 'SELECT COUNT%' AND plan IS NOT NULL"
            [found] = wait_for(lambda: root.dicts(records))
            self.assertEqual(found["query"], slow)
            self.assertIn("app.notes", found["plan"])
            self.assertGreaterEqual(found["duration_ms"], 20)
            self.assertLess(abs(found["ended_at"] / 1e6 - time.time()), 60)
            wait_for(lambda: root.rows("SELECT 1 FROM system.server_logs WHERE level = 'WARN' AND target = 'sql' AND message LIKE '%slow statement%'"))
            self.assertIn("slow statement", open(os.path.join(server.directory, "logs", "server.log")).read())
            # Statements of a transaction count once, however often they were begun, and a table once for each.
            ann.sql("BEGIN; INSERT INTO app.notes VALUES (100, 'x'); SELECT COUNT(*) FROM app.notes a, app.notes b WHERE a.id = b.id; COMMIT")
            self.assertEqual(root.value("SELECT requests FROM system.costs WHERE name = 'app.notes'"), "25")
            greedy.sql(slow.replace("a + b = 7", "a + b = 7 OR n.body = $2 OR n.body = 'password = ''TopSecret'''"), [3000, "y"])
            wait_for(lambda: len(root.rows(records)) == 2)
            # The others have waited for the disk, which may have taken long.
            busiest = "SELECT name FROM system.costs WHERE subject = 'account' ORDER BY seconds DESC LIMIT 1"
            wait_for(lambda: greedy.sql(slow, [3000]) and root.value(busiest) == "greedy")
            for table in ("costs", "slow_statements"):
                self.assertEqual(ann.error("SELECT * FROM system." + table).status, 403)

    def test_the_plan_of_a_statement_for_another_user_is_that_user_s(self):
        with Attentive(extra=GENEROUS) as server:
            root = server.login()
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            root.sql("CREATE TABLE posts (id INT PRIMARY KEY) WITH (TYPE = 'USER'); EXECUTE AS USER ann (INSERT INTO posts VALUES (1), (2), (3))")
            root.sql("EXECUTE AS USER ann (SELECT COUNT(*) FROM posts, generate_series(1, 2000) a, generate_series(1, 2000) b WHERE a + b = 7 OR id > 0)")
            [found] = wait_for(lambda: root.dicts("SELECT plan FROM system.slow_statements WHERE query LIKE 'EXECUTE%COUNT%' AND plan IS NOT NULL"))
            self.assertIn("Rows looked at: 3", found["plan"])

    def test_a_statement_is_ended_by_hand(self):
        with Server(extra=GENEROUS) as server:
            root = server.login()
            for name in ("ann", "greedy"):
                root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
            greedy, outcome = server.login("greedy"), []
            endless = "SELECT COUNT(*) FROM generate_series(1, 1000000) a, generate_series(1, 1000000) b WHERE a + b = 7"
            thread = threading.Thread(target=lambda: outcome.append(greedy.error(endless).message))
            thread.start()
            found = wait_for(lambda: root.dicts("SELECT * FROM system.running_statements WHERE user_id = 'greedy'"))[0]
            self.assertEqual(found["query"], endless)
            self.assertIn("No statement", server.login("ann").error("KILL STATEMENT '%s'" % found["statement_id"]).message)
            self.assertIn("No statement", root.error("KILL STATEMENT '%sx'" % found["statement_id"]).message)
            root.sql("KILL STATEMENT '%s'" % found["statement_id"])
            thread.join(10)
            self.assertIn("was ended by KILL STATEMENT", outcome[0])
            self.assertEqual(root.rows("SELECT * FROM system.running_statements WHERE user_id = 'greedy'"), [])


if __name__ == "__main__":
    unittest.main()
