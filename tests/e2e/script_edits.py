"""Ordinary edits of a job's script, each with what it does to the meaning of the job's states.

    SAME     nothing: the rows after the edit are those of a fresh run
    ONWARD   a rule for new records; the old state is still what it says it is
    MEANS    the old state means something else, or is that of another kind of operator

A script is the text between HEAD and `return job`. A line "-- FILE rates.lua" begins a module, and
a line "-- SET name=value" gives a value with --set.
"""
SAME, ONWARD, MEANS = "same", "onward", "means"

HEAD = """local mill = require "tidemill"
local job = mill.job("j", { batch = "20ms", workers = 1 })
local src = job:file_stream("in", { format = "json" }):event_time("t", { idle = "never" })
local function is(kind) return function(e) return e.kind == kind end end
local function store(pairs, name)
   pairs:to_sqlite { file = name .. ".db", table = name, key = "k", value = "v", create = true }
end
local function rows(s, name) -- records: to files, and each as a key of a table
   s:to_files("out/" .. (name or "a"))
   store(s:map_to_pair(function(r) return mill.json.encode(r), 1 end), name or "a")
end
local function current(s, name) -- pairs: by key and window to a table
   store(s:map_to_pair(function(k, v, w)
      return mill.json.encode { k, w and w.start_ms or 0 }, mill.json.encode(v)
   end), name or "a")
end
local function out(s, name) -- pairs: to files too
   s:to_files("out/" .. (name or "a"))
   current(s, name)
end
"""

EDITS = {}


class Edit:
    def __init__(self, name, meaning, before, after):
        self.__name__, self.meaning, self.before, self.after = name, meaning, before, after


def edit(name, meaning, before, *changes):
    """@param changes: the new script; or an old text and its replacement, as often as needed"""
    after = changes[0] if len(changes) == 1 else before
    for old, new in zip(changes[::2], changes[1::2]):
        assert old in after, (name, old)
        after = after.replace(old, new)
    assert name not in EDITS, name
    EDITS[name] = Edit(name, meaning, before, after)


def swap(name, first, second, head=""):
    edit(name, SAME, f"{head}\n{first}\n{second}", f"{head}\n{second}\n{first}")


def of(expression):
    return f"function(e) return {expression} end"


USER = 'src:key_by("user")'
SHOP = 'src:key_by("shop")'
MINUTE = USER + ':tumbling("1m")'
EUROS = "src:key_by(", f'src:map({of("mill.with(e, { amount = e.amount / 100 })")}):key_by('
ADD = ':reduce(function(a, b) return a + b end)'

# --- windows --------------------------------------------------------------------------------------

SUM = f'out({MINUTE}:sum("amount"))'
SPENT = SUM.replace('"amount")', '"amount"):named("spent")')
edit("tumbling-field", MEANS, SUM, '"amount"', '"qty"')
edit("tumbling-field-in-pair", MEANS,
     f'out(src:map_to_pair({of("e.user, e.amount")}):tumbling("1m"):sum())', "e.amount", "e.qty")
edit("tumbling-sum-to-max", MEANS, SUM, ":sum", ":max")
edit("tumbling-key", MEANS, SUM, '"user"', '"shop"')
edit("tumbling-key-upper", MEANS, SUM, '"user"', of("e.user:upper()"))
edit("tumbling-size", MEANS, SUM, '"1m"', '"30s"')
edit("tumbling-filter-before", ONWARD, SUM, "src:", 'src:filter(is "buy"):')
edit("tumbling-step-between", SAME, SUM,
     ":tumbling", f':map_values({of("{ amount = e.amount }")}):tumbling')
edit("tumbling-euros-before", MEANS, SUM, *EUROS)
edit("tumbling-euros-inside", MEANS, SUM, '"amount"', of("e.amount / 100"))
edit("tumbling-euros-after", SAME, SUM, '"amount")', f'"amount"):map_values({of("e / 100")})')
edit("tumbling-name-it", SAME, SUM, SPENT)
RATES = f'local rate = {{ n = 1, s = 1 }}\nout({MINUTE}:sum({of("e.amount * rate[e.shop]")}))'
edit("tumbling-rates-table", MEANS, RATES, "n = 1, s = 1", "n = 0.01, s = 0.01")
edit("tumbling-reduce-sum-to-max", MEANS, f'out({USER}:map_values("amount"):tumbling("1m"){ADD})',
     "a + b", "math.max(a, b)")
