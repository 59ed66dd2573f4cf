"""The page as a person uses it: clicks and keys go in, and what it shows is compared with the
input. One browser serves all steps, because starting it takes longer than they do."""
import json
import re

from browser import Browser
from harness import check, check_equal
from served import SHOP, Served, sell, shop

MARKUP = "<img src=x onerror=alert(1)></script>"


def card(title):
    return f"section[aria-label='{title}']"


def read_charts(place, browser):
    browser.reads("h1, #status", ["shop", "live"])
    browser.reads(f"{card('sums')} li", ["tea 1,230", "salt 7"])
    sell(place, (2, MARKUP, 615), (2, "salt", 1.5), (2, "<b>free</b>", None))
    browser.reads(f"{card('sums')} li", ["tea 1,230", f"{MARKUP} 615", "salt 8.5"])
    browser.reads(f"{card('price')} .figure > *", ["1.5", "EUR"])
    browser.reads(f"{card('sales')} td + td", ["salt", "1.5", MARKUP, "615", "tea", "1,200"])
    browser.reads(f"{card('minutes')} li", [f"{MARKUP} 615", "salt 1.5", "tea 1,200"])
    browser.reads(".y", ["0", "500", "1K", "1.5K"])
    check_equal(browser.value("document.querySelector('.c2 .curve').getAttribute('d')"),
                "M0.00 98.00L50.00 20.00", "the line of tea, in percent of the axes")
    check_equal(browser.value("document.images.length"), 0, "elements made of records")
    check_equal(browser.value(r"""(() => { const p = document.createElement("p");
        patch(p, h("b", {}, "a\u202eb\u061c\u05d0")); return p.textContent; })()"""),
                "a\\u202Eb\\u061C\u05d0", "controls of direction")


def use_keys(browser):
    browser.press(*["Tab"] * 8, "ArrowLeft", "ArrowLeft")  # six tabs, the theme, the first chart
    browser.reads(".cursor, .legend b", ["2020-01-01 12:00:00 UTC", "–", "7", "30"])
    browser.press("2")
    browser.reads(f"{card('Records')} b", ["7"])
    browser.reads(f"{card('Watermark')} .title", "2020-01-01 12:02:00")
    browser.reads(f"{card('Lag')} li", ["unread 0 B"])
    browser.reads(f"{card('Delays')} li span", ["processing", "scheduling"])
    browser.reads(f"{card('Outputs')} .pill", ["up"] * 4)


def read_graph_and_errors(place, browser):
    browser.click("nav a", "Graph")
    browser.reads(".box.fails text", ["map_to_pair", "shop.lua:4"])
    browser.reads("tr", "map_to_pair at shop.lua:4 67 66 1 0")
    browser.wait("document.querySelectorAll('.edge.flows').length",  # sell until all edges flow
                 lambda count: count == 10 or sell(place, (2, "yeast", 1)))
    browser.click("nav a", "Errors")
    browser.reads(".failure pre", "no price for <b>free</b>")
    browser.reads(".failure", "in/sales.json:7")
    browser.reads(f"{card('Troubles')} pre", ["1 waits in data/dead_letters"])


def unlock(browser, token):
    browser.click("#unlock input")
    browser.call("Input.insertText", text=token[:-1])
    browser.press("Enter")
    browser.reads(".problem", "refused this token")
    browser.press(token[-1], "Enter")


def look_up_states(browser, job):
    browser.click("nav a", "State")
    unlock(browser, job.token)
    browser.wait("document.querySelector('#lookup select').focus() ?? true")
    browser.press("s")  # the operator "sums"; the windows come first
    browser.reads("tbody tr:first-child", ['"<img src=x onerror=alert(1)></script>" 615'])
    browser.click("button", "Next page")
    browser.reads("tbody tr:first-child", ['"item 49" 1'])
    browser.click("#lookup input")
    browser.press("t", "e", "Enter")
    browser.reads("tbody tr", ['"tea" 1230'])


def reload_script(place, browser):
    browser.click("nav a", "Script")
    browser.reads(".listing", 'unit = "EUR"')
    browser.reads("#changes", "The file matches the running script")
    place.write("shop.lua", "return nothing(")
    browser.click("button", "Reload")
    browser.reads("[role=status] .problem", "shop.lua:1")
    browser.reads("#changes .problem", "shop.lua:1")
    place.write("shop.lua", SHOP.replace("EUR", "DKK"))
    browser.click("button", "Compare again")
    browser.reads(".verdict", "The results")
    browser.click("button", "Reload")
    browser.reads(".success", "Reloaded")
    browser.reads(".listing", 'unit = "DKK"')
    browser.click(".version + .version")
    browser.click("button", "Go back to 2")
    browser.reads(".version[aria-current]", "running")
    browser.reads(".listing", 'unit = "EUR"')
    browser.click("nav a", "Charts")
    browser.reads(f"{card('sums')} li", "tea 1,230")


