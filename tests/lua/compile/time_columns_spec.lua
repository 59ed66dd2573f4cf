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
