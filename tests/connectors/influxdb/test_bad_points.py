"""A bad point is found whatever the server says, and a broken server costs no point."""
import pytest

from connected import Connected
from harness import check_equal, wait_until
from series_servers import VictoriaMetrics
from web_server import serve

T0 = 1700000040000


def stored(server):
    return sorted(int(line.split()[1][2:]) for request in server.requests
                  if getattr(request, "is_taken", False) for line in request.body.splitlines())


def picky(request):
    request.is_taken = b'v="' not in request.body
    request.answer(204 if request.is_taken else 400, "" if request.is_taken else "njet")


def writer(place, server):
    return Connected(place, f'events:to_influxdb {{ url = "{server.url}", bucket = "b", '
                     'measurement = "m" }')


def points(values):
    return [{"v": v, "time": T0 + n} for n, v in enumerate(values)]


@pytest.mark.gate("ends")
@pytest.mark.parametrize("bad", [{0, 99}, set(range(5, 95)), set(range(0, 100, 2))],
                         ids=["ends", "run", "even"])
def test_each_good_point_is_written_once(place, bad):
    with serve(picky) as server:
        job = writer(place, server).feed(points("x" if n in bad else n for n in range(100)))
        job.once().exits(0).says("njet")
    check_equal((stored(server), len(job.refused())), (sorted({*range(100)} - bad), len(bad)), "rows")


def test_a_batch_of_bad_points_waits_for_a_good_one(place):
    with serve(picky) as server:
        job = writer(place, server).feed(points("xyz")).start()
        job.running.wait_for_text("refuses each row")
        check_equal(job.refused(), [], "the refused rows")
        job.feed([{"v": 7, "time": T0 + 7}]).wait_until(lambda: len(job.refused()) == 3, "they go")
        job.stop()
    check_equal(stored(server), [7], "the points")


def test_the_last_point_of_the_input_needs_no_later_one(place):
    with serve(picky) as server:
        job = writer(place, server).feed(points([1, "x"]))
        place.write("job.lua", (place / "job.lua").read_text().replace(
            'format = "json"', 'format = "json", max_records_per_batch = 1'))
        job.once().exits(0)
    check_equal((stored(server), len(job.refused())), ([1], 1), "the rows")


def test_bad_points_at_the_end_get_a_good_one_again_as_their_witness(place):
    with serve(picky) as server:
        job = writer(place, server).in_v2().feed(points([1, 2, *"x" * 30]))
        job.once().exits(0)
    check_equal((set(stored(server)), len(job.refused())), ({1, 2}, 30), "the rows")


def test_a_server_that_breaks_amid_a_search_costs_no_good_point(place):
    def breaking(request):
        return request.answer(400, "njet") if stored(server) else picky(request)
    with serve(breaking) as server:
        job = writer(place, server).in_v2().feed(points("x" if n == 70 else n for n in range(100)))
        job.once().exits(1).says("refuses each row")
        server.function = picky
        job.once().exits(0)
    check_equal((stored(server), len(job.refused())), (sorted({*range(100)} - {70}), 1), "the rows")


def test_a_server_that_refuses_all_points_gets_them_later(place):
    with serve(lambda request: request.answer(400, "unable to parse")) as server:
        job = writer(place, server).in_v2().feed(points(range(100)))
        job.once().exits(1).says("refuses each row", "unable to parse")
        server.function = picky
        job.once().exits(0)
    check_equal((stored(server), job.refused()), ([*range(100)], []), "the rows")


@pytest.mark.parametrize("answer, count", [((400, "field type conflict"), 1), ((422, "njet"), 20)])
def test_the_first_edition_believes_the_words_of_influxdb(place, answer, count):
    with serve(lambda request: request.answer(*(answer if request.body else (204, "")))) as server:
        job = writer(place, server).feed(points(range(count)))
        job.once().exits(0).says(answer[1])
    check_equal(len(job.refused()), count, "the refused rows")


@pytest.mark.parametrize("names", ["axb", "abx", "abxy"])
def test_a_long_line_repeats_no_other(place, names):
    server, tags = VictoriaMetrics(place), [n if n in "ab" else n * 600000 for n in names]
    job = Connected(place, f"""events:to_victoriametrics {{ url = "{server.url}", measurement = "m",
        tags = "t" }}""").feed({"t": tag, "v": 1, "time": T0} for tag in tags)
    job.once().exits(0)
    wait_until(lambda: len(server.points()) == 2, "the points show", pause_s=0.2)
    check_equal(len(job.refused()), len(names) - 2, "the refused rows")
    counter = b'vm_rows_inserted_total{type="influx"} '
    check_equal(server.ask("/metrics").partition(counter)[2].split()[0], b"2", "inserted rows")
