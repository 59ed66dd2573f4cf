"""format = "influx" reads a line as InfluxDB does."""
import random

import inlet
from harness import REPOSITORY, Skip, check_equal
from series_servers import OPENER, InfluxDB

SAMPLES = REPOSITORY / "tests/formats/influx"


def test_a_job_and_influxdb_read_the_same_points(place):
    if not SAMPLES.exists():
        raise Skip("this build has no format influx")
    from influx_samples import line, point
    chance = random.Random(3)
    body = "".join(line(point(chance, n, ["\n"])) for n in range(200)).encode()
    inlet.write(place, "listen('http://127.0.0.1:0', { format = 'influx' })")
    server, running = InfluxDB(place), inlet.start(place)
    for url in server.url, f"http://127.0.0.1:{running.port}":
        OPENER.open(f"{url}/write?db=db", body).close()
    inlet.finish(place, running, 200)
    rows = {row["time"]: row for row in inlet.rows(place)}
    for name, tags, fields, time in server.points():
        row = rows.pop(time)
        floats = {k: float(fields[k]) for k, v in row["fields"].items() if isinstance(v, float)}
        check_equal(list(row.values()), [name, tags, fields | floats, time], "a point")
    check_equal(rows, {}, "points that the server lacks")
