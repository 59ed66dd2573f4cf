--- Joins of the current rows of two streams, and of events with current rows
--- (engine/operators/changes/join.c). The room operators/joins has the methods.
local caller = require "tidemill.api.caller"
local changes = require "tidemill.operators.changes.changes"
local editions = require "tidemill.api.editions"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local narrowing = require "tidemill.operators.changes.narrowing"
local options = require "tidemill.api.options"
local rows = require "tidemill.operators.changes.rows"
local step_names = require "tidemill.api.step_names"
local traced = require "tidemill.api.stages.traced"
local timing = require "tidemill.api.timing"

local M = {}

local RIGHT, LEFT, EVENTS = "\1", "\2", "\3"

--- The script's step before a join, without the nodes that the join has added.
---@param side table
---@return string label
local function step_before(side)
   while side.precedes_join do side = side.input end
   return ("%s at %s"):format(step_names.of(side), side.line)
end

---@param name string
---@param left table
---@param right table
---@param keeps boolean[] whether the left and the right rows come without a partner
---@param events integer? the side whose events are not kept
local function check_sides(name, left, right, keeps, events)
   local sides = { left, right }
   for i, side in ipairs(sides) do
      local other = sides[3 - i]
      if keeps[i] and events == 3 - i then
         options.fail("%s: %s gives events, and a matching event may always arrive later, so "
            .. "no row is known to be unmatched. Turn the events into rows with latest(), or "
            .. "use join", name, step_before(other))
      elseif keeps[i] and other.windowed and not side.windowed and side.changes then
         options.fail("%s: a row of %s without a partner would have no window; drop the "
            .. "windows with map_to_pair, or use join", name, step_before(side))
      end
   end
end

--- Refuse windows whose bounds differ. 0.4.0 took the sessions of different records.
---@param name string
---@param left table
---@param right table
---@param spans_batches boolean?
local function check_windows(name, left, right, spans_batches)
   local is_known = timing.window_of { inputs = { left, right } }
   if is_known and timing.may_share_windows(left, right) then return end
   local text = name .. ": the streams have different windows, so no rows would match. Give them "
      .. "the same windows, or put the window into the key with map_to_pair"
   if spans_batches or not is_known then options.fail("%s", text) end
   editions.refuse("different_windows", text)
end

