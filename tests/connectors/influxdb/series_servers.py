"""InfluxDB and VictoriaMetrics on loopback. They end with their place."""
import json
import signal
import urllib.parse
import urllib.request

from harness import REPOSITORY, check, wait_until
from servers import HOST, reserve_port

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Server:
    def __init__(self, place):
        self.place, self.holders = place, [reserve_port(), reserve_port()]
        self.address, self.other_address = (f"{HOST}:{h.getsockname()[1]}" for h in self.holders)
        self.url = f"http://{self.address}"
        self.start()

    def ask(self, path, method="GET", **query):
        request = urllib.request.Request(f"{self.url}{path}?{urllib.parse.urlencode(query)}",
                                         method=method)
        with OPENER.open(request) as answer:
            return answer.read()

    def is_up(self):
        check(self.running.is_running(), "the server has ended: {}", self.running.err()[-2000:])
        try:
            return self.ask("/ping") is not None
        except OSError:
            return False

    def start(self):
        self.running = self.place.start(*self.command(), program=str(REPOSITORY / "tools/unpacked"))
        wait_until(self.is_up, "the server answers", pause_s=0.05)

    def stop(self):
        self.running.signal(signal.SIGTERM).wait()


class InfluxDB(Server):
    """It has the database "db". With a password, only the user "mill" may use it."""

    def __init__(self, place, http="", password=None):
        self.http = http + ("\nauth-enabled = true" if password else "")
        self.login = {"u": "mill", "p": password} if password else {}
        super().__init__(place)
        if password:
            self.query(f"CREATE USER mill WITH PASSWORD '{password}' WITH ALL PRIVILEGES")
        self.query("CREATE DATABASE db")

    def command(self):
        """Debian's build has another name for the switch of usage reports."""
        self.place.write("influxdb.conf", f"""
            reporting-disabled = true
            reporting-enabled = false
            bind-address = "{self.other_address}"
            [meta]
            dir = "{self.place / "influxdb/meta"}"
            [data]
            dir = "{self.place / "influxdb/data"}"
            wal-dir = "{self.place / "influxdb/wal"}"
            [monitor]
            store-enabled = false
            [http]
            bind-address = "{self.address}"
            {self.http}\n""")
        return "influxd", "run", "-config", "influxdb.conf"

    def query(self, text, db="db"):
        answer = self.ask("/query", "POST", q=text, db=db, epoch="ns", **self.login)
        result = json.loads(answer)["results"][0]
        check("error" not in result, "{}: {}", text, result)
        return result.get("series", [])

    def points(self, db="db"):
        """@return (measurement, tags, fields, nanoseconds) of each point"""
        return [(series["name"], {k: v for k, v in series.get("tags", {}).items() if v},
                 {k: v for k, v in zip(series["columns"][1:], values) if v is not None}, time)
                for series in self.query("SELECT * FROM /.*/ GROUP BY *", db)
                for time, *values in series["values"]]


class VictoriaMetrics(Server):
    def command(self):
        return ("victoria-metrics", f"-httpListenAddr={self.address}", "-storageDataPath=victoria",
                "-retentionPeriod=100y", "-memory.allowedBytes=64MB",
                "-dedup.minScrapeInterval=1ms")

    def points(self):
        """As those of InfluxDB, for measurements without "_"."""
        self.ask("/internal/force_flush")
        found = {}
        for line in self.ask("/api/v1/export", **{"match[]": '{__name__!=""}'}).splitlines():
            series = json.loads(line)
            tags = series["metric"]
            name, field = tags.pop("__name__").split("_", 1)
            tags.pop("db", None)
            for ms, value in zip(series["timestamps"], series["values"]):
                found.setdefault((name, tuple(sorted(tags.items())), ms), {})[field] = value
        return [(name, dict(tags), fields, ms * 10**6)
                for (name, tags, ms), fields in sorted(found.items())]
