-- Goal: a state has the readings that it depends on, and no other. Method: the last stage of plans.
local half = require "half"
local lineage = require "tidemill.compile.lineage"
local readings = require "tidemill.compile.readings"

local KEY = ":key_by(function(e) return %s end)"

for steps, wanted in pairs {
   [':key_by { "a", "n" }'] = "null_keys",
   [':key_by("n")'] = "",
   [KEY:format('e.a or ""')] = "",
   [KEY:format("e.a and 1 or 2")] = "null_keys null_tests",
   [KEY:format("e.n / 10")] = "exact_keys",
   [KEY:format("e.n % 10")] = "exact_keys",
   [KEY:format("mill.number(e.n) + 1")] = "exact_keys",
   [':event_time("n")' .. KEY:format("e.n - e.n % 1000")] = "",
   [KEY:format("#tostring(e.n) % 10")] = "",
   [KEY:format("mill.json.encode { e.n }")] = "encoded_nulls",
   [KEY:format("{ 1, tonumber(e.n) }")] = "exact_keys",
   [':drop_duplicates("a"):key_by("n")'] = "earlier_null_keys",
} do
   it(("%s depends on {%s}"):format(steps, wanted), function()
      local plan = half.plan('job:file_stream("csv", { format = "csv", types = { n = "number" } })'
         .. steps .. ":running():count():to_stdout()")
      local names = {}
      for i, item in ipairs(readings.of(lineage.new(plan), plan.stages[#plan.stages].node)) do
         names[i] = item.name
      end
      table.sort(names)
      assert.equal(wanted, table.concat(names, " "))
   end)
end
