--- The stage that makes pieces of each key's readings (engine/operators/meters/readings.c). Only
--- the window of window.lua reads it. Its node has:
---
---     series   the window's aggregates of readings: each a tidemill.Series
---     others   the window's other aggregates; if there are any, records are passed on
---     owner    the window's node
---     piece    {what, amount, known}: a piece. The loop gives this table in place of a record
local abi = require "tidemill.abi"
local arithmetic = require "tidemill.values.arithmetic"
local conditions = require "tidemill.api.conditions"
local groups = require "tidemill.api.stages.groups"
local panes = require "tidemill.api.stages.panes"
local results = require "tidemill.api.results"
local series_rules = require "tidemill.operators.meters.series"
local states = require "tidemill.operators.meters.states"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.api.stages.summary"
local together = require "tidemill.operators.meters.together"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"

local ffi = abi.ffi

ffi.cdef [[int mill_bundle_add(struct mill_shuffle *s, uint32_t *recent, const struct buffer *key,
   const double *numbers, uint32_t width, uint32_t origin);]] -- of bundles.h

local M = {}

--- What a group is. A piece adds the number of its series, from 1.
M.RECORD, M.COMPLETE = 0, 1

local EXACT_MAX = 2 ^ 53
local LATE_ID = -1 -- as in readings.c

--- Convert a reading that is no plain number within its range, or refuse it.
---@param x any
---@param low number
---@param high number
---@return number
local function to_reading(x, low, high)
   if type(x) ~= "number" or x - x ~= 0 then x = results.to_measure(x, true) end
   if x < low then
      error(("a counter cannot be below 0: %.17g; for a gauge, use time_avg or integral")
         :format(x), 0)
   elseif x >= high then
      error(("a counter must be below %s: %.17g"):format(high < EXACT_MAX and "rolls_over_at"
         or "2^53, or small increases would be lost", x), 0)
   end
   return x
end

local SAYS_FALSE = conditions.SAYS_FALSE

--- Refuse a text that says false, since each text is true.
---@param text string
---@param field string?
local function check_state(text, field)
   if SAYS_FALSE[text] then
      error(('the text %q would count as true. Give the source types = { %s = "boolean" }, or '
         .. "time_in a function that compares the text"):format(text, field or "NAME"), 0)
   end
end

local NUMBER = [[
   if X then
      if type(X) ~= "number" or not (X >= LOW and X < HIGH) then X = to_reading(X, LOW, HIGH) end
      n = n + 2
   end]]
local CONDITION = [[
   if type(X) == "string" then check_state(X, FIELD) end
   X = X and not rawequal(X, null) and 1 or 0 n = n + 2]]
local FIELD_CONDITION = 'if X == nil or X == "" then X, lacks = nil, true else ' .. CONDITION
   .. " end"
local SKIPPING_CONDITION = "if X == nil then lacks = true else " .. CONDITION .. " end"

--- All functions run first, so a record for which one fails is in no series.
local PUT = [[
   local C, s, key, value, write_key, pack, to_reading, null, type, rawequal, error, f,
      recent, numbers, unread, say_unread, check_state = ...
   return function(k, v, time, origin, own_time)
      local n, lacks = %d, false
      %s
      if n == 0 then return lacks end
      write_key(key, k)
      local failure
      %s
      if failure ~= 0 then error("the record is larger than 16 MiB", 0) end
      return lacks
   end]]

--- Whether readings travel in bundles (bundles.h). After a union, the order of those with one time
--- would then depend on the workers.
---@param node table
---@return boolean
local function has_bundles(node)
   local before = node.input
   while before.input and not before.stage do before = before.input end
   return not node.others[1] and (before.stage ~= nil or not before.inputs)
end

--- Whether a late record counts for a series. Its reading would else be missing from all windows
--- until the next change.
---@param series tidemill.Series
---@return boolean
local function takes_late(series) return series.gap_ms == 0 end

---@param node table
---@return boolean
local function any_takes_late(node)
   for _, series in ipairs(node.series) do
      if takes_late(series) then return true end
   end
   return false
end

---@param node table
---@param is_late boolean?
---@return string code that shuffles x1, x2 and so on, and sets `failure`
local function write_code(node, is_late)
   local lines = {}
   if has_bundles(node) and not is_late then
      local width = #node.series
      for i = 1, width do lines[i] = ("numbers[%d] = x%d or 0 / 0"):format(width + i, i) end
      return ("numbers[%d] = time %s failure = C.mill_bundle_add(s, recent, key, numbers, %d, "
         .. "origin)"):format(width, table.concat(lines, " "), width)
   end
   for i, series in ipairs(node.series) do
      lines[i] = ("if x%d then C.mill_pack_number(value, %.0f) C.mill_pack_number(value, x%d) end")
         :format(i, series.id, i)
   end
   local head = is_late and ("C.mill_pack_array(value, n + 2) C.mill_pack_number(value, %d) "
      .. "C.mill_pack_number(value, own_time)"):format(LATE_ID) or "C.mill_pack_array(value, n)"
   return ("C.mill_buffer_clear(value) %s %s %s "
      .. "failure = C.mill_shuffle_timed(s, key, value, time, origin)"):format(head,
      table.concat(lines, " "), node.others[1] and not is_late and "pack(value, v)" or "")
end

---@param series table
---@return string code that makes a reading of X, or nil
local function check_code(series)
   if series.reads == "condition" then
      return series.field and FIELD_CONDITION or series.skips and SKIPPING_CONDITION or CONDITION
   end
   return (series.field and "if X == nil then lacks = true end " or "") .. NUMBER
end