def use_a_phone(browser):
    red = r"+getComputedStyle(document.body).backgroundColor.match(/\d+/)"
    browser.look(360, 700, "dark")
    browser.wait(red, lambda value: value < 50)
    browser.press("t")
    browser.wait(red, lambda value: value > 200)
    for key, tab in enumerate(["charts", "job", "graph", "errors", "state", "script"], 1):
        browser.press(str(key))
        browser.reads(f"#tab-{tab} .card", "")
        check_equal(browser.value("document.documentElement.scrollWidth"), 360, f"width of {tab}")


def outlive_the_job(place, browser, job):
    job.stop()
    browser.reads("#status", ["offline"])
    again = Served(place, "shop.lua", port=job.port)
    browser.reads("#status", ["live"])
    urls = browser.value("performance.getEntriesByType('resource').map((r) => r.name)")
    check(urls and all(url.startswith(job.url) for url in urls), "the page fetched {}", urls)
    again.stop()


def open_from_elsewhere(place, browser):
    job = Served(place, "shop.lua", "--http-host", "mill.example", token="sesame")
    browser.open(f"{job.url}?first")
    browser.reads("h1, #status", ["tidemill", "locked"])
    browser.open(f"{job.url}#token=sesame")
    browser.reads("h1, #status", ["shop", "live"])
    check_equal(browser.value("location.href"), job.url, "the address bar")


def test_a_person_clicks_through_the_page(place):
    job = shop(place, [(0, "tea", 10), (0, "salt", 7), (0, "tea", 20), (1, "tea", 1200)])
    with Browser(place) as browser:
        browser.open(job.url)
        read_charts(place, browser)
        use_keys(browser)
        sell(place, *[(2, f"item {i:02}", 1) for i in range(60)])
        job.wait_for_records(67)
        read_graph_and_errors(place, browser)
        look_up_states(browser, job)
        reload_script(place, browser)
        use_a_phone(browser)
        outlive_the_job(place, browser, job)
        open_from_elsewhere(place, browser)


LIMITS = """local mill = require "tidemill"
local job = mill.job("shop", { batch = "200ms", workers = 1 })
local sales = job:file_stream("in", { format = "json" })
sales:to_dashboard("line", { kind = "line", time = "time", value = "price", unit = "EUR",
   threshold = { dear = 40, ["<b>too</b> dear"] = %d } })
sales:to_dashboard("bar", { kind = "bar", key = "item", value = "price", threshold = 50 })
return job
"""


def test_thresholds_are_in_the_scale_of_their_chart(place):
    def styles(selector, name):
        return browser.value(f"[...document.querySelectorAll({selector!r})]"
                             f".map((e) => e.style.getPropertyValue({name!r}))")
    sell(place, (0, "tea", 10), (1, "salt", 25))
    job = Served(place, place.write("shop.lua", LIMITS % 80).name)
    with Browser(place) as browser:
        browser.open(job.url)
        browser.reads(f"{card('bar')} li", ["salt 25", "tea 10", "threshold 50"])
        browser.reads(".threshold span", ["dear 40 EUR", "<b>too</b> dear 80 EUR"])
        browser.reads(".y", ["0", "20", "40", "60", "80"])
        check_equal(styles(".threshold", "top"), ["50%", "0%"], "the lines")
        check_equal(styles(".bars li, .mark", "--length"), ["50%", "100%", "20%", "100%"], "bars")
        place.write("shop.lua", LIMITS % 60)
        place.run("reload", "--data", "data").exits(0)
        browser.reads(".threshold span", ["dear 40 EUR", "<b>too</b> dear 60 EUR"])
        browser.reads(f"{card('line')} .legend b", ["25 EUR"])
    job.stop()


AXES = """local mill = require "tidemill"
local job = mill.job("shop", { batch = "200ms", workers = 1 })
local rows = job:file_stream("in", { format = "json" })
rows:to_dashboard("room", { kind = "line", time = "time", value = "room",
   threshold = { warm = 24, fire = 400, frost = -90 } })
rows:to_dashboard("meter", { kind = "line", time = "time", value = "meter", unit = "kWh" })
return job
"""


