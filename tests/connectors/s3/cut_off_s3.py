"""For tests/outages/run: a bucket that refuses all requests for a while."""
import contextlib
import itertools
import pathlib
import runpy
import types

import buckets

# Kafka's tests have a module of the same name.
proxies = runpy.run_path(str(pathlib.Path(__file__).with_name("proxy.py")))


@contextlib.contextmanager
def a_bucket(place):
    bucket, numbers = buckets.Bucket(), itertools.count()
    with proxies["Proxy"](bucket) as proxy:
        yield types.SimpleNamespace(
            source=f'job:file_stream("{bucket.url}/in/", {{format = "json", poll = "200ms"}})',
            env=proxy.env, cut=lambda: proxy.fail(proxies["FORBIDDEN"]), mend=proxy.heal,
            send=lambda text: bucket.put(f"in/{next(numbers):03}.json", text.encode() + b"\n"))


LINES = [("file_stream", a_bucket)]
AT_END = [buckets.close_shared]