edit("tumbling-time", MEANS, SUM.replace("src", f'job:file_stream("in", {{ format = "json", '
     f'pattern = "*.json" }}):event_time({of("e.t")}, {{ idle = "never" }})'), "e.t", "e.t - 15000")

AVG = f'out({USER}:sliding("1m", "30s"):avg("amount"))'
edit("sliding-slide", MEANS, AVG, '"30s"', '"20s"')
edit("sliding-avg-field", MEANS, AVG, '"amount"', '"qty"')
P50 = f'out({USER}:sliding("1m", "30s"):percentile("amount", 50))'
edit("percentile-50-to-90", SAME, P50, "50", "90")
edit("percentile-euros-before", MEANS, P50, *EUROS)
SESSION = f'out({USER}:session("30s"):summarize {{ x = mill.sum("amount"), n = mill.count() }})'
edit("session-gap", MEANS, SESSION, '"30s"', '"15s"')
edit("session-sum-to-max", MEANS, SESSION, "mill.sum", "mill.max")
edit("session-key-pair", MEANS, SESSION, 'key_by("user")', 'key_by { "user", "shop" }')

X, Y = 'x = mill.sum("amount")', 'y = mill.sum("qty")'
ROW = f"out({MINUTE}:summarize {{ {X}, {Y} }})"
edit("summarize-add", MEANS, ROW, Y, Y + ', a = mill.min("amount")')
edit("summarize-remove", SAME, ROW, X + ", ", "")
edit("summarize-reorder", SAME, ROW, f"{X}, {Y}", f"{Y}, {X}")
edit("summarize-rename", SAME, ROW, "x =", "total =")
edit("summarize-exchange-names", MEANS, ROW, "x =", "z =", "y =", "x =", "z =", "y =")
edit("summarize-sum-to-max", MEANS, ROW, "x = mill.sum", "x = mill.max")
edit("summarize-sum-to-avg", MEANS, ROW, "x = mill.sum", "x = mill.avg")
edit("summarize-field", MEANS, ROW, '"amount"', '"id"')
LARGE = ROW.replace(Y, f'y = mill.count({of("e.amount > 100")})')
edit("summarize-threshold", MEANS, LARGE, "> 100", "> 500")
edit("summarize-threshold-included", MEANS, LARGE, "> 100", ">= 100")
edit("summarize-threshold-turned", SAME, LARGE, "e.amount > 100", "100 < e.amount")
edit("sum-to-summarize", MEANS, SUM, 'sum("amount")', f"summarize {{ {X} }}")

TOP = f"""out({MINUTE}:top(2, "amount"):map_values(function(list)
   local ids = {{}}
   for i, e in ipairs(list) do ids[i] = e.id end
   return ids
end))"""
edit("top-smaller-n", SAME, TOP, "top(2", "top(1")
edit("top-larger-n", MEANS, TOP, "top(2", "top(5")
edit("top-field", MEANS, TOP, '"amount"', '"qty"')
KEYS = ROW.replace("})", '}:top_keys(1, "x"))')
edit("top_keys-n-and-field", SAME, KEYS, '1, "x"', '2, "y"')
edit("top_keys-added", SAME, ROW, KEYS)

FILL = f'out({USER}:tumbling("1m", {{ fill = "previous" }}):summarize {{ {X} }})'
edit("fill-added", ONWARD, SUM, '"1m"', '"1m", { fill = 0 }')
edit("fill-previous-to-zero", ONWARD, FILL, '"previous"', "0")
edit("fill-previous-rename", MEANS, FILL, "x =", "total =")

