--- The window after the stage of readings. To the script, its `parts` are the aggregates. It runs
--- as its `inner` node: a usual summarize, with two sums for each aggregate of readings.
---
--- A tumbling window does not wait for the watermark, which a key that has stopped would hold back
--- for all keys. It runs as with emit = "update", and drops each row until the stage of readings
--- has said that it is complete. Nothing is added after that, so a row comes once. If rows must
--- come together (together.lua), that stage says it when the window's watermark passes their end.
local aggregates = require "tidemill.operators.meters.aggregates"
local groups = require "tidemill.api.stages.groups"
local panes = require "tidemill.api.stages.panes"
local readings = require "tidemill.operators.meters.readings"
local series_rules = require "tidemill.operators.meters.series"
local summary = require "tidemill.api.stages.summary"
local together = require "tidemill.operators.meters.together"
local units = require "tidemill.api.units"
local windows = require "tidemill.operators.windows.windows"

local rawequal = rawequal

local M = {}

local COMPLETE, RECORDS = "(complete)", "(records)"

---@param series table
---@return string name of the column with the length of its pieces
local function known_of(series) return series.name .. " (ms)" end

---@param name string
---@param kind string
---@param fn function
---@param tag string? a stored column is continued only with the same one
---@return table part
local function column(name, kind, fn, tag)
   return { name = name, stored_name = tag and name .. "\0" .. tag or name, kind = kind, fn = fn }
end

--- Another aggregate, which passes over pieces.
---@param part table
---@param piece table
---@return table part
local function of_records(part, piece)
   local f = part.fn or part.kind == "count" and function() return true end
      or function(v) return v end
   return setmetatable({ field = false, fn = function(v, k)
      if not rawequal(v, piece) then return f(v, k) end
   end }, { __index = part })
end

---@param before table the node of the readings
---@return table[] parts
local function columns_of(before)
   local piece, list = before.piece, {}
   local function of_pieces(what, field)
      return function(v)
         if rawequal(v, piece) and piece.what == what then return piece[field] end
      end
   end
   for i, series in ipairs(before.series) do
      local what = readings.COMPLETE + i
      list[#list + 1] = column(series.name, "sum", of_pieces(what, "amount"), series.reads)
      list[#list + 1] = column(known_of(series), "sum", of_pieces(what, "known"), series.reads)
   end
   for _, part in ipairs(before.others) do list[#list + 1] = of_records(part, piece) end
   list[#list + 1] = column(COMPLETE, "count", of_pieces(readings.COMPLETE, "what"))
   if before.others[1] then
      list[#list + 1] = column(RECORDS, "count", function(v) return not rawequal(v, piece) end)
   end
   table.sort(list, function(a, b) return a.name < b.name end)
   return list
end

--- Give the node of a window its inner node.
---@param node table
---@param before table the node of its readings
---@param window table
function M.add_inner(node, before, window)
   node.inner = setmetatable({
      parts = columns_of(before), is_single = false,
      window = before.tells_complete and setmetatable({ emit = "update" }, { __index = window })
         or window,
   }, { __index = node })
end

--- Write the code that turns the row of columns into the result.
---@param w table
---@param node table
local function write_result(w, node)
   local before, empty = node.input, {}
   windows.head(node.inner).write(w, node.inner)
   if before.tells_complete then groups.drop_if(w, ("v[%q] == 0"):format(COMPLETE)) end
   for i, series in ipairs(before.series) do empty[i] = ("not v[%q]"):format(known_of(series)) end
   if before.others[1] then empty[#empty + 1] = ("v[%q] == 0"):format(RECORDS) end
   groups.drop_if(w, table.concat(empty, " and "))
   for _, series in ipairs(before.series) do
      local amount, known = ("v[%q]"):format(series.name), ("v[%q]"):format(known_of(series))
      local result = series.result:gsub("%u+",
         { AMOUNT = amount, KNOWN = known, UNIT = ("%.0f"):format(series.unit or 1) })
      local is_zero = series.kind == "increase" and series_rules.spans_gaps(series)
      w:add("%s = %s and %s and %s%s %s = nil", amount, amount, known, result,
         is_zero and " or 0" or "", known)
   end
   w:add(node.is_single and "v = v.value" or ("v[%q], v[%q] = nil, nil"):format(COMPLETE, RECORDS))
   w:constant("keep_object", summary.keep_object)
   w:add(summary.keep_object_code(node, "v"))
end

local HEAD = { calls = true, write = write_result }

--- What stands for the kind `windows` (api/stages.lua).
M.KIND = setmetatable({}, { __index = windows })

function M.KIND.head() return HEAD end

--- A dead letter that is retried here would give a complete row again.
function M.KIND.gather(w, node, stage)
   if node.input.tells_complete and w.segment.input.kind == "letter" then
      panes.refuse_late(w, node, "true")
   end
   windows.gather(w, node.inner, stage)
end

--- What a row waits for after its window has ended.
---@param before table the node of the readings
---@param plan table
---@return string
local function reason_to_wait(before, plan)
   local gap, kinds, doubts = units.format_duration(before.holds), {}, false
   if not before.tells_complete and before.owner.window.emit ~= "update"
      or together.is_needed(before.owner, plan) then
      return ("its rows come max_gap (%s) after the end of their window, so that each key's next "
         .. "reading can come first"):format(gap)
   end
   for _, series in ipairs(before.series) do
      local is_new = series.gap_ms > 0 and not kinds[series.kind]
      if is_new then kinds[series.kind], kinds[#kinds + 1] = true, series.kind end
      doubts = doubts or series.doubts_leaps
   end
   return ("a row waits for its key's next reading for %s, at most max_gap (%s)%s"):format(
      table.concat(kinds, " and "), gap, doubts and "; after a leap, for one more reading" or "")
end

--- Another max_gap would move the window's watermark past open windows, or back to closed ones.
--- And with fill, rows come at another moment.
function M.KIND.describe(node, plan)
   local described = windows.describe(node.inner, plan)
   local holds = node.input.holds
   if holds then
      described.settings.more_detail = (" (max_gap %s%s)"):format(
         holds > 0 and units.format_duration(holds) or "forever", node.is_filled and ", fill" or "")
      described.settings.rows_wait = holds > 0 and reason_to_wait(node.input, plan) or nil
   end
   return described
end

function M.KIND.lineage(t, node, row)
   local parts = { unpack(node.input.others) }
   for _, series in ipairs(node.input.series) do
      local kind = aggregates.describe(series)
      if series.fn and not series.field then -- its readings are found by its name
         kind = ("%s of the readings %q"):format(kind, series.name)
      end
      parts[#parts + 1] = { name = series.name, kind = kind, fn = series.fn }
      parts[#parts + 1] = { name = known_of(series), kind = "time of " .. kind, fn = series.fn }
      t:rule("max_gap", series.gap_ms > 0 and series.gap_ms or "forever")
      t:rule("forget_after", series.forget_after)
   end
   return windows.lineage(t, setmetatable({ parts = parts }, { __index = node }), row)
end

return M
