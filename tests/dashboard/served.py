"""A job that runs with --http, and a client for it."""
import http.client
import json
import re

from harness import REPOSITORY, check_equal

DEMO = (REPOSITORY / "scripts/web_dashboard.lua", "--set", "demo=yes")

SHOP = """local mill = require "tidemill"
local job = mill.job("shop", { batch = "200ms", workers = 1 })
local sales = job:file_stream("in", { format = "json" }):event_time("time", { idle = "1h" })
   :map_to_pair(function(e) return e.item, e.price or error("no price for " .. e.item) end)
sales:tumbling("1m", { emit = "update" }):sum():to_dashboard("minutes", { kind = "line" })
local sums = sales:map_with_state(function(item, price, state)
   state:update((state:get() or 0) + price)
   return item, state:get()
end, { gives = "pairs" }):named("sums")
sums:to_dashboard("sums", { kind = "bar" })
sales:values():to_dashboard("price", { kind = "number", unit = "EUR" })
sales:map(function(item, price) return { item = item, price = price } end)
   :to_dashboard("sales", { rows = 3 })
return job
"""
NOON_MS = 1577880000000  # 2020-01-01 12:00 UTC


def sell(place, *sales):
    """Add input for SHOP. A sale is (minute, item, price)."""
    (place / "in").mkdir(exist_ok=True)
    place.append("in/sales.json", "".join(
        json.dumps({"time": NOON_MS + minute * 60000, "item": item, "price": price}) + "\n"
        for minute, item, price in sales))


class Served:
    def __init__(self, place, *arguments, port=0, token=None, env=None):
        self.running = place.start("run", "--data", "data", "--http", port, *arguments,
                                   env=env or ({"TIDEMILL_HTTP_TOKEN": token} if token else {}))
        said = r"is at (http://127.0.0.1:(\d+)/)"
        self.running.wait_for_text(said)
        self.url, self.port = re.search(said, self.running.err()).groups()
        self.token = token or (place / "data/http.token").read_text().strip()

    def request(self, path, method="GET", **headers):
        """With the token, unless Authorization is given. The body is not read yet."""
        connection = http.client.HTTPConnection("127.0.0.1", int(self.port))
        connection.request(method, path, headers={
            "Authorization": f"Bearer {self.token}", "Connection": "close", **headers})
        return connection.getresponse()

    def ask(self, path, status=200, **options):
        with self.request(path, **options) as response:
            text = response.read().decode()
        check_equal(response.status, status, f"the status of {path} ({text[:200]})")
        return json.loads(text) if response.headers["Content-Type"].endswith("json") else text

    def wait_for(self, name, is_wanted):
        """The data of the first event of that name that is wanted."""
        with self.request("/events") as events:
            for line in events:
                if line == f"event: {name}\n".encode():
                    data = json.loads(events.readline().decode().removeprefix("data: "))
                    if is_wanted(data):
                        return data
        raise EOFError(self.running.err())

    def wait_for_records(self, count):
        return self.wait_for("job", lambda report: report["sums"]["records"] == count)

    def stop(self):
        return self.running.signal(15).wait().exits(0)


def shop(place, sales, *arguments, **options):
    sell(place, *sales)
    return Served(place, place.write("shop.lua", SHOP).name, *arguments, **options)