OWN = f"""out({MINUTE}:aggregate {{
   init = function() return {{ sum = 0, n = 0 }} end,
   add = function(s, e) s.sum, s.n = s.sum + e.amount, s.n + 1 return s end,
   merge = function(a, b) return {{ sum = a.sum + b.sum, n = a.n + b.n }} end,
   result = function(s) return s.sum end }})"""
edit("aggregate-add", MEANS, OWN, "e.amount", "e.qty")
edit("aggregate-result", SAME, OWN, "return s.sum end", "return s.sum / s.n end")
edit("aggregate-two-statements", SAME, OWN, "s.sum, s.n = s.sum + e.amount, s.n + 1",
     "s.sum = s.sum + e.amount s.n = s.n + 1")

# --- branches -------------------------------------------------------------------------------------

QTY = f'out({MINUTE}:sum("qty"), "b")'
VIEWS = 'out(src:filter(is "view"):key_by("user"):running():sum("amount"))'
swap("swap-by-field", SUM, QTY)
swap("swap-by-key", f"out({MINUTE}:count())", f'out({SHOP}:tumbling("1m"):count(), "b")')
swap("swap-by-filter", VIEWS, VIEWS.replace("view", "buy").replace('"))', '"), "b")'))
swap("swap-named", SPENT, QTY.replace('"qty")', '"qty"):named("y")'))
swap("swap-by-captured-value", 'above(100, "a")', 'above(500, "b")',
     f'local function above(n, name) out({MINUTE}:sum({of("e.amount > n and 1 or 0")}), name) end')
HIGHEST = ':map_keys(function() return "all" end):running():max()'
swap("swap-chains-by-filter", *(
    f'current(src:filter(is "{kind}"):key_by("user"):running():count(){HIGHEST}, "{name}")'
    for kind, name in (("view", "a"), ("buy", "b"))))
edit("swap-and-change-one", MEANS, f"{SUM}\n{QTY}",
     QTY + "\n" + SUM.replace('"amount"', of("e.amount / 100")))
edit("branch-added-above", SAME, SUM, f'out({SHOP}:tumbling("1m"):sum("qty"), "b")\n{SUM}')
edit("branch-replaced", MEANS, SPENT, '"user"', '"shop"', "spent", "revenue")
UNION = f"""local views = src:filter(is "view"):map_to_pair({of("e.user, e.qty")})
local buys = src:filter(is "buy"):map_to_pair({of("e.user, e.amount")})
out(views:union(buys):running():sum())"""
edit("union-swap", SAME, UNION, "views:union(buys)", "buys:union(views)")
edit("union-one-side", MEANS, UNION, "e.qty", "-e.qty")
edit("union-one-side-as-the-other", MEANS, UNION, "e.qty", "e.amount")
edit("union-exchange-fields", MEANS, UNION, "e.qty", "e.x", "e.amount", "e.qty", "e.x", "e.amount")

# --- running results, and what else keeps events --------------------------------------------------

RUN = f'out({USER}:running():sum("amount"))'
edit("running-euros-before", MEANS, RUN, *EUROS)
edit("running-sum-to-max", MEANS, RUN, ":sum", ":max")
edit("running-ttl", SAME, RUN, "running()", 'running { ttl = "1h" }')
edit("running-summarize-rename", SAME, ROW.replace('tumbling("1m")', "running()"), "x =", "total =")
edit("running-reduce-sum-to-max", MEANS, f'out({USER}:map_values("amount"):running(){ADD})',
     "a + b", "math.max(a, b)")
edit("count-other-list", MEANS, f'out({USER}:flat_map_values({of("e.items")}):running():count())',
     "e.items", "e.tags")
edit("count-elements-for-records", MEANS, f"out({USER}:running():count())",
     ":running", f':flat_map_values({of("e.items")}):running')
EMITS = """out(src:flat_map_to_pair(function(e, emit)
   if e.kind == "buy" then emit(e.user, e.amount) else emit(e.user, e.qty) end
end):running():sum())"""
edit("emit-exchange-cases", MEANS, EMITS, '"buy"', '"view"')
edit("emit-filter", ONWARD, EMITS.replace(" else emit(e.user, e.qty)", ""), '"buy"', '"view"')
edit("emit-turn-cases", SAME, EMITS, "==", "~=", "e.qty", "e.x", "e.amount", "e.qty",
     "e.x", "e.amount")

