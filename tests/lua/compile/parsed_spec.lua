-- Goal: the fields that travel parsed are those that the stage and the steps after it read.
local half = require "half"
local parsed = require "tidemill.compile.parsed"
local summary = require "tidemill.analysis.summary"

local function fields_of(text)
   local plan = half.plan('job:file_stream("in", { format = "json" }):event_time("t")' .. text)
   local list = parsed.fields_of(plan.stages[1].node, summary.of)
   return table.concat(list, " "), list.hash
end

it("a function with state ends the record's way", function()
   assert.equal("a b", (fields_of [[
      :key_by("k"):map_with_state(function(_, e, state) state:update(e.b) return e.a end)
      :map("c"):print()]]))
end)

it("a stage that passes records on carries what later steps read", function()
   assert.equal("account cents ok", (fields_of [[
      :drop_duplicates("id", { within = "1h" }):filter(function(e) return e.ok end)
      :key_by("account"):tumbling("1h"):sum("cents"):print()]]))
end)

it("the field that a stage sets comes first", function()
   assert.equal("x a k", (fields_of [[
      :lookup("k", { file = "known.db", query = "SELECT ?", as = "x" }):map("a"):print()]]))
end)

it("other stages carry nothing", function()
   assert.equal("", (fields_of ':key_by("k"):group_by_key():map_values("a"):print()'))
end)

it("at most 16 fields travel, and other names have another hash", function()
   local function reading(letters)
      return fields_of((':key_by("k"):map_with_state(function(_, e) return { %s } end):print()')
         :format(letters:gsub(".", "e.%0, ")))
   end
   local names, hash = reading("abcdefghijklmnopqr")
   assert.equal("a b c d e f g h i j k l m n o p", names)
   assert.is_true(hash ~= select(2, reading("bcdefghijklmnopqr")))
end)
