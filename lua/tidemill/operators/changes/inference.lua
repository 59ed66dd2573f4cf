--- Finds out which streams have changing rows. Their nodes have the field `changes`:
---
---     from          the producer, for messages
---     for_ms        how long a row can change after the watermark has passed it, or math.huge
---     closed_in     a producer before it whose rows become final, also if others do not
---     is_released   0.3.0 accepted the chain, and took each version of a row for a record. Where
---                   that shows, the reader asks for the edition
---     is_corrected  ...but no stage after it, because the producer has correct_for
---     dropped_by    the kind of an operator since the producer that may give nothing for a row
---     has_events    a union has added events to the rows
---     shares_keys   several rows may have the same key and window
---     renamed_by    a step since which a row may get another id, although it keeps its key: it is
---                   withdrawn and added in one batch
---     never_go      the producer withdraws no row
---     expire_in     a running() with a ttl before it. Outputs keep the rows that it forgets...
---     undone_by     ...unless this step has taken them for withdrawn
---     is_mapped     a function has made the values since the producer
---     awaits        a function since the producer follows the clock (api/clock.lua)
---     is_plain      each row of such a producer comes here under its own key and window, or a
---                   null in its place. So a target needs no ledger to stay right
---
--- More fields of nodes belong to this:
---
---     reads_changes  of a stage: it takes rows back
---     judges_rows    of a stage: it is right with each new version of rows that never go
---     is_report      of changes() and updates(): its events tell of changing rows
---     nulls_from     the session or filter before it whose nulls withdraw corrected results
local caller = require "tidemill.api.caller"
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local moments = require "tidemill.api.moments"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"
local tables = require "tidemill.api.tables"

local M = {}

--- The event times of a node's rows, also if 0.3.0 gave them none (api/timing.lua).
---@param node table
---@return table[]?
function M.time_of(node) return node.event or node.row_time end

--- The node that has made the keys of a stream's pairs, as far as that is sure.
---@param node table
---@return table maker
function M.find_key_maker(node)
   while node.input and node.input.keyed do
      local operator = operators.of(node)
      local keeps_keys = operator and operator.gives == "same" and not operator.moves
      if not keeps_keys and not (node.stage and node.changes) then break end
      node = node.input
   end
   return node
end

--- Whether a stream has events, or rows that 0.3.0 gave to any stage as events.
---@param node table
---@return boolean
function M.passes_for_events(node)
   local changes = node.changes
   return not changes or changes.is_released == true and not changes.is_corrected
end

--- Add a warning for the start and for `lint`.
---@param job table
---@param format string
function M.note(job, format, ...)
   doubts.at_start({ job = job, line = caller.line() }, format:format(...))
end

--- Add such a warning, which is a refusal in v2.
---@param job table
---@param difference string
---@param format string
function M.refuse(job, difference, format, ...)
   M.note(job, format, ...)
   editions.refuse(difference, format:format(...))
end

--- Warn if a step that stores all its rows gets results of windows without their windows. Only a
--- window would tell it when to drop a row.
---@param place { job: table, line: string }
---@param name string of the step
---@param input table
---@param can_move boolean? whether the step keeps nothing if it gets the windows
function M.doubt_lost_windows(place, name, input, can_move)
   local from = not input.windowed and input.changes and input.changes.closed_in
   if not from then return end
   doubts.at_start(place, ("%s: keeps the result of each window of %s for ever, because a step has "
      .. 'dropped the windows. %s withdraw old results, put :updates():latest { ttl = "7d" } '
      .. "before it"):format(name, from, can_move and "Move it before that step; or to" or "To"))
end

--- Before a stage reads the changes of a node, the stages before it must pass withdrawals on.
---@param node table
function M.need_withdrawals(node)
   if not node.changes then return end
   if node.pass_withdrawals then return node.pass_withdrawals(node) end
   if node.stage then return end
   for _, input in ipairs(inputs.of(node)) do M.need_withdrawals(input) end
end

