"""The word count and scripts/ads.lua as batch queries in DuckDB, which keeps no state.

    duckdb_jobs.py wordcount INPUT OUTPUT DATA      writes lines "word,count"
    duckdb_jobs.py ysb INPUT OUTPUT DATA ADS        writes lines "campaign,start_ms,views"
"""
import sys
from pathlib import Path

import duckdb  # type: ignore[import]

QUERIES = {
    "wordcount": """
        SELECT word, count(*)
        FROM (SELECT unnest(string_split(line, ' ')) AS word
              FROM read_csv($files, columns = {'line': 'VARCHAR'}, delim = '\t', header = false,
                            quote = '', escape = '', auto_detect = false))
        GROUP BY word""",
    "ysb": """
        SELECT campaign_id, event_time::BIGINT // 10000 * 10000 AS start_ms, count(*)
        FROM read_json($files, format = 'newline_delimited', columns = {
            'ad_id': 'VARCHAR', 'event_type': 'VARCHAR', 'event_time': 'VARCHAR'})
        JOIN read_csv($ads, header = true, all_varchar = true) USING (ad_id)
        WHERE event_type = 'view'
        GROUP BY campaign_id, start_ms""",
}


def main(job: str, source: str, output: str, data: str, ads: str = "") -> None:
    database = duckdb.connect(config={"threads": 2, "temp_directory": data,
                                      "autoinstall_known_extensions": False})
    Path(output).mkdir()
    parameters = {"files": f"{source}/*", "rows": f"{output}/rows.csv"}
    if ads:
        parameters["ads"] = ads
    database.execute(f"COPY ({QUERIES[job]}) TO $rows (HEADER false)", parameters)


if __name__ == "__main__":
    main(*sys.argv[1:])
