--- Puts aggregates of readings into a window: `window_aggregates` of operators/windows/methods.lua.
---
---     pairs ─► readings (readings.lua) ─► pieces, and maybe the records ─► window (columns.lua)
local abi = require "tidemill.abi"
local aggregates = require "tidemill.operators.meters.aggregates"
local columns = require "tidemill.operators.meters.columns"
local options = require "tidemill.api.options"
local series_of = require("tidemill.operators.meters.series").of
local shown = require "tidemill.operators.changes.shown"
local stages = require "tidemill.api.stages"
local time_order = require "tidemill.operators.state.time_order"
local usual = require "tidemill.api.aggregates"

local M = {}

local COLUMNS_MAX = 48 -- LIMIT_AGGREGATES_MAX, without the two that columns.lua adds

M.NAMES, M.is_own = aggregates.NAMES, aggregates.is_meter

---@param name string one of NAMES
---@return tidemill.Meter
function M.make(name, f, given) return aggregates.make(name, f, given, name) end

---@param kind string of an aggregate
---@param window table
---@param input table
local function check_window(kind, window, input)
   if window.kind == "session" then
      options.fail("%s: divides the time between two readings among windows, and sessions have "
         .. "no fixed borders; use tumbling(), sliding() or running(), and max_gap for pauses",
         kind)
   elseif window.is_new then
      options.fail("%s: by_window() has one result of each key, and no readings over time; to add "
         .. "up increases, write :by_window():sum()", kind)
   elseif type(window.place) == "function" then
      options.fail('%s: cannot have a zone for each key. Write :tumbling("15m") with increase, '
         .. "integral or time_in first, and add their results up in these windows", kind)
   elseif window.correct_for then
      options.fail("%s: cannot have correct_for, since a late reading would change the shares of "
         .. "its neighbours; raise max_delay of event_time to wait for it", kind)
   elseif input.changes then
      options.fail("%s: %s gives rows that change, and a reading cannot be taken back. Put "
         .. "updates() before the window, so that each new version is a reading", kind,
         input.changes.from)
   end
end

--- A hash that no other text has got.
---@param text string
---@param bits integer
---@param texts table<integer, string> by their hashes
---@return integer
local function own_hash(text, bits, texts)
   local hash = abi.C.mill_hash(text, #text) % 2 ^ bits
   while (texts[hash] or text) ~= text do hash = (hash + 1) % 2 ^ bits end
   texts[hash] = text
   return hash
end

--- Give each series the id by which a changed script finds it: meter_rule.id of meter_key.h.
---@param series table[]
local function add_ids(series)
   local sources, names, rules = {}, {}, {}
   for _, one in ipairs(series) do
      local source = one.field and "field " .. one.field or one.fn and "of " .. one.name or "value"
      local rule = ("%d %.0f %.0f"):format(one.shape, one.gap_ms, one.rolls_over_at or 0)
      one.id = own_hash(one.reads .. " " .. source, 20, sources) * 2 ^ 32
         + own_hash(one.name, 20, names) * 2 ^ 12 + own_hash(rule, 12, rules)
   end
end

--- Check the aggregates of a row.
---@param name string of the method
---@param given table
---@param window table
---@return table node the fields of the window's node, table[] series, table[] others
local function check_row(name, given, window)
   local plain, series, others = {}, {}, {}
   for field, aggregate in pairs(given) do
      plain[field] = aggregates.is_meter(aggregate) and usual.sum or aggregate
   end
   local node = usual.check_row(name, plain)
   for _, part in ipairs(node.parts) do
      local meter = given[part.name]
      if aggregates.is_meter(meter) then
         local one = series_of(aggregates.called(meter), part.name, window)
         part.kind, part.fn, part.field = one.kind, one.fn, one.field
         series[#series + 1] = one
      else
         others[#others + 1] = part
      end
   end
   if 2 * #series + #others > COLUMNS_MAX then
      options.fail("%s: has too many aggregates: at most %d are possible in a window with %s, and "
         .. "each aggregate of counters or gauges counts twice; use a second window",
         name, COLUMNS_MAX, series[1].kind)
   end
   add_ids(series)
   return node, series, others
end

---@param windows table {stream =, window =, fill =}
---@param name string of the method
---@param given table aggregates by their names
---@return table stream that the window reads, table node the fields of its node
function M.prepare(windows, name, given)
   local window, stream = windows.window, windows.stream
   local node, series, others = check_row(name, given, window)
   check_window(series[1].kind, window, stream.node)
   local before = time_order.add_order(series[1].kind, {
      kind = "readings", stage = "readings", keeps_place = true, keyed = true,
      title = name, released_as = "readings of " .. name,
      derived_from = "readings", derived_name = shown.derived_name(stream.job, "readings"),
      series = series, others = others, owner = node, other_fns = {}, gap_ms = 0,
      piece = { what = 0, amount = 0, known = 0 },
      tells_complete = window.kind == "tumbling" and window.emit ~= "update"
         and not rawget(windows, "fill"),
   }, stream.node, "time")
   for _, one in ipairs(series) do
      before.gap_ms = math.max(before.gap_ms, one.gap_ms)
      before.other_fns[#before.other_fns + 1] = one.fn
   end
   before.holds = not window.is_endless and before.gap_ms or nil
   node.variant = columns.KIND
   columns.add_inner(node, before, window)
   return stages.add_node(stream, before), node
end

return M