local OF_ALL = { "is_released", "is_plain", "never_go" }
local OF_ANY = {
   "is_corrected", "dropped_by", "shares_keys", "is_mapped", "expire_in", "undone_by", "awaits",
   "closed_in", "renamed_by",
}

--- What the changing rows of several streams have in common.
---@param nodes table[]
---@return table? changes
function M.unite(nodes)
   local all, has_events
   for _, node in ipairs(nodes) do
      local own = node.changes
      has_events = has_events or not own or own.has_events
      if own then
         all = all or {
            from = own.from, for_ms = 0, is_released = true, is_plain = true, never_go = true,
         }
         all.for_ms = math.max(all.for_ms, own.for_ms)
         for _, name in ipairs(OF_ALL) do all[name] = all[name] and own[name] end
         for _, name in ipairs(OF_ANY) do all[name] = all[name] or own[name] end
      end
   end
   if all then all.has_events = has_events end
   return all
end

---@param node table
---@return table? node
local function nulls_before(node)
   for _, input in ipairs(inputs.of(node)) do
      if input.nulls_from then return input.nulls_from end
   end
end

--- A filter of corrected results gives a null for one that it drops (api/operators/filter.lua).
---@param node table
---@param changes table
local function follow_filter(node, changes)
   if changes.is_plain and changes.is_corrected and node.windowed then
      node.nulls_from = nulls_before(node) or node
      return
   end
   changes.is_plain, changes.dropped_by = false, step_names.of(node)
   changes.is_released = changes.is_released and not changes.is_corrected
end

--- Rows that are computed again without a change reach only readers with a ledger.
---@param node table
---@param changes table
---@param job table
local function note_moment(node, changes, job)
   local moment = moments.of_results(node)
   local is_new = moment.awaits -- no released script has it
      or moment.may_await and editions.silences("clock_in_rows", job)
   for _, t in ipairs(moment.tables) do
      changes.is_plain = changes.is_plain and not tables.corrects(t, job)
      is_new = is_new or t.corrects
   end
   if is_new then changes.is_plain, changes.is_released = false, false end
   if moment.awaits then changes.awaits, changes.never_go = true, nil end
end

--- Note that the step which is being added may give a row another id.
---@param changes table
---@param name string of the step
function M.note_renaming(changes, name)
   changes.renamed_by = ("%s at %s"):format(name, caller.line())
end

--- Warn in a cluster that the two halves of such a row's change may come from two instances.
---@param input table
---@param name string of the step that is being added
---@param effect string on its results
function M.doubt_moves(input, name, effect)
   if not rawget(input.job, "cluster") then return end
   for _, node in ipairs(inputs.find(input, "changes")) do
      if node.changes.renamed_by then
         return M.note(input.job, "%s: in a cluster, after %s, a row may go in one batch and "
            .. "return in a later one, so %s. If that does not matter, add -- lint: ignore T114",
            name, node.changes.renamed_by, effect)
      end
   end
end

--- Whether two streams of a union have the rows of one producer, which may move between them.
---@param union table
---@return boolean
local function splits_rows(union)
   local seen = {}
   for _, input in ipairs(union.inputs) do
      local producer = input.changes and inputs.nearest_stage(input) or input
      if seen[producer] then return input.changes ~= nil end
      seen[producer] = true
   end
   return false
end

--- Whether each row stays one row, with its key.
---@param operator table
---@return boolean
local function is_one_to_one(operator)
   return operator.gives == "same" and operator.role ~= "flat" and not operator.moves
end

---@param node table
---@param operator table
---@param changes table
local function note_reshaping(node, operator, changes)
   local moves_rows = node.inputs or not is_one_to_one(operator) and not node.stands_for
   if moves_rows then changes.shares_keys = true end
   if node.fn then changes.is_mapped = true end
   if node.inputs and splits_rows(node) then M.note_renaming(changes, step_names.of(node)) end
   if operator.role ~= "flat" then return end
   changes.dropped_by = step_names.of(node)
   if not node.stands_for then M.note_renaming(changes, changes.dropped_by) end
