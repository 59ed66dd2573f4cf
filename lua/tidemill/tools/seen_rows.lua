--- Makes a test for a script (job:test) of the first records of its own input, and of the rows that
--- they give now.
local exact_rows = require "tidemill.tools.exact_rows"
local format_kinds = require "tidemill.api.format_kinds"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local launch_module = require "tidemill.tools.launch"
local literal = require "tidemill.tools.literal"
local records = require "tidemill.values.records"
local tester = require "tidemill.tools.tester"

local M = {}

local SAMPLES = format_kinds.code("samples")

local COUNT, TRIES = 10, 20 -- records of a test; sets to try, as the first may give no rows

--- Return the names of the fields of all rows, since a row may lack some.
local function fields_of(rows)
   return grid.find_columns({ unpack(rows, 1, COUNT * TRIES) }, function(_, row)
      return grid.fields_in_order(row, records.json.decode(row))
   end)
end

--- A record that becomes a text again keeps the digits of its numbers.
local function decode(row, becomes_text)
   return (becomes_text and exact_rows.as_written or records.json.decode)(row)
end

--- Some records of a source, as t:input wants them; nil if they cannot be written again.
local function records_of(rows, node, first, last)
   local format, list = node.options.format, {}
   if #rows == 0 then return {} end
   if node.keyed then return nil end
   if format_kinds.can(format).lines_are_json then
      return { unpack(rows, first, math.min(last, #rows)) }
   end
   local lines_of = SAMPLES[format].lines_of
   if not lines_of and not node.gives_values and format and format ~= "text" then return nil end
   for i = first, math.min(last, #rows) do list[#list + 1] = decode(rows[i], lines_of) end
   return lines_of and lines_of(list, fields_of(rows), node.options, inspect.show) or list
end

--- Return the name by which a test gives a source its input; nil if the name is not unique.
local function name_of(plan, source)
   if #plan.sources == 1 then return "" end
   local name = source.node.name or source.node.target
   for _, other in ipairs(plan.sources) do
      if other ~= source and (other.node.name or other.node.target) == name then return nil end
   end
   return name ~= "" and name or nil
end

--- The input of one source, as t:input wants it.
local function write_input(name, list)
   local texts = {}
   for i, record in ipairs(list) do texts[i] = literal.write(record, true) end
   local begin = name == "" and "t:input(" or ("t:input_to(%s, "):format(literal.write(name))
   return ("   %s%s)\n"):format(begin, table.concat(texts, ",\n      "))
end

local function write_test(job, inputs, rows)
   local texts = {}
   for i, row in ipairs(rows) do
      texts[i] = ("      %s,\n"):format(literal.write(exact_rows.reduced(row), true))
   end
   return ('\n%s:test("rows that were seen", function(t)\n%s   t:advance()\n   t:expect {\n%s   }\n'
      .. "end)\n"):format(job, table.concat(inputs), table.concat(texts))
end

--- Run the job on some records of its sources.
---@return table? inputs, table? rows; nil if a source cannot be given its records
local function try(prepare, seen, first, last)
   local launch, plan = prepare()
   local batch, inputs = {}, {}
   for i, source in ipairs(plan.sources) do
      local name = name_of(plan, source)
      batch[i] = name and records_of(seen[i], source.node, first, last)
      if not batch[i] then return nil end
      inputs[i] = write_input(name, batch[i])
   end
   local err, came = tester.run_steps(launch, plan, { { batch = batch } }, { mode = "test" })
   if err then error(err, 0) end
   return inputs, came[1] or {}
end

--- @param spec table the script (tools/launch.lua); its text ends with `return job`
--- @param job string the job's variable
--- @param rows_of function(node) -> list of JSON: the first records of a source
--- @return string? text of the test; nil if no test can be made
function M.write(spec, job, rows_of)
   local function prepare()
      spec.fingerprint, spec.is_running = nil, nil
      return launch_module.prepare(spec)
   end
   local _, plan = prepare()
   local seen = {}
   for i, source in ipairs(plan.sources) do
      if source.node.no_input then return nil end
      seen[i] = rows_of(source.node)
   end
   for i = 0, TRIES - 1 do
      local inputs, rows = try(prepare, seen, i * COUNT + 1, (i + 1) * COUNT)
      if not inputs then return nil end
      if #rows > 0 then return write_test(job, inputs, rows) end
   end
end

return M
