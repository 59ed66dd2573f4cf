--- The lines that show a stream, its description or its plot.
local display = require "tidemill.tools.display"
local engine = require "tidemill.engine"
local field_order = require "tidemill.values.field_order"
local field_summary = require "tidemill.tools.field_summary"
local format_kinds = require "tidemill.api.format_kinds"
local inspect = require "tidemill.tools.inspect"
local json = require("tidemill.values.records").json
local plot = require "tidemill.tools.plot"
local questions = require "tidemill.api.questions"
local runs = require "tidemill.tools.playground.runs"
local sample = require "tidemill.tools.sample"
local values = require "tidemill.values.values"

local M = {}

local SHOWN_MAX, OUTLINE_ROWS = 100000, 10000

--- Find the nearest node, from this one back to its source, for which f returns a value.
---@param node table?
---@param f fun(node: table): any
---@return any
local function find_back(node, f)
   while node and not f(node) do node = node.input end
   return node and f(node)
end

--- Call a function that may take long, so that Ctrl-C stops the call and not the prompt.
---@param f function
---@return any
local function stoppable(f, ...)
   local arguments, count, result = { ... }, select("#", ...), nil
   local ok, err, is_stopped = engine.call_typed(function()
      result = f(unpack(arguments, 1, count))
   end, tostring)
   if not ok then error(is_stopped and "stopped" or err, 0) end
   return result
end

--- How many rows the user has asked to see, by print(n) or take(n).
---@param node table
---@return integer?
local function count_asked(node)
   if node.output and node.format == "print" then return node.settings.rows end
   local n = find_back(node, function(one) return one.taken end)
   return n and math.max(n, sample.ROWS_SHOWN)
end

---@param node table
---@return boolean
local function is_question(node)
   return find_back(node, function(one)
      return one.question and (one.stage or one.last_stage)
   end) ~= nil
end

---@param lines string[]
---@param stream table
---@param found table
local function note_zone(lines, stream, found)
   local zone = found.shape == "windows" and found.rows[1]
      and (find_back(stream.node, function(node) return node.window end) or {}).zone
   if zone and zone ~= "UTC" then
      display.note(lines, ("the windows follow %s, but their times are shown in UTC"):format(zone))
   end
end

---@param world table
---@param stream table
---@param expression string
---@param width integer
---@return string[]
function M.rows(world, stream, expression, width)
   local count = math.min(count_asked(stream.node) or sample.ROWS_SHOWN, SHOWN_MAX)
   local is_exact = count ~= sample.ROWS_SHOWN
   local found = runs.stream(world, expression, { "show", count + 1, is_exact },
      { rows = is_exact and count or nil, is_one_batch = is_exact or is_question(stream.node) })
   local lines = stoppable(sample.lines, found, width, runs.describer(world, expression), count)
   note_zone(lines, stream, found)
   if #found.rows > SHOWN_MAX or found.is_cut and #found.rows < count then
      display.note(lines, ('the prompt shows at most %d rows or %d MiB; :export("rows.json") '
         .. "writes all"):format(SHOWN_MAX, sample.BYTES_MAX / 2 ^ 20))
   end
   return lines
end

--- A table is shown as rows in the other modes, and if it was collected and is too long for a line.
---@param value any
---@param width integer
---@return boolean?
local function needs_rows(value, width)
   if type(value) ~= "table" or rawequal(value, values.null) then return false end
   if display.mode() ~= "table" then return true end
   local text = questions.COLLECTED[value] and inspect.show(value)
   return text and (#text > width or text:find("...", 1, true) ~= nil)
end

---@param value any
---@param width integer
---@return string[]? lines nil if the value is to be shown as Lua text
function M.value(value, width)
   if not needs_rows(value, width) then return nil end
   local count, texts = values.list_length(value), {}
   for i, row in ipairs(count and value or { value }) do
      local ok, text = pcall(function() return json.encode(field_order.to_view(row)) end)
      if not ok then return nil end
      texts[i] = text
   end
   local lines = stoppable(display.lines, texts, "records", width)
   if count then display.note(lines, ("(a list of %d)"):format(count)) end
   return lines
end

--- The first n rows of a picture's stream, and one more if there is one.
---@param world table
---@param expression string
---@param n integer
---@return table found
local function first_rows(world, expression, n)
   return runs.stream(world, "(" .. expression .. "\n).stream", { "show", n + 1, true },
      { rows = n, is_one_batch = true })
end

--- The first rows tell which fields there are. If there are more rows, a second run counts all.
---@param world table
---@param picture table
---@param expression string
---@param width integer
---@return string[]
function M.describe(world, picture, expression, width)
   local found, describe = first_rows(world, expression, OUTLINE_ROWS),
      runs.describer(world, expression)
   if not found.rows[1] then return sample.lines(found, width, describe) end
   local has_more = #found.rows > OUTLINE_ROWS or found.is_cut
   found.rows[OUTLINE_ROWS + 1] = nil
   local summary, seen = stoppable(field_summary.new, found.rows, found.shape), #found.rows
   if has_more then
      found = runs.stream(world, "(" .. expression .. "\n).stream",
         { "describe", summary:outline() }, { rows = 1, is_one_batch = true })
      if not found.rows[1] then return sample.lines(found, width, describe) end
      summary:replace_tallies(questions.unpack(found.rows[1])[1])
   end
   local lines = summary:lines(width, find_back(picture.stream.node, function(node)
      return node.source and format_kinds.can(node.options.format).has_fixed_fields
   end))
   display.note(lines, ("(of %d row%s%s%s)"):format(summary.count, summary.count == 1 and "" or "s",
      found.has_ended and "" or sample.read_text(found),
      has_more and ("; only fields that occur in the first %d are listed"):format(seen) or ""))
   sample.add_failures(lines, found, describe)
   return lines
end

---@param world table
---@param picture table
---@param expression string
---@param width integer
---@return string[]
function M.plot(world, picture, expression, width)
   local found, describe = first_rows(world, expression, plot.ROWS_MAX),
      runs.describer(world, expression)
   if not found.rows[1] then return sample.lines(found, width, describe) end
   if #found.rows > plot.ROWS_MAX or found.is_cut then
      error(("plot: takes at most %d rows or %d MiB; aggregate them first, as in summarize { n = "
         .. 'mill.count(), by = "city" } or summarize { h = mill.histogram("ms", { 10, 100 }) }, '
         .. "or use take(n)"):format(plot.ROWS_MAX, sample.BYTES_MAX / 2 ^ 20), 0)
   end
   local is_ordered = find_back(picture.stream.node, function(node)
      return node.question == "sort_by" or node.ranks_batch or node.taken
   end)
   local lines = stoppable(plot.lines, found.rows, found.shape, picture.options, width,
      is_ordered ~= nil)
   if not found.has_ended then
      display.note(lines, ("(%d rows%s)"):format(#found.rows, sample.read_text(found)))
   end
   sample.add_failures(lines, found, describe)
   return lines
end

return M
