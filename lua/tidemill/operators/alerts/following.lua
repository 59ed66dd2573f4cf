--- What an alert follows beside its input: the clock, and side tables. When these change, it judges
--- the stored values of its keys again (engine/operators/alerts/alert_basis.h).
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local moments = require "tidemill.api.moments"
local tables = require "tidemill.api.tables"

local M = {}

local MIXED = "%s: alert: it would read the table %s again, whose option is `corrects = false`, "
   .. "when the clock or a table has its keys judged again. Look the value up in a map_values "
   .. "before the alert"
local KEEPS_WELL = "alert: when the table %s is edited, healthy rows are not judged again. Give "
   .. "mill.table `corrects = true` to judge them, or `corrects = false` to keep the verdicts"
local IN_V2 = "alert: in v2, the table %s changes no key while it is empty, and an edit also "
   .. "applies to healthy changing rows. Give mill.table `may_be_empty = true` if it may be empty"
local NOT_REPEATED = "Keys that are healthy now may follow the clock and the tables only from "
   .. "their next record on"

--- Whether a healthy key needs a state, since an edited table may make its changing row bad.
---@param node table
---@return true?
local function keeps_well(node)
   local changes = node.changes_before
   if not changes or changes.has_events or node.input.windowed then return nil end
   local is_kept
   for _, t in ipairs(moments.of({ node.fn }).tables) do
      if tables.corrects(t, node.job) then
         is_kept = true
      elseif t.corrects == nil then
         doubts.at_start(node, KEEPS_WELL:format(t.path))
      end
   end
   return is_kept
end

--- Whether `when` follows the clock or a table, and a healthy key may have no state.
---@param checked table the alert's options
---@param before table the node of its changing rows
---@return boolean?
local function may_miss_rows(checked, before)
   if checked.silent_after or before.windowed then return false end
   local moment = moments.of { checked.when }
   for _, t in ipairs(moment.tables) do
      if tables.corrects(t, before.job) then return true end
   end
   return moment.awaits
end

--- Whether a changed `when` must get all current rows again. A repeated row would restart
--- `forget_after`.
---@param checked table the alert's options
---@param before table the node of its changing rows
---@return boolean?
function M.needs_rows(checked, before)
   return not checked.forget_after and may_miss_rows(checked, before)
end

--- Have a reload that changes `when` repeat the rows, or else say that it does not.
---@param node table
local function plan_repeats(node)
   if node.shown and M.needs_rows(node.alert, node.shown) then
      node.shown.repeats_for = node.fn
   elseif node.changes_before and may_miss_rows(node.alert, node.input) then
      node.rule_caveat = NOT_REPEATED
   end
end

--- The tables whose edits have the keys judged again.
---@param node table
---@param moment tidemill.Moment
---@return table[]
local function find_edited(node, moment)
   local edited, kept = { node.keys_table }, nil
   for _, t in ipairs(moment.tables) do
      if t.corrects == false then kept = t else edited[#edited + 1] = t end
   end
   if kept and (edited[1] or moment.awaits) then error(MIXED:format(node.line, kept.path), 0) end
   return edited
end

---@param list table[] tables of the plan
---@return string bits for the stage's setting `follows_tables`
local function follow(list)
   local bits = 0ULL
   for _, t in ipairs(list) do
      bits, t.is_followed = bit.bor(bits, bit.lshift(1ULL, t.number - 1)), true
   end
   return bit.tohex(bits)
end

--- Set `may_wake`, `keeps_well`, `follows_tables` and `reads_tables` of an alert's node. It is the
--- node's `review`, since a function may use variables that the script sets later.
---@param node table
function M.review(node)
   local moment = moments.of { node.fn or false, node.other_fns }
   local edited = find_edited(node, moment)
   local corrects = false
   for _, t in ipairs(edited) do
      if t.corrects == nil then editions.follows("corrected_rows", node, IN_V2:format(t.path)) end
      corrects = corrects or tables.corrects(t, node.job)
   end
   node.may_wake, node.keeps_well = moment.may_await, keeps_well(node)
   plan_repeats(node)
   node.follows_tables = corrects and follow(edited) or nil
   -- In the first edition, `when` follows all tables, whatever the analysis has found.
   local follows_all = node.fn and not moment.tables[1]
      and not editions.silences("corrected_rows", node.job)
   node.reads_tables = edited[1] ~= nil or follows_all
end

return M