end

---@param node table
---@param operator table of api/operators.lua
---@param changes table of the streams that it reads; becomes its own
local function follow_operator(node, operator, changes)
   node.changes = changes
   if operator.keeps then return follow_filter(node, changes) end
   local nulls, keeps_rows = nulls_before(node), is_one_to_one(operator)
   local is_refused_before = changes.is_corrected and operator.role == "flat"
      or nulls and not (keeps_rows and node.windowed)
   node.nulls_from = keeps_rows and nulls or nil
   note_reshaping(node, operator, changes)
   changes.is_released = changes.is_released and not is_refused_before
   changes.is_plain = changes.is_plain and keeps_rows and changes.is_released
end

---@param node table a stage that cannot take a row back
---@return string
local function way_on(node)
   local way = "Put updates() before it for each new version, or changes() for the old and the new"
   if not (node.ranks_batch or node.combines_batch) then
      return way .. ". To go through a key's current rows, write :running():list(), and sort the "
         .. "list in flat_map_values"
   end
   return way .. (node.ranks_batch and ". The largest of all current rows are :top_keys(n)"
      or ". For all current rows, write :running() and an aggregate")
      .. "; for the new versions of one batch, put :per_batch() first"
end

--- A stage that cannot take back what it has made of a row.
---@param node table
---@param changes table
local function follow_other_stage(node, changes)
   local name, before = step_names.of(node), inputs.of(node)[1]
   local text = ("%s: %s gives rows that change, and %s cannot take an earlier version back. %s")
      :format(name, changes.from, name, way_on(node))
   if not changes.is_released or changes.is_corrected then options.fail("%s", text) end
   local is_join = node.combines_batch and node.title -- in v2, it would read the current rows
   if not (is_join or node.judges_rows) then editions.refuse("running_versions", text) end
   if node.ranks_batch then
      M.note(before.job, "%s: %s gives only the rows that have changed in a batch, so only these "
         .. "are ranked; for all current rows write :top_keys(%d), or put updates() before %s",
         name, changes.from, node.n, name)
   end
   node.versions_from = node.is_by_time and node.keyed and not node.fn and changes.from or nil
end

--- Rows that 0.3.0 gave no time have one only for the operators that need it.
---@param node table
local function pass_row_time(node)
   if node.event then return end
   local timed = {}
   for i, input in ipairs(inputs.of(node)) do timed[i] = { event = M.time_of(input) } end
   node.row_time = inputs.unite_events(timed)
end

--- A stage that gives one row for each that it gets, such as lookup.
---@param node table
---@param changes table
local function follow_passing_stage(node, changes)
   node.changes = changes
   changes.is_released = changes.is_released and (node.stands_for or not changes.is_corrected)
   changes.is_plain = changes.is_plain and changes.is_released
   if changes.expire_in and node.pass_withdrawals then changes.undone_by = step_names.of(node) end
   pass_row_time(node)
end

---@param node table
local function name_producer(node)
   local changes = node.changes
   changes.from = ("%s at %s"):format(step_names.of(node), caller.line())
   if changes.for_ms < math.huge then changes.closed_in = changes.closed_in or changes.from end
   if node.window and node.ttl and not node.reads_changes then changes.expire_in = changes.from end
end

--- Describe the records of a new node that is no output, or refuse it.
---@param node table
---@param job table
function M.inherit(node, job)
   if node.changes then
      note_moment(node, node.changes, job)
      return name_producer(node)
   end
   local operator, changes = operators.of(node), M.unite(inputs.of(node))
   if operator and not node.inputs then node.versions_from = node.input.versions_from end
   if not changes or node.reads_changes or operator and operator.gives_events then return end
   if operator then
      note_moment(node, changes, job)
      follow_operator(node, operator, changes)
      pass_row_time(node)
   elseif node.pass_withdrawals or node.stands_for then
      follow_passing_stage(node, changes)
   else
      follow_other_stage(node, changes)
   end
end

return M
