-- Goal: a warning names each column that was read as a time and is written as a number, and no
-- other. Method: the notes of plans.
local half = require "half"

---@param rest string what follows a source whose field `at` is a time
---@return string names
local function named(rest)
   local names = {}
   for i, note in ipairs(half.plan('job:file_stream("csv", { format = "csv", '
      .. 'types = { at = "time", n = "number" } })' .. rest).notes) do
      names[i] = note:match('"(.-)" was read as a time')
   end
   return table.concat(names, " ")
end

local CSV = ':to_stdout { format = "csv" }'

it("a time is followed through operators", function()
   assert.equal("at", named(":filter(function(e) return e.n > 0 end)" .. CSV))
   assert.equal("sold",
      named(":map(function(e) return { sold = e.at, at = e.at / 1000, n = e.n } end)" .. CSV))
   assert.equal("seen", named(':key_by("k"):running():summarize { seen = mill.max("at"), '
      .. 'sum = mill.sum("at") }' .. CSV))
end)

it("a column with a type or a unit, or that is left out, needs no warning", function()
   for _, option in ipairs { 'units = { at = "ms" }', 'types = { at = "integer" }',
      'columns = { "n" }' } do
      assert.equal("", named((':to_stdout { format = "csv", %s }'):format(option)))
   end
   assert.equal("at", named(':to_stdout { format = "csv", columns = { "at" } }'))
   assert.equal("", named(":to_stdout()"))
end)

it("only a table that the job creates gets a column of numbers", function()
   assert.equal("at", named(':to_sqlite { file = "a.db", table = "t", create = true }'))
   assert.equal("", named(':to_sqlite { file = "a.db", table = "t" }'))
end)

---@param rest string what follows the pairs `p`
---@return string? names of the columns that v2 writes as times
local function written(rest)
   local plan = half.plan('local p = job:file_stream("csv", { format = "csv", types = '
      .. '{ at = "time" } }):event_time("at"):key_by("k") p' .. rest .. CSV)
   for _, finding in ipairs(plan.job.edition.findings) do
      if finding.name == "time_columns" then return finding.text:match('"(.-)" is written') end
   end
end

local SEEN = ":map_values(function(v) return { seen = %s } end)"

for rest, names in pairs {
   [':running():max("at")'] = "value",
   [":running():last()"] = "at",
   [':map_keys("at"):running():count()'] = "key",
   [':map_values(function(e) return mill.pick(e, "k", "at") end)'] = "at",
   [':join(p, { within = "1m" })' .. SEEN:format("v.right.at")] = "seen",
   [':latest():join(p:latest(), { on = "k", as = "o" })' .. SEEN:format("v.o.at")] = "seen",
   [':tumbling("1m"):max("at"):join(p:tumbling("1m"):count())'] = "left",
   [SEEN:format("v.ok and v.at or nil")] = "seen",
   [SEEN:format('v.at or "never"')] = false,
   [SEEN:format("v.at + 1000")] = "seen",
   [SEEN:format("v.at - v.at % 60000")] = "seen",
   [SEEN:format("v.at - 1715558400000")] = false,
   [SEEN:format("v.at + 0")] = false,
} do
   it("v2 finds the times of " .. rest, function() assert.equal(names, written(rest) or false) end)
end