DUP = f'rows(src:drop_duplicates("id", {{ within = "1h" }}):map({of("{ e.id, e.t }")}))'
edit("duplicates-key-pair", MEANS, DUP, '"id"', of("{ e.shop, e.id }"))
edit("duplicates-key-other", MEANS, DUP, '"id"', '"qty"')
edit("duplicates-within", SAME, DUP, '"1h"', '"10s"')

JOIN = f"""local views = src:filter(is "view"):map_to_pair({of("e.user, { id = e.id }")})
local buys = src:filter(is "buy"):map_to_pair({of("e.user, { id = e.id }")})
rows(views:join(buys, {{ within = "30s" }}):map(function(k, v)
   return {{ view = v.left.id, buy = v.right and v.right.id, shop = v.left.shop }}
end))"""
edit("join-swap-sides", SAME, JOIN, "views:join(buys", "buys:join(views",
     "view = v.left.id, buy = v.right and v.right.id", "view = v.right.id, buy = v.left.id")
edit("join-within", SAME, JOIN, '"30s"', '"16s"')
edit("join-to-outer", MEANS, JOIN, ":join", ":left_outer_join")
edit("join-key", MEANS, JOIN, "e.user", "e.shop")
edit("join-carry-field", MEANS, JOIN, "{ id = e.id }", "{ id = e.id, shop = e.shop }")
edit("join-carry-less", SAME, JOIN.replace("id = e.id", "id = e.id, n = e.qty"), JOIN)
PRICED = f"""local views = src:filter(is "view"):map_to_pair({of("e.user, e.amount")})
local buys = src:filter(is "buy"):map_to_pair({of("e.user, e.qty")})
out(buys:join_latest(views):map_values({of("e.left * (e.right or 0)")}):running():sum())"""
edit("join_latest-right-value", MEANS, PRICED, "e.amount", "e.amount / 100")
edit("join_latest-sum-after", MEANS, PRICED, "e.left *", "e.left +")

MATCH = f"""rows({USER}:match({{ {{ "v", is "view" }},
   {{ "b", {of('e.kind == "buy" and e.amount > 100')} }} }}, {{ within = "1m" }})
   :map({of("{ e.key, e.v.id, e.b.id }")}))"""
edit("match-threshold", ONWARD, MATCH, "> 100", "> 500")
edit("match-within", ONWARD, MATCH, '"1m"', '"10s"')
edit("match-add-step", MEANS, MATCH, '{ "b",', '{ "w", is "view" }, { "b",')
edit("match-key", MEANS, MATCH, 'key_by("user")', 'key_by("shop")')

ALERT = f"""rows({USER}:map_values("amount")
   :alert {{ when = {of("e > 500")}, silent_after = "1h" }})"""
edit("alert-threshold", ONWARD, ALERT, "> 500", "> 850")
edit("alert-hold", ONWARD, ALERT, "silent_after", 'hold = "20s", silent_after')
edit("alert-euros", MEANS, ALERT, *EUROS, "> 500", "> 5")
edit("alert-key", MEANS, ALERT.replace('"1h"', '"100s"'), '"user"', '"shop"')

ASK = 'src:lookup("user", { file = "side.sqlite", query = "SELECT a FROM t WHERE k = ?", ' \
    'ttl = "1h" })'
LOOK = f'rows({ASK}:map({of("{ e.id, e.t, e.answer }")}))'
edit("lookup-query", SAME, LOOK, "SELECT a", "SELECT b")
edit("lookup-key", SAME, LOOK, '"user"', '"shop"')
edit("lookup-query-before-sum", MEANS,
     f'out({ASK}:key_by("shop"):running():sum({of("e.answer and e.answer.a or 0")}))',
     "SELECT a", "SELECT b AS a")

STATE = f"""out({USER}:map_with_state(function(k, e, s)
   s:update((s:get() or 0) + e.amount)
   return k, s:get()
end, {{ gives = "pairs", order = "arrival" }}))"""
edit("state-sum-to-max", MEANS, STATE, "(s:get() or 0) + e.amount",
     "math.max(s:get() or 0, e.amount)")