def test_axes_fit_their_lines_and_have_dates_and_zones(place):
    march_28_ms = 1585353600000  # 2020, in UTC. Berlin goes over to summer time 25 hours later
    place.write("in/rows.json", "".join(
        json.dumps({"time": march_28_ms + i * 36 * 3600000, "room": 20 + i, "meter": 123456789 + i})
        + "\n" for i in range(3)))
    job = Served(place, place.write("shop.lua", AXES).name)
    with Browser(place) as browser:
        browser.call("Emulation.setTimezoneOverride", timezoneId="Europe/Berlin")
        browser.open(job.url)
        browser.reads(f"{card('room')} .y", ["20", "21", "22", "23", "24"])
        browser.reads(".threshold, .far", ["warm 24", "↓ frost -90", "↑ fire 400"])
        browser.reads(f"{card('room')} .title span", ["2020-03-31 02:00:00 UTC+2"])
        browser.reads(f"{card('room')} .zone", ["UTC+1, then UTC+2"])
        browser.reads(f"{card('room')} .x", ["2020-03-29", "2020-03-30", "2020-03-31"])
        browser.reads(f"{card('meter')} .y", "123,456,789.5")
        check(browser.value("""[...document.querySelectorAll(".y")].every((label) =>
            label.getBoundingClientRect().x > label.closest(".card").getBoundingClientRect().x)"""),
              "a label is outside its card")
        browser.call("Emulation.setTimezoneOverride", timezoneId="America/St_Johns")
        browser.reads(f"{card('room')} .title span", ["2020-03-30 21:30:00 UTC-2:30"])
        browser.press("2")
        browser.wait("document.querySelector('.x').innerText",
                     lambda text: re.fullmatch(r"\d\d:\d\d(:\d\d)?\n\d{4}-\d\d-\d\d", text))
    job.stop()


def test_a_change_is_shown_before_its_reload_and_marked_after_it(place):
    job = shop(place, [(0, "tea", 4), (0, MARKUP, 9)])
    job.wait_for_records(2)
    line = f"   state:update((state:get() or 0) + math.min(price, 5)) -- {MARKUP}"
    place.write("shop.lua", SHOP.replace("   state:update((state:get() or 0) + price)", line))
    with Browser(place) as browser:
        browser.open(f"{job.url}#token={job.token}")
        browser.reads("#status", ["live"])
        browser.press("6")
        browser.reads(".marked.text .c0", [" ".join(f"+{line}".split())])
        browser.reads(".verdict", "The results differ for the 2 records")
        browser.reads("#changes tr", 'state "sums" 1 0 0 1')
        browser.reads(".examples .c0", MARKUP)
        check_equal(browser.value("document.images.length"), 0, "elements made of text")
        browser.click("button", "Reload")
        browser.reads("#changes", "The file matches the running script")
        [mark] = job.wait_for("job", lambda report: report["reloads"])["reloads"]
        check_equal(mark["batch"], job.ask("/script")[0]["epoch"], "the batch of the mark")
        browser.press("2")
        browser.reads(f"{card('Delays')} .reload", ["reload"])
    job.stop()


ALERTS = """local mill = require "tidemill"
local job = mill.job("shop", { batch = "200ms", workers = 1 })
job:file_stream("in", { format = "json" }):event_time("time", { max_delay = "0s", idle = "never" })
   :map_to_pair(function(e) return e.item, e.price end)
   :alert{ when = function(price) return price > 100 end }:named("Dear"):to_files("out")
return job
"""


def test_the_page_lists_what_fires_also_after_a_crash(place):
    sell(place, (0, MARKUP, 1500), (1, "tea", 200), (1, "salt", 5), (2, "salt", 5))
    job = Served(place, place.write("shop.lua", ALERTS).name)
    first = f"{MARKUP} firing 2020-01-01 12:00:00 UTC 1,500"
    with Browser(place) as browser:
        browser.open(job.url)
        browser.reads(f"{card('Dear')} tbody tr", [first, "tea firing 2020-01-01 12:01:00 UTC 200"])
        check_equal(browser.value("document.images.length"), 0, "elements made of keys")
        job.running.kill()
        job = Served(place, "shop.lua")
        browser.open(job.url)
        browser.wait("location.href", lambda url: url == job.url)
        browser.reads(f"{card('Dear')} .title span", ["2 firing"])
        sell(place, (3, "tea", 1), *((4, f"{n:02}" + "x" * 400, 101) for n in range(50)),
             (5, "salt", 5))
        browser.reads(f"{card('Dear')} p", ["And 31 more, which began later."])
        browser.reads(f"{card('Dear')} tbody tr:first-child", [first])
        browser.reads("nav [href='#charts'] .pill", ["51"])
    job.stop()
