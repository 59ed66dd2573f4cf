"""scripts/sensors.lua, from the broker to DuckDB."""
import json
import re
import signal

import duck
from harness import REPOSITORY, check_equal
from mosquitto import Broker, Subscriber, serve

SCRIPT = REPOSITORY / "scripts/sensors.lua"


def test_the_example_alerts_and_archives_through_a_kill(place):
    broker = Broker(place)
    alerts = Subscriber(broker, ("alerts/#",))
    for hours, celsius, status, end in ((10, 95, b"firing", signal.SIGKILL),
                                        (30, 20.5, b"resolved", signal.SIGTERM)):
        running = place.start("run", "--set", f"url={broker.url}", SCRIPT)
        if end == signal.SIGKILL:
            running.wait_for_text("subscribed at")
        reading = {"time": 1715558400000 + hours * 3600000, "celsius": celsius}
        broker.publish("sensors/oven", json.dumps(reading))
        serve(alerts.client, lambda: any(status in payload for _, payload in alerts.messages))
        running.signal(end).wait(may_die=True).exits(0, -signal.SIGKILL)
    check_equal({topic for topic, _ in alerts.messages}, {"alerts/oven"}, "topics")
    query = re.search("SELECT .*", SCRIPT.read_text())[0].replace("day,", "count(*), day,")
    check_equal(duck.query(place, query),
                [[1, "2024-05-13", "oven", 95], [1, "2024-05-14", "oven", 20.5]], "rows")
