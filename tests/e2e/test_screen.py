"""What a person sees who types at `tidemill repl`."""
import re

import pytest

from harness import REPOSITORY, check, check_equal
from screen import Screen, plain

ORDERS = "id,user,price\n1,ann,3.5\n2,bob,12\n3,ann,20\n"


@pytest.mark.gate
def test_the_screen_is_as_the_page_shows_it(place):
    page = (REPOSITORY / "docs/reference/prompt.md").read_text("utf-8")
    shown = re.search(r"^```text\n(.*?)^```$", page, re.M | re.S)[1]
    place.write("orders.csv", ORDERS)
    with Screen(place, "repl") as s:
        s.ends_with("mill>").type('orders = mill.file("orders.csv")', "Enter").shows("N ms\nmill>")
        s.type("orders:filt", "Tab").type("(function(e) return e.", "Tab").ends_with(shown)
        check_equal(s.text(), plain(shown), "the screen")
        s.type("pr", "Tab").type(" > 15 end)", "Enter").ends_with("""
mill> orders:filter(function(e) return e.price > 15 end)
 id | user | price
----+------+-------
  3 | ann  |    20
(1 row)
N ms
mill>""")
        s.type('save "large.lua"', "Enter").ends_with("""
mill> save "large.lua"
large.lua is saved; its test: # 1 passed, 0 failed
N ms
mill>""")
        s.type("?keys", "Enter").shows("mill> ?keys\nstream:keys()\n   ")


@pytest.mark.gate
def test_several_lines_come_back_and_tabs_are_kept(place):
    with Screen(place, "repl") as s:
        s.ends_with("mill>").type("function f(x)", "Enter").ends_with("mill> function f(x)\n   ..")
        s.type("return 2 * x", "Enter").ends_with("   .. return 2 * x\n   ..")
        s.type("end", "Enter").ends_with("""
mill> function f(x)
   .. return 2 * x
   .. end
N ms
mill>""")
        s.type("", "Up").ends_with("N ms\nmill> function f(x)\nreturn 2 * x\nend")
        s.type("", "C-c").ends_with("end^C\nmill>").type("x = ").ends_with("end^C\nmill> x =")
        s.type("", "C-c").ends_with("""
end^C
mill> x = ^C
mill>""")
        s.paste("for i = 1, 2 do\n\tprint(i, f(i))\nend").ends_with("""
mill> for i = 1, 2 do
        print(i, f(i))
end""")
        s.type("", "Enter").ends_with("end\n1       2\n2       4\nN ms\nmill>")
        s.type("print('on') while true do end", "Enter").shows("\non")
        s.type("", "C-c").ends_with("on\n^Cerror: stopped\nN ms\nmill>")


@pytest.mark.gate
def test_a_narrow_terminal_shows_all(place):
    place.write("orders.csv", ORDERS)
    with Screen(place, "repl", columns=20) as s:
        s.ends_with("mill>").type('mill.file("orders.csv")', "Enter").shows("(3 rows)\nN ms\nmill>")
        s.type(":fil", "Tab").type("(function(e) return e.", "Tab").ends_with("""
mill> :filter(functi
on(e) return e.
id     price
user
mill> :filter(functi
on(e) return e.""")
        s.type("user == 'bob' end)", "Enter").ends_with("""
 id | user | price
----+------+-------
  2 | bob  |    12
(1 row)
N ms
mill>""")


def test_tab_in_an_upper_row_leaves_the_rows_below(place):
    place.write("orders.csv", ORDERS)
    with Screen(place, "repl", columns=30) as s:
        s.ends_with("mill>").type('x = mill.file("orders.csv")', "Enter")
        s.shows("(3 rows)\nN ms\nmill>")
        s.type("x:map(function(e) return e., string.rep('-', 30) end)")
        s.type("", "C-a", *["Right"] * 27).type("", "Tab").ends_with("""
mill> x:map(function(e) return
 e., string.rep('-', 30) end)
id     price  user
mill> x:map(function(e) return
 e., string.rep('-', 30) end)""")
        s.type("id", "Enter").shows(" e.id, string.rep")


@pytest.mark.gate
def test_a_running_job_leaves_a_narrow_terminal_clean(place):
    with Screen(place, "repl", columns=40) as s:
        s.ends_with("mill>").type("mill.stream{7}", "Enter").shows("(1 row)\nN ms\nmill>")
        s.type('save "seven.lua"', "Enter").shows("0 failed\nN ms\nmill>")
        s.type("run", "Enter").shows("\nbatch ").type("", "C-c").ends_with("\nN ms\nmill>")
        check("records/s" not in s.text(), "the live line is still there:\n{}", s.text())