edit("state-number-to-table", MEANS, STATE, "s:update((s:get() or 0) + e.amount)",
     "local v = s:get() or { sum = 0 } v.sum = v.sum + e.amount s:update(v)")
edit("state-row-gets-field", SAME, STATE, "k, s:get()", "k, { total = s:get(), id = e.id }")
edit("state-local-for-value", SAME, STATE, "s:update((s:get() or 0) + e.amount)",
     "local total = s:get() if not total then total = 0 end s:update(total + e.amount)")
UPDATE = f"""out({USER}:map_values("amount"):update_state_by_key(function(values, total)
   for _, n in ipairs(values) do total = (total or 0) + n end
   return total
end))"""
edit("update_state-fold", MEANS, UPDATE, "+ n", "+ 2 * n")
edit("update_state-renamed-local", SAME, UPDATE, "total", "sum")

TABLE = f"""{USER}:running():summarize {{ {X}, {Y} }}:map_values({of("{ x = e.x, y = e.y }")})
   :to_sqlite {{ file = "a.db", table = "a", key = "k", create = true }}"""
edit("columns-add", SAME, TABLE, "y = e.y", "y = e.y, z = e.x + e.y")
edit("columns-rename", SAME, TABLE, "{ x = e.x", "{ total = e.x")
CSV = f'src:map({of("{ id = e.id, amount = e.amount }")}):to_files("out/a", {{ format = "csv" }})'
edit("columns-csv", SAME, CSV, "amount = e.amount", "cents = e.amount, user = e.user")

# --- captured values, helper functions, modules and --set -----------------------------------------

NET = f"""local TAX, UNUSED = 0.25, 1
local function net(cents) return cents * (1 - TAX) end
out({USER}:running():sum({of("net(e.amount)")}))"""
edit("captured-number", MEANS, NET, "0.25", "0.5")
edit("captured-unused", SAME, NET, "0.25, 1", "0.25, 2")
edit("captured-renamed", SAME, NET, "TAX", "VAT", "net", "without_tax", "cents", "n")
edit("captured-written-out", SAME, NET, "(1 - TAX)", "0.75")
edit("captured-table-reordered", SAME, RATES, "n = 1, s = 1", "s = 1, n = 1")
edit("captured-table-unused-field", SAME,
     f'local o = {{ per = 100, title = "a" }}\nout({MINUTE}:sum({of("e.amount / o.per")}))',
     '"a"', '"b"')
edit("captured-name-of-field", MEANS,
     f'local field = "amount"\nout({MINUTE}:sum({of("e[field]")}))', '"amount"', '"qty"')
edit("helper-body", MEANS, NET, "1 - TAX", "1 + TAX")
edit("helper-inlined", SAME, NET, "net(e.amount)", "e.amount * (1 - TAX)")
edit("helper-gets-check", SAME, NET,
     "return cents", 'if not cents then error("no amount") end return cents')
edit("layout-and-comments", SAME, NET, "local TAX", "-- Rates of 2024.\n\n\nlocal TAX",
     ":running", "\n   :running", "return cents", "\n   -- without tax\n   return cents")
edit("name-to-function", SAME, RUN, '"amount"', of("e.amount"), '"user"', of("e.user"))
edit("key_by-to-map_to_pair", SAME, RUN,
     f'out(src:map_to_pair({of("e.user, e.amount")}):running():sum())')
edit("field-added-before", SAME, RUN, "src:", f'src:map({of("mill.with(e, { n = 1 })")}):')
edit("field-set-in-copy", MEANS, RUN,
     "src:", "src:map(function(e) e = mill.copy(e) e.amount = e.qty return e end):")
TIERS = f"""local function points(n)
   if n > 500 then return 3 elseif n > 200 then return 2 end
   return 1
end
out({USER}:running():sum({of("points(e.amount)")}))"""
edit("cases-value", MEANS, TIERS, "return 3", "return 5")
edit("cases-in-one-expression", SAME, TIERS,
     "if n > 500 then return 3 elseif n > 200 then return 2 end",
     "do return n > 500 and 3 or n > 200 and 2 or 1 end")
