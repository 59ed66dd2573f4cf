"""What a new user writes in the wrong place gives right rows, or a message with the way on."""
import pytest

from harness import check_equal


def test_the_prompt_keeps_long_order_numbers(place):
    orders = ["2024051322001412341234567801", "2024051322001412341234567802"]
    place.write("a.csv", "order,zip\n" + "".join(f"{order},0150\n" for order in orders))
    out = place.run("repl", "-e", 'mill.file("a.csv")').exits(0).out.decode()
    check_equal([text in out for text in orders + ["0150"]], [True] * 3, out)


@pytest.mark.gate
def test_the_prompt_says_mistakes_once(place):
    place.write("a.csv", "at,n\n2024-05-13 10:00,x\n2024-05-13 11:00,y\n")
    place.run("repl", "-e", 'mill.file("a.csv", {zone = "+02:00"}):event_time("at")').says(
        "warning: file_stream: zone .* give the option to event_time")
    out = place.run("repl", "-e", 'mill.file("a.csv"):map(function(e) return e.n end)'
                    ":reduce(mill.sum)").out.decode()
    check_equal(out.count('2 records failed: needs numbers, not a string: "x"'), 1, out)