---@param node table
---@param series table
---@param i integer
---@return string code that reads x<i>
local function read_code(node, series, i)
   local is_counter = series.reads == "counter"
   local names = {
      X = "x" .. i, LOW = is_counter and "0" or "-1.7976931348623157e308",
      HIGH = is_counter and ("%.0f"):format(series.rolls_over_at or EXACT_MAX) or "(1 / 0)",
      FIELD = series.field and summary.quoted(series.field) or "nil",
   }
   local part = { name = series.name, fn = series.fn, field = series.field,
      kind = series.reads ~= "condition" and "sum" or series.kind }
   return summary.take(node, part, i, ("f[%d]"):format(i)) .. " "
      .. check_code(series):gsub("%f[%w]%u+%f[%W]", names)
end

---@param node table
---@param series tidemill.Series
---@param linker table
---@param stage integer
---@return function|false that returns a record's reading
local function reader_of(node, series, linker, stage)
   if not series.fn then return false end
   if series.reads ~= "condition" or series.field then return series.fn end
   local label = ("%s at %s"):format(step_names.of(node), node.line)
   if not series.skips then return states.taking_all(series.fn, label) end
   return states.skipping(series.fn, label, function()
      return linker:table(stage).pointer.needed_ms > 0
   end)
end

--- Make the functions that give a record's readings to the stage: `put`, and `put_late` for a late
--- record. They return whether the record lacks a field that an aggregate names.
local function make_put(linker, node, stage)
   local read, read_late, functions, ids = {}, {}, {}, {}
   for i, series in ipairs(node.series) do
      read[i], ids[i] = read_code(node, series, i), series.id
      read_late[i] = takes_late(series) and read[i] or "local x" .. i
      functions[i] = reader_of(node, series, linker, stage)
   end
   for _, other in ipairs(node.others) do
      if other.field then
         functions[#functions + 1] = other.fn
         read[#read + 1] = ("if f[%d](v) == nil then lacks = true end"):format(#functions)
      end
   end
   local recent, numbers = ffi.new("uint32_t[65536]"), ffi.new("double[?]", 2 * #ids + 1, ids)
   local function compile(count, lines, write)
      return assert(loadstring(PUT:format(count, table.concat(lines, " "), write),
         "=tidemill.readings"))(abi.C, linker:shuffle_of(node), linker.key, linker.value,
         values.key, values.pack, to_reading, values.null, type, rawequal, error, functions, recent,
         numbers, arithmetic.unread, results.say_unread, check_state)
   end
   return { put = compile(node.others[1] and 1 or 0, read, write_code(node)),
      put_late = any_takes_late(node) and compile(0, read_late, write_code(node, true)) }
end

---@param w table
---@param node table
---@param stage integer
function M.gather(w, node, stage)
   local function make(linker) return make_put(linker, node, stage) end
   local watermark = w:table(stage, "pointer") .. ".needed_ms"
   local late = ("%s < %s"):format(w.time, watermark)
   if any_takes_late(node) then -- if this fails, the record is still late, and not a dead letter
      w:add("if %s then %s(%s, %s, %s, %s, %s, %s) end", late, w:constant("try_late", pcall),
         w:made("late_readings" .. node.id, node, make, "put_late"), w.key, w.value, watermark,
         w.origin, w.time)
   end
   panes.refuse_late(w, node, late)
   local seen = {}
   for i, part in ipairs(node.owner.parts) do
      if part.field and not seen[part.field] then
         seen[part.field] = true
         unseen_fields.write(w, node, part.fn, w.value, "part" .. i, "so its aggregate gets none")
      end
   end
   w:add("if %s(%s, %s, %s, %s) then cnt[%d].lacking = cnt[%d].lacking + 1 end",
      w:made("readings" .. node.id, node, make, "put"), w.key, w.value, w.time, w.origin,
      node.id, node.id)
end

function M.judges_time() return true end

---@param settings table
---@param series tidemill.Series
---@param i integer
local function describe_series(settings, series, i)
   for _, name in ipairs { "id", "shape", "gap_ms", "forget_ms", "rolls_over_at" } do
      settings[name .. i] = series[name]
   end
   for name, text in pairs(series_rules.warnings(series)) do settings[name .. i] = text end
   settings["doubts_leaps" .. i] = series.doubts_leaps and 1 or nil
   settings.has_held_series = settings.has_held_series or takes_late(series) or nil
   -- A key's last reading may be of any age, so a rebuild reads all of the past that is kept.
   settings.may_begin_late = settings.may_begin_late or series.forget_ms > series.gap_ms
      or series.doubts_leaps or nil
end

---@param node table
---@param plan table
---@return table
function M.describe(node, plan)
   local window = node.owner.window
   local settings = {
      is_by_time = true, precedes_owner = true, window_stage = plan.stage_of[node.owner],
      series = #node.series, memory_ms = node.gap_ms + 1, is_endless = window.is_endless,
      is_eager = window.emit == "update", tells_complete = node.tells_complete,
      passes_records = node.others[1] ~= nil, has_bundles = has_bundles(node),
      delay_ms = node.holds,
   }
   if node.tells_complete and together.is_needed(node.owner, plan) then
      settings.wait_ms = node.holds
   end
   local bound = { ms = node.gap_ms, option = "forget_after" }
   for i, series in ipairs(node.series) do
      describe_series(settings, series, i)
      bound.ms = math.max(bound.ms, series.forget_ms)
   end
   return { has_state = true, bound = bound, settings = settings }
end

local HEAD = {
   write = function(w, node)
      local piece = w:constant("piece" .. node.id, node.piece)
      groups.read_value(w)
      w:unmark("v")
      w:add("if g.left ~= %d then %s.what, %s.amount, %s.known = g.left, v, g.end_ms v = %s end",
         M.RECORD, piece, piece, piece, piece)
      w:set_time("g.start_ms")
   end,
}

function M.head() return HEAD end

return M
