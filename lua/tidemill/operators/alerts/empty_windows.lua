--- An empty window has no result, so an alert after it hears nothing. Decides what then becomes of
--- a firing key, and refuses the alerts that would be wrong.
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.analysis.summary"
local time_order = require "tidemill.operators.state.time_order"
local units = require "tidemill.api.units"

local M = {}

local COUNTS = { count = true, distinct = true, approx_distinct = true }

---@param node table
---@return boolean whether it is a step on single records that may give none for one
local function may_drop(node)
   local operator = operators.of(node)
   return operator ~= nil and (operator.role == "flat" or node.kind == "filter")
end

--- Whether event time may go on, and no record come out of a node, not even later.
---@param node table
---@param seen table<table, boolean>
---@return boolean
function M.may_give_nothing(node, seen)
   if node.is_told then return true end
   if seen[node] or (operators.of(node) or {}).gives_time then return false end
   seen[node] = true
   if may_drop(node) or node.stage and not node.window then return true end
   for _, input in ipairs(node.inputs or { node.input }) do
      if M.may_give_nothing(input, seen) then return true end
   end
   return false
end

--- The step because of which a key may get no filled results after its last one.
---@param node table whose results may be filled
---@return table? node
local function find_end_of_fill(node)
   if node.fill then return node.fill.gaps_only and node or nil end
   if may_drop(node) then return node end
   for _, input in ipairs(node.inputs or { node.input }) do
      if not input.may_be_filled then return input end
      local found = find_end_of_fill(input)
      if found then return found end
   end
end

---@param text string
local function refuse(text) editions.refuse("alert_mistakes", "alert: " .. text) end

---@param node table of a window
---@return string
local function aggregate_of(node)
   local name = node.kind:match("^%a+_(.*)")
   return name == "summarize" and node.is_single and node.parts[1].kind or name
end

--- What a stage would give for an empty window, if it only counts and sums.
---@param node table
---@return integer|table|nil
local function zero_of(node)
   if not (node.stage and node.window) or node.window.kind == "session" then return nil end
   local name, row = aggregate_of(node), {}
   if COUNTS[name] or name == "sum" then return 0 end
   if name ~= "summarize" or node.input.series then return nil end
   for _, part in ipairs(node.parts) do
      if not COUNTS[part.kind] and part.kind ~= "sum" then return nil end
      row[part.name] = 0
   end
   return row
end

---@param node table of a window
---@return boolean whether it gives each result once, and at equal distances
local function is_regular(node)
   return not (node.changes or node.reads_changes or node.window.unit or node.window.shown_size)
end

--- Call a function of the script, but only if it can have no effect, and depends on nothing but the
--- value and constants: every worker must get the same answer.
---@param f function
---@param value any
---@return boolean is_known, any result
local function try(f, value)
   if not (summary.of(f):is_pure() or field_names.only(f)) then return false end
   return pcall(f, value)
end

---@param when function
---@param value any
---@return boolean whether `when` is known to hold
local function holds_for(when, value)
   local is_known, result = try(when, value)
   return is_known and result == true
end

--- What an empty window would have become at a node after its stage.
---@param node table
---@return boolean is_known, any value
local function zero_at(node)
   if node.stage then return true, zero_of(node) end
   if node.kind ~= "map_values" then return false end
   local is_known, value = zero_at(node.input)
   if not is_known then return false end
   return try(node.fn, value)
end

--- Whether a key may be forgotten at its first empty window, since that is known to be good.
---@param before table
---@param checked table the options
---@return boolean
local function may_forget(before, checked)
   local is_known, value = zero_at(before)
   if not is_known or checked.hold or checked.since or checked.clear_hold then return false end
   is_known, value = try(checked.when, value)
   return is_known and not value
end

---@param stage table
---@return boolean?
local function can_fill(stage)
   return stage.window and stage.window.kind ~= "session" and not stage.changes and not stage.fill
end

