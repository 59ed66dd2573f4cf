"""scripts/stock.lua on its own data, against SQLite's answer over the rows that are left."""
import json
import sqlite3

import oracle
from harness import REPOSITORY, check, check_equal

SCRIPTS = REPOSITORY / "scripts"
TABLES = """
    CREATE TABLE orders (id PRIMARY KEY, customer, status);
    CREATE TABLE order_lines (id PRIMARY KEY, order_id, product_id, quantity, price_cents);
    CREATE TABLE products (id PRIMARY KEY, category, stock, threshold);
    CREATE VIEW sold AS
        SELECT product_id, customer, quantity * price_cents AS revenue,
            quantity * (status = 'open') AS open
        FROM order_lines JOIN orders ON order_id = orders.id WHERE status != 'cancelled'"""
WANTED = {
    "SELECT category, revenue, open FROM categories":
        """SELECT category, sum(revenue), sum(open) FROM sold JOIN products ON product_id = id
           GROUP BY category""",
    "SELECT customer, revenue FROM top":
        "SELECT customer, sum(revenue) FROM sold GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 3",
}
LOW = """SELECT id FROM products
         WHERE stock - (SELECT total(open) FROM sold WHERE product_id = id) < threshold"""


def replay(lines):
    shop = sqlite3.connect(":memory:")
    shop.executescript(TABLES)
    for event in filter(None, map(json.loads, lines)):
        name, row = event["source"]["table"], event["after"]
        if row:
            shop.execute(f"REPLACE INTO {name} ({', '.join(row)}) VALUES (:{', :'.join(row)})", row)
        else:
            shop.execute(f"DELETE FROM {name} WHERE id = :id", event["before"])
    return shop


def test_the_example_stock_follows_its_database(place):
    place.run("new", "mine", "--from", "stock").exits(0)
    lines = (SCRIPTS / "data/stock/changes.json").read_text().splitlines(keepends=True)
    (place / "in").mkdir()
    for end in range(20, len(lines) + 20, 20):
        (place / f"in/{end:03}.json").write_text("".join(lines[end - 20:end]))
        more = ["--keep-open"] if end < len(lines) else []
        place.run("run", "--once", *more, "--set", "input=in", "mine/job.lua").exits(0)
        shop, got = replay(lines[:end]), sqlite3.connect(place / "out/stock.db")
        for query, wanted in WANTED.items():
            check_equal(sorted(got.execute(query)), sorted(shop.execute(wanted)), query)
        got.close()
    alerts = list(map(json.loads, oracle.part_bytes(place / "out/alerts").splitlines()))
    check_equal({a["status"] for a in alerts}, {"firing", "resolved"}, "the statuses of the sample")
    last = {a["key"]: a["status"] for a in alerts}
    check_equal(sorted((key,) for key in last if last[key] == "firing"), sorted(shop.execute(LOW)),
                "products that run low")


def test_the_job_of_the_example_stock_has_at_most_25_lines():
    job = (SCRIPTS / "stock.lua").read_text().split("local function change(")[0] + "return job"
    lines = [line for line in job.splitlines() if line and not line.startswith("--")]
    check(len(lines) <= 25, f"{len(lines)} lines")