---@param sides table[]
---@return table[]? events of those sides that have a time
local function times_of(sides)
   local timed = {}
   for _, side in ipairs(sides) do
      local event = inference.time_of(side)
      if event then timed[#timed + 1] = { event = event } end
   end
   return timed[1] and inputs.unite_events(timed)
end

--- Whether the results of windows are to be kept, because the other side's rows for the same window
--- may still change, or are given without a partner too.
---@param left table
---@param right table
---@param keeps boolean[]
---@param spans_batches boolean?
---@return boolean
local function keeps_results(left, right, keeps, spans_batches)
   if not (left.windowed and right.windowed) then return false end
   local is_final = timing.close_together(left, right)
      and (left.changes or right.changes).for_ms == 0 and not keeps[left.changes and 1 or 2]
   return not is_final and (spans_batches or editions.follows("windows_with_rows"))
end

--- The side whose events meet the rows of their batch, and are not kept.
---@param left table
---@param right table
---@param keeps boolean[]
---@param spans_batches boolean?
---@return integer? side
local function find_events(left, right, keeps, spans_batches)
   if left.changes and right.changes then return end
   if keeps_results(left, right, keeps, spans_batches) then return end
   return left.changes and 2 or 1
end

--- Let a join forget the pairs of a row that running() forgets. It cannot if their partners are
--- then given without a match, since that replaces what was written.
---@param node table
---@param name string
local function pass_expiry(node, name)
   local own = node.changes
   node.forgets = {}
   for i, side in ipairs(node.inputs) do
      local before = side.changes or {}
      node.forgets[i] = before.expire_in and not node.keeps[3 - i]
      if before.expire_in and not own.undone_by then
         own.expire_in = before.expire_in
         own.undone_by = before.undone_by or node.keeps[3 - i] and name
      end
   end
end

--- Events have no window by which to choose among those of the other side.
---@param name string
---@param results table the node with the windows
---@param spans_batches boolean?
function M.refuse_all_windows(name, results, spans_batches)
   local text = ("%s: each event would match every window of its key. On both sides, put the "
      .. 'period in the key with map_to_pair, and put %s:latest { ttl = "7d" } after that of the '
      .. "windows. To match the last result of each key, leave the period out")
      :format(name, results.changes and ":updates()" or "")
   if spans_batches then options.fail("%s", text) end
   editions.refuse("events_with_windows", text)
end

--- Give the results the time of the side that they continue, if there is one.
---@param node table
---@param name string
---@param spans_batches boolean?
local function choose_time(node, name, spans_batches)
   local sides, events = node.inputs, node.events_side
   if events then
      local other = sides[3 - events]
      if other.windowed then M.refuse_all_windows(name, other, spans_batches) end
      node.event, node.windowed = sides[events].event, sides[events].windowed
   elseif spans_batches and not sides[2].windowed then
      local own = inference.time_of(sides[1])
      node.has_left_time, node.event = true, own and node.keeps[2] and node.event or own
   end
end

--- Whether a join withdraws no pair.
---@param both table the changes of its sides
---@param keeps boolean[]
---@return true?
local function pairs_stay(both, keeps)
   local may_go = keeps[1] or keeps[2] or both.dropped_by or both.shares_keys
   return both.never_go and not may_go or nil
end

--- A row without a match has another id than its pairs. where_not_in gives no pairs.
---@param name string
---@param both table the changes of its sides
---@param keeps boolean[]
---@param for_ms number
---@return table changes
local function changes_of_pairs(name, both, keeps, for_ms)
   local own = {
      for_ms = for_ms, shares_keys = both.shares_keys or both.has_events,
      never_go = pairs_stay(both, keeps), renamed_by = both.renamed_by,
   }
   local is_outer = keeps[1] or keeps[2]
   if is_outer and name ~= "where_not_in" then inference.note_renaming(own, name) end
   return own
end

--- Whether events should come after their rows. A list of keys to leave out grows in answer to
--- events, and rows from the events' own source come in the order of that source.
---@param name string
---@param left table
---@param right table
---@return true?
local function expects_rows(name, left, right)
   local _, is_left = inputs.up_to(left)
   for _, source in ipairs(inputs.find(right, "source")) do
      if is_left[source] then return nil end
   end
   return name ~= "where_not_in" or nil
end

---@param side table
---@return string label
local function producer_of(side) return side.changes and side.changes.from or step_before(side) end

--- The end of the warning about closed windows; %s is the other side.
---@param node table
---@return string
local function way_from_windows(node)
   if node.by_window then
      return "because the windows of %s never stop changing. Give those a limit, such as "
         .. 'correct_for = "1d"'
   end
   return "and writes them all again when a row of %s changes. Join the records before the "
      .. 'window; or join its final results, which have no emit = "update", correct_for or '
      .. "latest(). With either, a change of that row no longer corrects closed windows; if it "
      .. "must, keep this form and add -- lint: ignore T114"
end

--- Final results look like the rows of a table, but they are events. That misleads if they have
--- lost their windows, or if a later step keeps them (compile/following.lua).
---@param node table
---@param name string
local function doubt_final_results(node, name)
   if not node.events_side then return end
   local side, other = node.inputs[node.events_side], node.inputs[3 - node.events_side]
   local stage = inputs.nearest_stage(side)
   local are_final = stage and stage.window and stage.windowed and not stage.changes
   if not are_final or other.windowed then return end
   local text = ("%s: each result of %s is checked only once, when its window closes, so a later "
      .. "change in %s does not correct it. To follow such changes, put :latest() before it. If "
      .. "one check is meant, add -- lint: ignore T114")
      :format(name, step_before(stage), producer_of(other))
   if side.windowed then
      node.doubt_if_kept = text
   else
      inference.note(side.job, "%s", text)
   end
end

--- Warn if the results of closed windows stay in the join.
---@param node table
---@param name string
local function doubt_windows(node, name)
   if node.expires then return end
   for i, side in ipairs(node.inputs) do
      local own = side.changes
      local closes = own and own.for_ms < math.huge or not own and node.by_window
      if own and own.closed_in and not side.windowed then
         return inference.doubt_lost_windows({ job = side.job, line = caller.line() }, name, side)
      elseif closes and i ~= node.events_side then
         return inference.note(side.job, "%s: keeps the result of each window of %s for ever, "
            .. way_from_windows(node), name, producer_of(side), producer_of(node.inputs[3 - i]))
      end
   end
end

--- The fields of the node of such a join.
---@param name string
---@param left table
---@param right table
---@param keeps boolean[]
---@param spans_batches boolean? whether it has the rules of v2 in any edition
---@return table node
function M.node(name, left, right, keeps, spans_batches)
   local sides, events = { left, right }, find_events(left, right, keeps, spans_batches)
   check_sides(name, left, right, keeps, events)
   if left.windowed and right.windowed then check_windows(name, left, right, spans_batches) end
   local node = {
      stage = "changing_join", reads_changes = true, inputs = sides, keyed = true, keeps = keeps,
      events_side = events, by_window = left.windowed and right.windowed, only_frees = true,
      awaited_side = events and 3 - events, event = times_of(sides),
      windowed = left.windowed or right.windowed, needs_match = events and not keeps[events],
      expects_rows = expects_rows(name, left, right),
   }
   local both = inference.unite(sides)
   local for_ms = node.by_window and both.for_ms or math.huge
   if not events then
      node.changes = changes_of_pairs(name, both, keeps, for_ms)
      pass_expiry(node, name)
   end
   if node.by_window then
      rows.expire_windows(node, for_ms)
   else
      choose_time(node, name, spans_batches)
   end
   doubt_windows(node, name)
   doubt_final_results(node, name)
   inference.need_withdrawals(left)
   inference.need_withdrawals(right)
   return node
end

---@param node table
---@return table
function M.describe(node)
   local events = node.events_side
   return {
      has_state = true, detail = events and "events with current rows" or "current rows",
      settings = {
         keeps_left = node.keeps[events or 1], keeps_right = not events and node.keeps[2],
         expires = node.expires, has_right_events = events == 2 or nil,
         shifts_windows = node.shifts_windows, has_left_time = node.has_left_time,
         expects_rows = events and node.expects_rows,
      },
   }
end

---@param w table
---@param node table
---@param input integer from 0
function M.gather(w, node, _, input)
   local events = node.events_side
   local is_event = events == input + 1
   rows.write(w, node, {
      key = w.key, id = rows.ID, in_window = node.by_window, has_window = not node.by_window,
      tag = is_event and EVENTS or (events or input == 1) and RIGHT or LEFT,
      time = (is_event or not events) and rows.time_of(w, node) or nil,
      need = node.kept_fields and node.kept_fields[input + 1],
      origin = node.kept_fields and node.kept_fields[input + 1] ~= true
         and narrowing.origin_of(node.inputs[input + 1]),
   })
end

M.gives_changes = true
M.kept_fields, M.keeps_value = narrowing.kept_fields, narrowing.keeps_value
M.lineage = traced.of_join

local HEAD = {
   write = function(w, node)
      local left = node.events_side == 2 and 1 or 0
      rows.read_time(w, node)
      w:add("local v = {left = %s, right = %s}", changes.read_side(w, node, left),
         changes.read_side(w, node, 1 - left))
   end,
}

---@return table
function M.head() return HEAD end

return M
