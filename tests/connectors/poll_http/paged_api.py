"""An API with pages of 4 records, in the styles that real ones have."""
import contextlib
import json
import urllib.parse

from web_server import serve

SIZE = 4
STYLES = {
    "link": "",
    "after": 'cursor = "id", parameter = "after"',
    "since": 'cursor = "at.s", parameter = "since"',
    "token": 'records = "data.items", next = "meta.next", parameter = "token"',
    "url": 'records = "data.items", next = "@odata.nextLink"',
    "header": 'next_header = "X-Next-Page", parameter = "page"',
}


def record(n):
    """No decoder would write it so. Three records share a second."""
    return f'{{"z":1.50,"id":{2**63 + n},"at":{{"s":{n // 3}}},"a":"]}}\\"\\u00e9\\\\","b":null}}'


def answer_page(request, style, records):
    query = dict(urllib.parse.parse_qsl(request.path.partition("?")[2]))
    records = [r for r in records if json.loads(r)["id"] > int(query.get("after", 0))
               and json.loads(r)["at"]["s"] >= int(query.get("since", 0))]
    page = int(query.get("page", query.get("token", "0").removeprefix("a+&=")))
    body, headers = "[\n " + " ,\n ".join(records[page * SIZE:][:SIZE]) + "\n]\n", {}
    more = len(records) > (page + 1) * SIZE or None
    if style in ("token", "url"):
        body = json.dumps({
            "data": {"items": "HERE"}, "meta": {"next": more and f"a+&={page + 1}"},
            "@odata.nextLink": more and f"http://{request.headers['Host']}/x?page={page + 1}",
        }).replace('"HERE"', body)
    elif more and style == "link":
        headers["Link"] = f'<?page=0>; rel="first", <?page={page + 1}>; rel="next"'
    elif style == "header":
        headers["X_Next_Page"] = page + 1 if more else ""
    request.answer(200, body, **headers)


@contextlib.contextmanager
def paged_api(style, count=0):
    """@return a server with `records`, `is_down`, and the `source` that reads it"""
    with serve(lambda r: api.is_down or answer_page(r, style, list(api.records))) as api:
        api.records, api.is_down = [record(n) for n in range(count)], False
        api.source = f'job:poll_http {{ url = "{api.url}", every = "20ms", {STYLES[style]} }}'
        yield api
