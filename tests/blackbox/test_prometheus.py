"""packaging/grafana and packaging/prometheus, with a real Prometheus that reads the server."""
import json
import os
import subprocess
import time
import unittest
import urllib.parse
import urllib.request

import debian
from clusters import Cluster, until
from kalamdb import GENEROUS, ROOT, Server, free_port
from test_jobs import wait_for

CONFIG = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%s]
scrape_configs:
  - job_name: kalamdb
    static_configs: [{targets: ["127.0.0.1:%d"]}]
"""


class Prometheus(unittest.TestCase):
    def ask(self, path, **query):
        with urllib.request.urlopen("http://127.0.0.1:%d/api/v1/%s?%s" % (self.port, path, urllib.parse.urlencode(query)), timeout=10) as answer:
            return json.load(answer)["data"]

    def answers(self):
        try:
            return self.ask("status/runtimeinfo") is not None
        except OSError:
            return False

    def alerts(self):
        return {alert["labels"]["alertname"] for alert in self.ask("alerts")["alerts"]}

    def watch(self, server):
        """Starts a Prometheus that reads the server until the test ends."""
        self.port = free_port()
        config = os.path.join(server.directory, "prometheus.yml")
        with open(config, "w") as f:
            f.write(CONFIG % (os.path.join(ROOT, "packaging", "prometheus", "alerts.yml"), server.port))
        prometheus = subprocess.Popen([debian.program("prometheus", "prometheus"), "--config.file=" + config, "--web.listen-address=127.0.0.1:%d" % self.port,
                                       "--storage.tsdb.path=" + os.path.join(server.directory, "prometheus")], stderr=subprocess.DEVNULL)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)
        wait_for(self.answers)

    def test_every_panel_has_figures_and_every_alert_a_page(self):
        server = self.enterContext(Server(extra=GENEROUS))
        self.watch(server)
        root = server.login()
        root.sql("CREATE NAMESPACE app; CREATE TABLE app.notes (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        dashboard = json.load(open(os.path.join(ROOT, "packaging", "grafana", "dashboard.json")))
        missing = {target["expr"] for panel in dashboard["panels"] for target in panel["targets"]}
        self.assertGreater(len(missing), 14)
        deadline = time.time() + 30
        turn = 0
        while missing:
            turn += 1
            root.sql("INSERT INTO app.notes VALUES ($1)", [turn])
            root.rows("SELECT id FROM app.notes WHERE id = $1", [turn])
            missing = {expr for expr in missing if not self.ask("query", query=expr.replace("$__rate_interval", "10s"))["result"]}
            self.assertLess(time.time(), deadline, missing)
            time.sleep(0.2)
        pages = open(os.path.join(ROOT, "docs", "operations.md")).read()
        for rule in self.ask("rules")["groups"][0]["rules"]:
            self.assertEqual((rule["health"], rule.get("lastError", "")), ("ok", ""), rule["name"])
            self.assertIn('<a name="%s"></a>' % rule["annotations"]["page"].split("#")[1], pages)
        self.assertNotIn("KalamDBDown", self.alerts())
        server.kill()
        wait_for(lambda: "KalamDBDown" in self.alerts())

    def test_a_lost_node_raises_an_alert_and_its_removal_another(self):
        cluster = self.enterContext(Cluster(3))
        cluster.settle()
        leader = cluster.leader()
        self.watch(leader)
        of_cluster = {"KalamDBNodeMissing", "KalamDBFewVoters", "KalamDBNoLeader"}
        wait_for(lambda: self.ask("query", query="kalamdb_cluster_voters == 3")["result"])
        self.assertEqual(self.alerts() & of_cluster, set())
        lost, other = (node for node in cluster.nodes if node is not leader)
        lost.kill()
        wait_for(lambda: self.alerts() & of_cluster == {"KalamDBNodeMissing"})
        root = leader.login()
        until(lambda: root.dicts("CLUSTER REMOVE %d" % cluster.number(lost))[0]["success"], "it has been away long enough")
        wait_for(lambda: self.alerts() & of_cluster == {"KalamDBFewVoters"})
        other.kill()
        wait_for(lambda: "KalamDBNoLeader" in self.alerts())


if __name__ == "__main__":
    unittest.main()
