-- Goal: what a step reads beside its row is found, however its function gets there. Method: the
-- last nodes of scripts.
local changing = require "changing"
local moments = require "tidemill.api.moments"

local TABLES = 'local a = mill.table("a.csv", { key = "k" }) local b = mill.table("b.csv", '
   .. '{ key = "k" }) '

local function of_filter(before, body)
   local text = TABLES .. before .. " rows():filter(function(k, v) " .. body .. " end)"
   return moments.of_results(changing.node(text))
end

local function paths(moment)
   local list = {}
   for i, t in ipairs(moment.tables) do list[i] = t.path end
   return table.concat(list, " ")
end

it("the clock is found in helpers, and under other names", function()
   assert.is_true(of_filter("local late = mill.passed", "return late(v)").awaits)
   assert.is_true(of_filter("local m = { day = || -> mill.today() }", "return m.day()").awaits)
   assert.is_true(of_filter("", "return os.date('%H') == '08'").reads_clock)
end)

it("a field of that name, and a time that is given, are not the clock", function()
   local moment = of_filter("", "return v.passed and os.date('%H', v.today) and os.time(v)")
   assert.is_falsy(moment.may_await or moment.reads_clock)
end)

it("only the tables that it reads count", function()
   assert.equal("b.csv", paths(of_filter("local all = { a = a, b = b }", "return all.b[k]")))
   assert.equal("a.csv b.csv", paths(of_filter("local all = { a, b }", "return all[v][k]")))
end)

it("among more functions than the analysis follows, all that can be reached counts", function()
   local moment = of_filter("local rules = {} for i = 1, 3000 do rules[i] = || -> i end "
      .. "rules[3001] = v -> a[v] and mill.passed(v)", "return rules[k](v)")
   assert.is_true(moment.may_await)
   assert.equal("a.csv", paths(moment))
end)

it("an aggregate's functions read, combine, or make its result", function()
   local node = changing.node(TABLES .. "rows():running():aggregate { init = f, merge = f, "
      .. "add = |_, v| -> a[v], result = v -> b[v] }")
   assert.same({ "", "a.csv", "b.csv" }, {
      paths(moments.of_reader(node)), paths(moments.of_folds(node)),
      paths(moments.of_results(node)),
   })
end)
