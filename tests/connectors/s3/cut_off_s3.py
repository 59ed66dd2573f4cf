"""For tests/outages: a bucket that refuses all requests for a while."""
import contextlib
import itertools
import types

import buckets
from s3_proxy import FORBIDDEN, Proxy


@contextlib.contextmanager
def a_bucket(place):
    bucket, numbers = buckets.Bucket(), itertools.count()
    with Proxy(bucket) as proxy:
        yield types.SimpleNamespace(
            source=f'job:file_stream("{bucket.url}/in/", {{format = "json", poll = "200ms"}})',
            env=proxy.env, cut=lambda: proxy.fail(FORBIDDEN), mend=proxy.heal,
            send=lambda text: bucket.put(f"in/{next(numbers):03}.json", text.encode() + b"\n"))


LINES = [("file_stream", a_bucket)]