edit("cases-in-other-order", SAME, TIERS, "n > 500 then return 3 elseif n > 200",
     "n <= 200 then return 1 elseif n <= 500", "return 1\n", "return 3\n")
edit("default-added", SAME, RUN, '"amount"', of("e.amount or 0"))
LOOP = f"""local WEIGHT = 1
local function weigh(e)
   local sum = 0
   for _, n in ipairs(e.items) do sum = sum + n * WEIGHT end
   return sum
end
out({USER}:running():sum(weigh))"""
edit("loop-captured-number", MEANS, LOOP, "WEIGHT = 1", "WEIGHT = 2")
edit("loop-helper-moved", SAME, "local function unused() end\n" + LOOP,
     "local function unused() end\n", "", "out(", "local function unused() end\nout(")
edit("loop-renamed-locals", SAME, LOOP, "WEIGHT", "W", "local sum = 0", "\nlocal sum = 0 -- all")
edit("loop-rewritten", SAME, LOOP, "_, n in ipairs(e.items) do", "i = 1, #e.items do",
     "n * W", "e.items[i] * W")
MODULE = f"""local money = require "money"
out({USER}:running():sum({of("money.euros(e.amount)")}))
-- FILE money.lua
local M = {{ PER_EURO = 100 }}
function M.euros(cents) return cents / M.PER_EURO end
function M.show(euros) return euros .. " EUR" end
return M"""
edit("module-value", MEANS, MODULE, "= 100", "= 10")
edit("module-function", MEANS, MODULE, "cents / M.PER_EURO", "math.floor(cents / M.PER_EURO)")
edit("module-other-function", SAME, MODULE, " EUR", " euros")
edit("module-made-of-helper", SAME, f'out({USER}:running():sum({of("e.amount / 100")}))', MODULE)
SET = f"""local per, least = tonumber(mill.arg("per", "1")), tonumber(mill.arg("least", "0"))
out(src:filter({of("e.amount >= least")}):key_by(mill.arg("key", "user"))
   :running():sum({of("e.amount / per")}))
-- SET per=1"""
edit("set-factor", MEANS, SET, "per=1", "per=100")
edit("set-key", MEANS, SET, "per=1", "key=shop")
edit("set-filter", ONWARD, SET, "per=1", "least=300")
edit("set-as-default", SAME, SET, "per=1", "key=user")

# --- changing rows --------------------------------------------------------------------------------

LATEST = f'current({USER}:map_values("amount"):latest())'
edit("latest-value", MEANS, LATEST, '"amount"', '"qty"')
edit("latest-key", MEANS, LATEST, '"user"', '"shop"')
edit("latest-ttl", SAME, LATEST, "latest()", 'latest { ttl = "1h" }')
edit("latest-function-after", SAME, LATEST, "latest()", f'latest():map_values({of("e / 100")})')
BY_SHOP = f'current({USER}:latest():map_keys("shop"):running():sum("amount"))'
edit("latest-sum-euros-before", MEANS, BY_SHOP, *EUROS)
edit("latest-sum-row-key", MEANS, BY_SHOP, '"user"', '"id"')
edit("latest-sum-field", SAME, BY_SHOP, '"amount"', '"qty"')
edit("latest-sum-group", SAME, BY_SHOP, '"shop"', '"kind"')
edit("latest-sum-to-max", MEANS, BY_SHOP, ":sum", ":max")
edit("latest-sum-filter-after", SAME, BY_SHOP,
     ":map_keys", ':filter(function(_, e) return e.kind == "buy" end):map_keys')
edit("latest-put-before-sum", MEANS, RUN.replace("out(", "current("),
     ":running", ":latest():running")
edit("latest-reduce", SAME, BY_SHOP.replace(':running():sum("amount")',
     f':map_values("amount"):running(){ADD}'), "a + b", "math.max(a, b)")
