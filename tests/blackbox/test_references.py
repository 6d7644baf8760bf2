"""FOREIGN KEYs while others write: no row ever names one that is not there."""
import random
import threading
import unittest

from kalamdb import GENEROUS, Server, SqlError

WRITERS = 4
TRIES = 400


class TestReferences(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE f")
        cls.root.sql("CREATE TABLE f.rooms (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        cls.root.sql("CREATE TABLE f.seats (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room BIGINT REFERENCES f.rooms) "
                     "WITH (TYPE = 'SHARED')")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def test_a_transaction_is_looked_at_as_a_whole(self):
        self.root.sql("BEGIN; INSERT INTO f.seats (room) VALUES (1000); INSERT INTO f.rooms VALUES (1000); COMMIT")
        with self.assertRaises(SqlError) as refused:
            self.root.sql("BEGIN; INSERT INTO f.rooms VALUES (1001); DELETE FROM f.rooms WHERE id = 1000; COMMIT")
        self.assertIn("refer to it", refused.exception.message)
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM f.rooms WHERE id > 999"), "1")
        self.root.sql("BEGIN; DELETE FROM f.rooms WHERE id = 1000; DELETE FROM f.seats WHERE room = 1000; COMMIT")

    def test_a_row_that_comes_back_without_its_parent_is_a_violation_and_no_conflict(self):
        for n, action in enumerate(("CASCADE", "SET NULL", "NO ACTION")):
            names = {"p": "f.p%d" % n, "c": "f.c%d" % n, "action": action}
            self.root.sql("CREATE TABLE %(p)s (id INT PRIMARY KEY); CREATE TABLE %(c)s (id INT PRIMARY KEY, p INT REFERENCES %(p)s ON DELETE %(action)s);"
                          "INSERT INTO %(p)s VALUES (1); INSERT INTO %(c)s VALUES (1, 1)" % names)
            again = "BEGIN; DELETE FROM %(p)s WHERE id = 1; DELETE FROM %(c)s WHERE id = 1; INSERT INTO %(c)s VALUES (1, 1);" % names
            refused = self.root.error(again + "COMMIT")
            self.assertIn("violates foreign key", refused.message)
            self.assertNotIn("retry", refused.message)
            self.root.sql(again + "INSERT INTO %(p)s VALUES (1); COMMIT" % names)
        refused = self.root.error("BEGIN; DELETE FROM f.p1 WHERE id = 1; UPDATE f.c1 SET p = 1 WHERE id = 1; COMMIT")
        self.assertRegex(refused.message, 'violates foreign key constraint "c1_p_fkey"$')

    def test_a_parent_that_changes_its_key_and_goes_is_a_violation_and_no_conflict(self):
        self.root.sql("CREATE TABLE f.teams (id INT PRIMARY KEY, code INT UNIQUE, name TEXT);"
                      "CREATE TABLE f.members (id INT PRIMARY KEY, team INT REFERENCES f.teams (code) ON DELETE CASCADE);"
                      "INSERT INTO f.teams VALUES (1, 1, 'a'); INSERT INTO f.members VALUES (1, 1)")
        change = "BEGIN; UPDATE f.teams SET %s WHERE id = 1; DELETE FROM f.teams WHERE id = 1; COMMIT"
        for code in ("2", "NULL"):
            self.assertRegex(self.root.error(change % ("code = " + code)).message, "rows refer to it$")
        # ON DELETE has looked for the rows that name the other key, so one that comes later is a conflict.
        self.root.sql("CREATE TABLE f.games (id INT PRIMARY KEY, team INT REFERENCES f.teams ON DELETE CASCADE); INSERT INTO f.teams VALUES (5, 5, 'c')")
        transaction = self.root.post({"sql": "BEGIN; UPDATE f.teams SET code = 6 WHERE id = 5; DELETE FROM f.teams WHERE id = 5",
                                      "transaction": "begin"})[1]["transaction"]
        self.root.sql("INSERT INTO f.games VALUES (1, 5)")
        self.assertIn("Conflict", self.root.post({"sql": "COMMIT", "transaction": transaction})[1]["error"]["message"])
        self.root.sql(change % "name = 'b'")
        self.assertEqual(self.root.rows("SELECT id FROM f.members"), [])

    def test_updates_that_keep_a_reference_do_not_read_the_parent(self):
        with Server(extra=GENEROUS + "[execution]\nmax_write_bytes = 1048576\n") as server:
            root = server.login()
            root.sql("CREATE TABLE p (id INT PRIMARY KEY, v TEXT); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p, n INT)")
            for i in range(60):
                root.sql("INSERT INTO p VALUES (%d, repeat('x', 100000)); INSERT INTO c VALUES (%d, %d, 0)" % (i, i, i))
            root.sql("BEGIN; UPDATE c SET n = n + 1 WHERE id >= 0; UPDATE c SET n = n + 1 WHERE id >= 0; COMMIT")

    def test_a_referrer_is_found_behind_many_deleted_ones(self):
        self.root.sql("CREATE TABLE f.p (id INT PRIMARY KEY); CREATE TABLE f.c (id INT PRIMARY KEY, p INT REFERENCES f.p);"
                      "CREATE TABLE f.d (id INT PRIMARY KEY, p INT REFERENCES f.p ON DELETE CASCADE); INSERT INTO f.p VALUES (1), (2), (3);"
                      "INSERT INTO f.c SELECT i, 1 + i % 2 FROM generate_series(1, 40000) g(i);"
                      "INSERT INTO f.d SELECT i, 3 FROM generate_series(1, 20000) g(i)")
        self.root.sql("DELETE FROM f.c WHERE id < 40000; DELETE FROM f.d WHERE id % 1000 <> 0")
        for refused in ("DELETE FROM f.p WHERE id = 1", "DELETE FROM f.p WHERE id < 3", "BEGIN; DELETE FROM f.p WHERE id > 0; COMMIT"):
            self.assertIn("refer to it", self.root.error(refused).message)
        self.assertEqual(self.root.value("DELETE FROM f.p WHERE id = 2 RETURNING id"), 2)
        self.root.sql("DELETE FROM f.p WHERE id = 3")
        self.root.sql("BEGIN; DELETE FROM f.p WHERE id = 1; DELETE FROM f.c WHERE id = 40000; COMMIT")
        self.assertEqual([self.root.value("SELECT COUNT(*) FROM f." + t) for t in "pcd"], ["0"] * 3)

    def test_a_cascade_does_not_hold_all_its_large_parents_at_once(self):
        with Server(extra=GENEROUS + "[execution]\nmax_write_bytes = 8000000\n") as server:
            root = server.login()
            root.sql("CREATE TABLE p (id INT PRIMARY KEY, v TEXT); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE)")
            for i in range(100):
                root.sql("INSERT INTO p VALUES ($1, repeat('x', 1000000))", [i])
            server.stop()
            with self.assertRaisesRegex(SqlError, "writes more than"):
                server.start().login().sql("DELETE FROM p WHERE id >= 0")
            self.assertLess(server.peak_mebibytes(), 100)

    def test_unique_values_change_places_while_somebody_deletes(self):
        self.root.sql("CREATE TABLE f.doors (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE TABLE f.keys (id BIGINT PRIMARY KEY, door BIGINT UNIQUE REFERENCES f.doors) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO f.doors VALUES (1), (2); INSERT INTO f.keys VALUES (1, 1), (2, 2)")
        done = threading.Event()

        def delete(door):
            client = self.server.login()
            while not done.is_set():
                client.error("DELETE FROM f.doors WHERE id = %d" % door)

        threads = [threading.Thread(target=delete, args=(door,)) for door in (1, 2, 1)]
        for t in threads:
            t.start()
        for _ in range(2000):
            self.root.sql("UPDATE f.keys SET door = 3 - door WHERE id > 0")
        done.set()
        for t in threads:
            t.join()
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM f.doors"), "2")

    def test_rooms_go_while_seats_come(self):
        outcomes = self.rooms_and_seats("f.rooms", "f.seats")
        self.assertNotIn(0, outcomes.values(), outcomes)

    def test_rooms_take_their_seats_along_while_others_come(self):
        self.root.sql("CREATE TABLE f.halls (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE TABLE f.chairs (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room BIGINT REFERENCES f.halls ON DELETE CASCADE) "
                      "WITH (TYPE = 'SHARED')")
        outcomes = self.rooms_and_seats("f.halls", "f.chairs")
        self.assertEqual(outcomes.pop("refused end"), 0)
        self.assertNotIn(0, outcomes.values(), outcomes)

    def rooms_and_seats(self, rooms, seats):
        """What became of the statements of several writers; no seat is left without its room."""
        outcomes = {"seat": 0, "refused seat": 0, "gone": 0, "refused end": 0}

        def work(seed):
            rnd, client = random.Random(seed), self.server.login()
            for _ in range(TRIES):
                room = rnd.randrange(10)
                what, sql = rnd.choice((("seat", "INSERT INTO {seats} (room) VALUES (%d)"), ("gone", "DELETE FROM {rooms} WHERE id = %d"),
                                        ("back", "INSERT INTO {rooms} VALUES (%d) ON CONFLICT DO NOTHING"),
                                        ("empty", "DELETE FROM {seats} WHERE room = %d")))
                try:
                    client.sql(sql.format(rooms=rooms, seats=seats) % room)
                except SqlError as e:
                    self.assertIn("foreign key", e.message)
                    what = {"seat": "refused seat", "gone": "refused end"}[what]
                if what in outcomes:
                    outcomes[what] += 1

        threads = [threading.Thread(target=work, args=(i,)) for i in range(WRITERS)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        lost = "SELECT COUNT(*) FROM %s s WHERE NOT EXISTS (SELECT 1 FROM %s r WHERE r.id = s.room)" % (seats, rooms)
        self.assertEqual(self.root.value(lost), "0")
        return outcomes


if __name__ == "__main__":
    unittest.main()
