"""One job feeds another through a bucket."""
from buckets import Bucket
from harness import check_equal
from linked import Linked


def test_a_reader_notices_an_object_that_was_deleted_unread(place):
    bucket = Bucket()
    url = f"{bucket.url}/mid"
    link = (f'to_files("{url}", {{ format = "stream" }})',
            f'file_stream("{url}", {{ format = "stream", %s }})')
    cut = Linked(place, "events", 's:map("n")', "records", link=link)

    def once(name, *words):
        return place.run("run", "--once", *words, f"{name}.lua", env=bucket.env)

    for n in range(5):
        cut.add({"n": n})
        once("writer").exits(0)
        if n == 0:
            once("reader").exits(0)
    keys = bucket.keys("mid/part-")
    second = bucket.get(keys[1])
    for key in keys[0], keys[1], keys[3]:
        bucket.delete(key)
    once("reader").exits(3).says("that are missing")
    bucket.put(keys[1], second)
    once("reader", "--accept-loss", url).exits(0).says("that are missing")
    check_equal(cut.rows(), [0, 1, 2, 4], "the rows")