---@param before table gives results of windows
---@return string
local function describe_unresolved(before)
   local stage = before.may_be_filled and find_end_of_fill(before) or before.stage and before
      or before.last_stage or before
   return ("if %s at %s stops emitting results for a firing key, the key stays firing, "
      .. "and a later problem raises no new alert; give %sthe alert forget_after or silent_after, "
      .. "with a duration longer than the usual time between results"):format(
      step_names.of(stage), stage.line,
      stage == before and can_fill(stage) and "the window fill, or " or "")
end

--- Let the default resolve a key, if an empty window means that its problem is over.
---@param before table
---@param stage table the windows
---@param checked table the options; gets `slide` or `forget_after`
---@return boolean has_default in v2
local function add_default(before, stage, checked)
   local zero, is_direct = zero_of(stage), stage == before
   if not (zero and is_regular(stage)) or is_direct and holds_for(checked.when, zero) then
      return false
   end
   local name = is_direct and zero == 0 and "slide" or "forget_after"
   if name ~= "slide" and not may_forget(before, checked) then return false end
   if editions.follows("alerts_resolve") then checked[name] = stage.window.slide end
   return true
end

---@param node table
---@return boolean
local function is_count(node) return zero_of(node) == 0 and COUNTS[aggregate_of(node)] == true end

---@param before table
---@param stage table
---@param checked table
local function follow_windows(before, stage, checked)
   local is_from_job = not (before.stage or before.last_stage)
   if before.may_be_filled and not find_end_of_fill(before) then return end
   if is_count(before) and is_regular(before) then
      checked.slide = before.window.slide
      return
   end
   local text = describe_unresolved(before)
   if is_from_job then
      text = "only the job that makes these windows knows what an empty one means, so put the "
         .. "alert there. Here, " .. text
   end
   table.insert(before.job.notes, editions.hint(options.where() .. "alert: " .. text))
   if not add_default(before, stage, checked) then
      refuse(text .. '; or forget_after = "forever" to wait for a good result')
   end
end

--- A trailing window is empty once its size has passed.
---@param size number ms
---@param checked table
local function follow_trailing(size, checked)
   local is_unknown = checked.since or type(checked.hold) == "function"
   if is_unknown or math.max(checked.hold or 0, checked.clear_hold or 0) >= size then
      refuse(('over(%q) emits nothing when its window becomes empty, so a key may stay firing; '
         .. 'give the alert forget_after, with a duration or "forever"')
         :format(units.format_duration(size)))
   elseif editions.follows("alerts_resolve") then
      checked.forget_after = size
   end
end

--- Refuse an alert on too few records that would miss the worst case: none at all.
---@param before table
---@param when function
local function check_too_few(before, when)
   if not is_count(before) or before.changes or not holds_for(when, 0) then return end
   refuse("when is true for 0, but a window without records has no result, so it raises no alert; "
      .. "give the window { fill = 0 }, or the alert silent_after. To ignore such windows, begin "
      .. "the condition with n > 0 and")
end

---@param before table
---@param stages table[]
local function check_silence(before, stages)
   if not before.may_be_filled or find_end_of_fill(before) then return end
   for _, stage in ipairs(stages) do
      if stage.fill and stage.fill.cut_text then
         refuse("filled windows count as records, so no key falls silent; move silent_after to a "
            .. "second alert before the window, or give the window a duration as fill_for")
      end
   end
end

---@param before table the node before an alert with event time
---@param checked table its options. It may get `forget_after`, or `slide`: the time after which a
--- firing key without a result gets the value 0
function M.follow(before, checked)
   local stages = time_order.stages_before(before, {})
   if checked.silent_after then return check_silence(before, stages) end
   check_too_few(before, checked.when)
   if checked.forget_after then return end
   local stage = #stages == 1 and stages[1] or {}
   if before.windowed then
      follow_windows(before, stage, checked)
   elseif stage.stage == "trailing" and stage.size and not stage.half_life then
      follow_trailing(stage.size, checked)
   end
end

return M
