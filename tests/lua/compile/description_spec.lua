-- Goal: C gets of a plan what it needs, as plain values.
-- Method: what is described of small jobs.
local half = require "half"
local description = require "tidemill.compile.description"

--- What C gets of a job; in its text, f is a function.
local function described(text)
   return description.of(half.plan((text:gsub("%f[%w]f%f[%W]", "function(a, b) return a end"))))
end

it("stages come after those that they read from, and say how they combine", function()
   local stages = described("values:map_to_pair(f):update_state_by_key(f):top(3, f):print() "
      .. "values:reduce(mill.max):print() values:count():print()").stages
   local rows = {}
   for i, s in ipairs(stages) do
      rows[i] = { s.kind, s.combine, s.global or false, s.has_seal, s.keyed or false,
         s.settings and s.settings.top_count or 0 }
   end
   assert.same({
      { "update", "lua", false, false, true, 0 }, { "top", "lua", true, false, true, 3 },
      { "tables", "max", true, false, false, 0 }, { "tables", "count", true, false, false, 0 },
   }, rows)
   assert.is_false(stages[3].settings.emits_if_empty)
   assert.is_true(stages[4].settings.emits_if_empty)
   assert.is_true(described("values:reduce(f):print()").stages[1].has_seal)
end)

it("a plan is described in numbers, strings and booleans", function()
   local function check(value, path)
      if type(value) == "table" then
         for name, inner in pairs(value) do check(inner, path .. "." .. tostring(name)) end
      else
         assert.is_true(type(value) ~= "function" and type(value) ~= "userdata", path)
      end
   end
   local plan = described "lines:map(f):count():print() values:for_each_batch(f)"
   check(plan, "plan")
   assert.equal("test", plan.name)
   assert.equal(1000, plan.options.batch)
end)

it("sources and outputs are described as they were told", function()
   local plan = described([[
      job:text_file_stream("logs", { pattern = "*.log", new_files_only = true,
         max_bytes_per_batch = "4KiB", max_records_per_batch = 5 }):print(3)
      values:map_to_pair(f):save_as_text_files("out", "txt")
      values:to_files("rolled", { roll = "64MiB" })
      values:to_files("timed", { roll = "10m", format = "text" })
      values:for_each_batch(f, { timeout = "5s" })
      job:stdin{ format = "json", strict = true }:print()]])
   assert.same({
      { kind = "queue", operator = 2, target = "", detail = "", received = false, values = true,
         bytes_max = 0, records_max = 0, settings = {}, format = "text", strict = false,
         skips_nulls = false, awaits = {} },
      { kind = "files", operator = 3, target = "logs", detail = "pattern=*.log new_files_only",
         received = false, values = false, bytes_max = 4096, records_max = 5,
         settings = { pattern = "*.log", new_files_only = true, by_name = false,
            position_of = "text_file_stream:\nfile_stream:", chooses_start = true },
         format = "text", strict = false, skips_nulls = false, awaits = {} },
      { kind = "stdin", operator = 10, target = "", detail = "", received = true, values = false,
         bytes_max = 0, records_max = 0, settings = {}, format = "json", strict = true,
         skips_nulls = false, awaits = {} },
   }, plan.sources)
   local outputs = {}
   for i, o in ipairs(plan.outputs) do
      outputs[i] = { o.kind, o.detail, o.target, o.keyed, o.any_order, o.settings }
   end
   assert.same({
      { "print", "print", "stdout", false, true, { rows = 3 } },
      { "save_as_text_files", "text suffix=txt", "out", true, false, { suffix = "txt" } },
      { "to_files", "json", "rolled", false, false,
         { roll_ms = 0, roll_bytes = 2 ^ 26, bytes_max = 0 } },
      { "to_files", "text", "timed", false, false,
         { roll_ms = 600000, roll_bytes = 0, bytes_max = 0 } },
      { "for_each_batch", "rows", "", false, false, { timeout_ms = 5000 } },
      { "print", "print", "stdout", false, true, { rows = 10 } },
   }, { unpack(outputs, 1, 6) })
   assert.equal("save_as_text_files at job.lua:3", plan.outputs[2].label)
end)

it("an operator has its name, what it reads, and what it does to the number of records", function()
   local operators = described([[lines:union(values):named("both", { was = "old" })
      :map(f):flat_map(f):count():print()]]).operators
   assert.same({ "both", "old" }, { operators[3].name, operators[3].was })
   assert.same({ 1, 2 }, operators[3].inputs)
   local roles = {}
   for i, operator in ipairs(operators) do roles[i] = operator.role end
   assert.same({ "source", "source", "union", "single", "flat", "stage", "output" }, roles)
end)

local PAIRS, TIMED = "values:map_to_pair(f)", 'values:event_time("t"):map_to_pair(f)'

for text, is_by_batch in pairs {
   ["values:window('2s'):print()"] = true, ["values:count_by_window('2s'):print()"] = true,
   ["values:count():print()"] = true, ["values:top(3, f):print()"] = true,
   ["values:transform(f):print()"] = true, ["values:glom():print()"] = true,
   ["values:for_each_batch(f)"] = true, ["lines:save_as_text_files('a')"] = true,
   [PAIRS .. ":reduce_by_key(f):print()"] = true, [PAIRS .. ":group_by_key():print()"] = true,
   [PAIRS .. ":update_state_by_key(f):print()"] = true,
   [PAIRS .. ":join(" .. PAIRS .. "):print()"] = true,
   ["values:count() values:map(f):to_files('a')"] = false,
   [PAIRS .. ":map_with_state(f):print()"] = false, [PAIRS .. ":running():count():print()"] = false,
   [TIMED .. ":tumbling('1m'):count():print()"] = false,
} do
   it("says whether a step works on whole batches: " .. text, function()
      assert.equal(is_by_batch, described(text).is_by_batch)
   end)
end
