"""The job of changes.lua in Pathway.

    pathway_changes.py INPUT OUTPUT     writes lines "weight,country,orders,cents"

Its streaming mode never ends on files. So it reads all input as one commit, and stores no state.
"""
import sys
from pathlib import Path

import pathway as pw  # type: ignore[import]

NUMBERS = {"old_id": "/before/id", "new_id": "/after/id", "customer": "/after/customer",
           "cents": "/after/cents", "lsn": "/source/lsn"}
TEXTS = {"country": "/after/country", "op": "/op"}


def main(source: str, output: Path) -> None:
    columns = {name: pw.column_definition(dtype=kind, default_value=kind())
               for kind, names in ((int, NUMBERS), (str, TEXTS)) for name in names}
    events = pw.io.jsonlines.read(source, schema=pw.schema_builder(columns), mode="static",
                                  json_field_paths=NUMBERS | TEXTS)
    events = events.with_columns(key=pw.if_else(events.op == "d", events.old_id, events.new_id))
    rows = events.groupby(events.key).reduce(events.key, row=pw.reducers.argmax(
        events.lsn, pw.make_tuple(events.customer, events.cents, events.country)))
    rows = rows.select(rows.key, customer=rows.row[0], cents=rows.row[1], country=rows.row[2])
    orders, customers = rows.filter(rows.cents > 0), rows.filter(rows.country != "")
    sold = orders.join(customers, orders.customer == customers.key).select(
        customers.country, orders.cents)
    totals = sold.groupby(sold.country).reduce(sold.country, orders=pw.reducers.count(),
                                               cents=pw.reducers.sum(sold.cents))
    output.mkdir()
    with open(output / "rows.csv", "w", encoding="ascii") as file:
        pw.io.subscribe(totals, lambda key, row, time, is_addition: print(
            1 if is_addition else -1, row["country"], row["orders"], row["cents"], sep=",",
            file=file))
        pw.run(monitoring_level=pw.MonitoringLevel.NONE)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