edit("latest-summarize-rename", SAME,
     BY_SHOP.replace('sum("amount")', f"summarize {{ {X}, {Y} }}"), "x =", "total =")
edit("latest-window-field", SAME, BY_SHOP.replace("running()", 'tumbling("1m")'),
     '"amount"', '"qty"')
swap("latest-swap", LATEST, f'current({USER}:map_values("qty"):latest(), "b")')
DEBEZIUM = """current(src:map(function(e) return { op = "u", after = e } end)
   :debezium { key = "user" }:map_values("amount"))"""
edit("debezium-key", MEANS, DEBEZIUM, '"user"', '"shop"')
edit("debezium-key-as-list", SAME, DEBEZIUM, '"user"', '{ "user" }')
edit("debezium-column-after", SAME, DEBEZIUM, '"amount"', '"qty"')
CHANGES = f"""current({USER}:map_values("amount"):latest():changes()
   :map_to_pair({of('"all", e.new - (e.old or 0)')}):running():sum())"""
edit("changes-difference", MEANS, CHANGES, "or 0)", "or 0) / 2 + 1")
edit("changes-layout", SAME, CHANGES, ":changes", "\n   :changes")

ROWS = f"""local users = {USER}:latest():map_keys("shop")
local shops = {SHOP}:map_values("qty"):latest()
current(users:join(shops):map_to_pair(function(_, v) return v.left.user, v.right end))"""
edit("rows-join-right-value", MEANS, ROWS, '"qty"', '"amount"')
edit("rows-join-key", SAME, ROWS, 'map_keys("shop")', 'map_keys(function() return "n" end)')
edit("rows-join-swap-sides", SAME, ROWS, "users:join(shops)", "shops:join(users)",
     "v.left.user, v.right", "v.right.user, v.left")
edit("rows-join-function-after", SAME, ROWS, "v.right end", "v.right * v.left.amount end")
edit("rows-join-with-events", MEANS, ROWS.replace(f'{USER}:latest():map_keys("shop")', SHOP)
     .replace("v.left.user", "v.left.t"), '"qty"', '"amount"')
PARTNERS = f"""local users = {USER}:latest()
local buyers = src:filter(is "buy"):key_by("user"):latest()
current(users:join(buyers):map_keys(function() return "all" end):running():count())"""
edit("rows-join-to-outer", MEANS, PARTNERS, ":join", ":left_outer_join")
edit("rows-join-sum-swap-sides", SAME, PARTNERS.replace("count()", f'sum({of("e.left.qty")})'),
     "users:join(buyers)", "buyers:join(users)", "e.left", "e.right")

OF_TOTALS = f'current({USER}:running():sum("amount"){HIGHEST})'
edit("after-running-first-field", MEANS, OF_TOTALS, '"amount"', '"qty"')
edit("after-running-first-key", MEANS, OF_TOTALS, '"user"', '"shop"')
edit("after-running-function-between", SAME, OF_TOTALS,
     ":map_keys", f':map_values({of("e / 100")}):map_keys')
edit("after-running-max-to-min", MEANS, OF_TOTALS, ":max", ":min")
edit("after-running-top_keys", SAME,
     f'current({USER}:running():summarize {{ {X}, {Y} }}:top_keys(2, "x"))', '2, "x"', '2, "y"')
OF_UPDATES = OF_TOTALS.replace("running():sum", 'tumbling("1m", { emit = "update" }):sum') \
    .replace(":max", ":sum")
edit("after-updates-first-field", MEANS, OF_UPDATES, '"amount"', '"qty"')
edit("after-updates-function-between", MEANS, OF_UPDATES,
     ":map_keys", f':map_values({of("e / 100")}):map_keys')
edit("after-updates-layout", SAME, OF_UPDATES, ":map_keys", " -- of all users\n   :map_keys")
edit("after-window-first-field", MEANS, f'current({MINUTE}:sum("amount"){HIGHEST})',
     '"amount"', '"qty"')
edit("corrected-window-field", MEANS,
     f'current({USER}:tumbling("1m", {{ correct_for = "10m" }}):sum("amount"))',
     '"amount"', '"qty"')
