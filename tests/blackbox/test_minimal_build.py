"""The server without live queries and without the analytical engine.

The short form runs `scripts/build.sh release core-server`, which is linked from the rooms of the release.
The long form runs `scripts/build.sh minimal kalamdb-server`.
"""
import os
import unittest

from kalamdb import ROOT, Server, sized
from test_memory import ONE_LOOP, MemoryTest, settled

MEASURES = WAITS = True


class TestMinimalBuild(MemoryTest):
    def test_it_is_smaller_at_rest_and_serves_single_tables(self):
        with Server(env=ONE_LOOP, binaries=os.path.join(ROOT, "build", sized("release/core", "minimal"))) as server:
            self.say("resident when fresh", settled(server, 3, "VmRSS"), 3)
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT); INSERT INTO default.t VALUES (1, 'one')")
            self.assertEqual(root.value("SELECT v FROM default.t WHERE id = 1"), "one")
            self.assertIn("analytic", root.error("SELECT * FROM default.t a JOIN default.t b USING (v)").message)


if __name__ == "__main__":
    unittest.main()
