"""Seeded tables with the columns and sizes of TPC-H, a benchmark of the Transaction Processing
Performance Council. Some columns have fewer values than in its dbgen, so that small answers have rows."""
import datetime
import random
from collections.abc import Iterator

Row = tuple[int | float | str, ...]

SEED = 1
COLUMNS = {name: [prefix + column for column in columns.split()] for name, prefix, columns in [
    ("region", "r_", "regionkey name comment"),
    ("nation", "n_", "nationkey name regionkey comment"),
    ("supplier", "s_", "suppkey name address nationkey phone acctbal comment"),
    ("customer", "c_", "custkey name address nationkey phone acctbal mktsegment comment"),
    ("part", "p_", "partkey name mfgr brand type size container retailprice comment"),
    ("partsupp", "ps_", "partkey suppkey availqty supplycost comment"),
    ("orders", "o_", "orderkey custkey orderstatus totalprice orderdate orderpriority clerk shippriority "
                     "comment"),
    ("lineitem", "l_", "orderkey partkey suppkey linenumber quantity extendedprice discount tax returnflag "
                       "linestatus shipdate commitdate receiptdate shipinstruct shipmode comment")]}
REGIONS = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"]
NATIONS = ("ALGERIA,ETHIOPIA,KENYA,MOROCCO,MOZAMBIQUE,ARGENTINA,BRAZIL,CANADA,PERU,UNITED STATES,"
           "CHINA,INDIA,INDONESIA,JAPAN,VIETNAM,FRANCE,GERMANY,ROMANIA,RUSSIA,UNITED KINGDOM,"
           "EGYPT,IRAN,IRAQ,JORDAN,SAUDI ARABIA").split(",")
WORDS = ("special requests slow barge crate early wharf invoice sealed damp heavy spare north ledger "
         "rope").split()
COLOURS = ("green forest red blue ivory plum tan navy rose lime grey mint sand teal rust gold pink "
           "coal").split()
DAYS = [str(datetime.date(1992, 1, 1) + datetime.timedelta(day)) for day in range(2600)]
SUPPLIERS_A_PART = 4


class Tables:
    def __init__(self, scale: float) -> None:
        self.chance = random.Random(SEED)
        self.between = self.chance.randint
        self.suppliers, self.customers, self.parts, self.orders = (
            max(len(NATIONS), int(count * scale)) for count in (10_000, 150_000, 200_000, 1_500_000))
        self.prices: dict[int, float] = {}  # by part

    def _pick(self, choices: str) -> str:
        return self.chance.choice(choices.split(","))

    def _text(self, words: int) -> str:
        return " ".join(self.chance.choices(WORDS, k=words))

    def _money(self, least: int, most: int) -> float:
        return self.between(least * 100, most * 100) / 100

    def _supplier_of(self, part: int, number: int) -> int:
        step = self.suppliers // SUPPLIERS_A_PART - 1
        return (part * 7 + part // self.suppliers + number * step) % self.suppliers + 1

    def _party(self, kind: str, key: int) -> Row:
        nation = key % len(NATIONS)
        return (key, f"{kind}#{key:09}", self._text(3), nation,
                f"{nation + 10}-{self.between(10**9, 10**10)}", self._money(-999, 9999))

    def _part(self, key: int) -> Row:
        row = (key, " ".join(self.chance.sample(COLOURS, 2)), f"Manufacturer#{self.between(1, 5)}",
               "Brand#" + self._pick("12,23,34,45,51"),
               " ".join(map(self._pick, ("ECONOMY,MEDIUM,PROMO", "ANODIZED,POLISHED", "BRASS,STEEL"))),
               self.chance.choice((15, self.between(1, 50))),
               " ".join(map(self._pick, ("SM,MED,LG", "BOX,CASE,BAG,PKG"))))
        self.prices[key] = self._money(900, 2000)
        return (*row, self.prices[key], self._text(2))

    def _order(self, key: int, day: int) -> Row:
        """A third of the customers have none."""
        return (key, self.between(1, self.customers * 2 // 3), "F" if day < 1200 else "O",
                self._money(900, 500_000), DAYS[day],
                self._pick("1-URGENT,2-HIGH,3-MEDIUM,4-NOT SPECIFIED,5-LOW"),
                f"Clerk#{self.between(1, 999):09}", 0, self._text(7))

    def _line(self, order: int, number: int, day: int) -> Row:
        part, quantity = self.between(1, self.parts), self.between(1 if order % 12 else 40, 50)
        shipped = day + self.between(1, 121)
        return (order, part, self._supplier_of(part, self.between(0, SUPPLIERS_A_PART - 1)), number, quantity,
                round(quantity * self.prices[part], 2), self.between(0, 10) / 100, self.between(0, 8) / 100,
                self._pick("R,A") if shipped < 1250 else "N", "F" if shipped < 1263 else "O",
                DAYS[shipped], DAYS[day + self.between(30, 90)], DAYS[shipped + self.between(1, 30)],
                self._pick("DELIVER IN PERSON,COLLECT COD,NONE"),
                self._pick("AIR,AIR REG,MAIL,RAIL,SHIP,TRUCK"), self._text(4))

    def rows(self) -> Iterator[tuple[str, Row]]:
        """Each row, after the name of its table."""
        for key, name in enumerate(REGIONS):
            yield "region", (key, name, self._text(8))
        for key, name in enumerate(NATIONS):
            yield "nation", (key, name, key // 5, self._text(9))
        for key in range(1, self.suppliers + 1):
            yield "supplier", (*self._party("Supplier", key),
                               self._text(9) if key % 13 else "Customer has Complaints")
        for key in range(1, self.customers + 1):
            yield "customer", (*self._party("Customer", key),
                               self._pick("AUTOMOBILE,BUILDING,FURNITURE,HOUSEHOLD,MACHINERY"),
                               self._text(11))
        for key in range(1, self.parts + 1):
            yield "part", self._part(key)
        for key in range(1, self.parts + 1):
            for number in range(SUPPLIERS_A_PART):
                stock = self.between(1, self.chance.choice((30, 9999)))
                yield "partsupp", (key, self._supplier_of(key, number), stock, self._money(1, 1000),
                                   self._text(18))
        for key in range(1, self.orders + 1):
            day = self.between(0, 2405)
            yield "orders", self._order(key, day)
            for number in range(1, self.between(1, 7) + 1):
                yield "lineitem", self._line(key, number, day)
