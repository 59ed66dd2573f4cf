-- Goal: a ledger follows exactly what the functions on its way read. Method: plans of scripts.
-- tests/operators/changes/clock.case has the refusals.
local changing = require "changing"
local following = require "tidemill.compile.following"

local DUE = ":filter(|_, t| -> mill.passed(t))"

local function followed(text)
   local list = {}
   for i, ledger in ipairs(changing.plan(text).ledgers) do list[i] = following.show(ledger) end
   return list
end

it("a ledger beside one that follows the clock does not, and gets no reruns", function()
   local text = "local r = rows() r" .. DUE .. ":to_stdout() r:map_values(f):to_stdout()"
   assert.same({ "; they follow the clock", "" }, followed(text))
   local skipping = 0
   for _, segment in ipairs(changing.plan(text).segments) do
      if segment.skips_reruns then skipping = skipping + 1 end
   end
   assert.equal(1, skipping)
end)

it("the functions of events before a producer do not count", function()
   assert.same({ "" }, followed("keyed" .. DUE .. ":latest():to_stdout()"))
end)

it("the functions that a join or a lookup is given count", function()
   assert.equal("; they follow the clock", followed("rows():join(rows(), "
      .. "{ on = || -> mill.today(), as = 'd' }):to_stdout()")[1])
   assert.equal("; they follow the clock", followed("rows():lookup(|| -> mill.today(), "
      .. "{ url = 'http://127.0.0.1:1/{key}', as = 'p' }):to_stdout()")[1])
end)

it("in the first edition, a table is followed only if it says so", function()
   local text = 'local t = mill.table("t.csv", { key = "k", corrects = %s }) '
      .. "rows():filter(k -> t[k]):to_stdout()"
   assert.same({ "" }, followed(text:format "nil"))
   assert.same({ "; they follow side tables" }, followed(text:format "true"))
end)
