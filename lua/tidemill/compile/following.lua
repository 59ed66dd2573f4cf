--- Decides which ledgers *follow* the clock and the side tables, so that their rows are computed
--- again (engine/pipeline/stage/changes/reruns.h), and refuses what would go stale.
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local moments = require "tidemill.api.moments"
local step_names = require "tidemill.api.step_names"
local tables = require "tidemill.api.tables"

local M = {}

local READS_CLOCK = "%s: it reads the clock only when a row changes, so its result goes stale. To "
   .. "follow the clock, write mill.passed(time) or mill.today() in place of mill.now() or "
   .. 'os.time(). To note when a row has changed, put :stamp("changed_at") before it'
local KEEPS_VALUES = "%s: when the table %s is edited, rows that have not changed keep its old "
   .. "values. Give mill.table `corrects = true` to correct them, or `corrects = false` to keep "
   .. "the value of the moment"
local ASKS_ONCE = "%s: it asks the clock only once for each event, and %s keeps the answer. To "
   .. "follow the clock, put latest() before it. If one answer is meant, use mill.now(), or "
   .. 'mill.format_time(mill.now(), "%%F") for the day'
local FINAL_ROWS = "%s: it cannot follow the clock, because %s. To ask the clock once for each "
   .. "version, put updates() before it. To follow it, keep the rows under a key of their own: "
   .. ":updates():map_to_pair(...):latest()"
local IN_FOLD = "%s: its functions combine several rows, so they cannot follow %s. Put what "
   .. "depends on that into a map_values before it"
local MIXED = "%s: it would read the table %s again, whose option is `corrects = false`, when %s "
   .. 'has the row computed again. Put :stamp("changed_at") between the two'
local DEFINED_LATER = "%s: its function reaches %s through a variable that is set further down, "
   .. "so its rows would not follow that. Define the helper or the table above this line"
local NO_UPDATES = "updates: it emits no version when an edit of the table %s corrects a row. To "
   .. "get these too, write changes(). If the events should keep the value of the moment, put "
   .. "updates() before %s, or give mill.table `corrects = false`"

---@param node table
---@param format string its first blank is for the node's name
local function fail(node, format, ...)
   error(node.line .. ": " .. format:format(step_names.of(node), ...), 0)
end

--- Whether the rows of a node stay in some result, and do not only become events.
---@param node table
---@param readers table of graph.find_readers
---@return boolean
local function stays(node, readers)
   for _, reader in ipairs(readers[node]) do
      local next_node = reader.node
      if next_node.output or next_node.reads_changes or next_node.judges_rows then return true end
      if next_node.changes and stays(next_node, readers) then return true end
   end
   return false
end

--- The stage that keeps, without a window, what it makes of a node's events.
---@param node table
---@param readers table
---@return table? keeper
local function find_keeper(node, readers)
   if node.windowed and node.stage or node.judges_rows then return nil end
   if node.stage and node.changes then return node end
   for _, reader in ipairs(readers[node]) do
      local keeper = not reader.node.reads_changes and find_keeper(reader.node, readers)
      if keeper then return keeper end
   end
end

--- Warn of a step that asks the clock about events, if the answer then stays in a changing row.
---@param node table reads events
---@param readers table
local function check_events(node, readers)
   local keeper, functions = find_keeper(node, readers), { node.fn or false }
   for i, part in ipairs(node.parts or {}) do functions[i + 1] = part.fn or false end
   if not (keeper and moments.of(functions).awaits) then return end
   doubts.at_start(node, ASKS_ONCE:format(step_names.of(node), step_names.label(keeper)))
end

--- A step that decides once about each event may have `doubt_if_kept`: a warning for the case that
--- its results stay in a changing row.
---@param node table
---@param readers table
local function check_kept(node, readers)
   for _, reader in ipairs(node.doubt_if_kept and readers[node] or {}) do
      if find_keeper(reader.node, readers) then return doubts.at_start(node, node.doubt_if_kept) end
   end
end

--- Whether the rows of a node meet a ledger on each of their ways.
---@param node table
---@param readers table
---@return boolean
local function has_ledgers(node, readers)
   for _, reader in ipairs(readers[node]) do
      local after = reader.node
      if not (after.reads_changes or after.changes and has_ledgers(after, readers)) then
         return false
      end
   end
   return true
end

--- Whether a call of mill.passed is followed, or else the checks at the start have seen it.
---@param moment tidemill.Moment
---@param changes table of the rows that its functions get
---@param is_ledgered boolean?
---@return boolean?
local function is_covered(moment, changes, is_ledgered)
   local is_lasting = not changes.has_events and changes.for_ms == math.huge
   return moment.awaits or moment.may_await and is_lasting and is_ledgered
end

---@param node table
---@param moment tidemill.Moment
local function check_clock(node, moment)
   if not moment.reads_clock then return end
   local text = READS_CLOCK:format(step_names.of(node))
   doubts.at_start(node, text)
   editions.refuse("clock_in_rows", text, node)
end

--- Refuse the clock for rows that can no longer be withdrawn when their time comes.
---@param node table
---@param changes table of the rows that its functions get
local function check_lasting(node, changes)
   if changes.has_events then
      fail(node, FINAL_ROWS, "a union has added events to the rows of " .. changes.from)
   elseif changes.for_ms < math.huge then
      fail(node, FINAL_ROWS, ("the results of %s become final"):format(changes.from))
   end
end

---@param node table
---@param moment tidemill.Moment
---@param changes table of the rows that its functions get
local function check_step(node, moment, changes)
   check_clock(node, moment)
   if moment.awaits then check_lasting(node, changes) end
   for _, t in ipairs(moment.tables) do
      if t.corrects == nil and not editions.follows("corrected_rows", node) then
         doubts.at_start(node, KEEPS_VALUES:format(step_names.of(node), t.path))
      end
   end
end

---@param node table a stage that reads changing rows
---@param changes table
---@return boolean? is_covered
local function check_reader(node, changes)
   local of_rows = moments.of_reader(node)
   check_step(node, of_rows, changes)
   local moment = moments.of_folds(node)
   check_clock(node, moment)
   if moment.awaits then fail(node, IN_FOLD, "the clock") end
   for _, t in ipairs(moment.tables) do
      local text = IN_FOLD:format(step_names.of(node), "the table " .. t.path)
      if t.corrects then fail(node, IN_FOLD, "the table " .. t.path) end
      if t.corrects == nil then
         doubts.at_start(node, text)
         editions.refuse("corrected_rows", text, node)
      end
   end
   return is_covered(of_rows, changes, true)
end

--- The steps after a node were chosen when it was added (operators/changes/inference.lua).
---@param node table of changing rows
---@param moment tidemill.Moment
local function check_known_in_time(node, moment)
   local changes = node.changes
   if moment.awaits and not changes.awaits then fail(node, DEFINED_LATER, "the clock") end
   for _, t in ipairs(moment.tables) do
      local is_direct = changes.is_plain or t.corrects and changes.is_released
      if is_direct and tables.corrects(t, node.job) then
         fail(node, DEFINED_LATER, "the table " .. t.path)
      end
   end
end

--- Warn of each updates() that gets the rows of a step without the corrections of its table.
---@param step table
---@param t table
---@param node table the step, or a later one
---@param readers table
local function check_updates(step, t, node, readers)
   for _, reader in ipairs(readers[node]) do
      local after = reader.node
      if after.kind == "updates" then
         doubts.at_start(after, NO_UPDATES:format(t.path, step_names.label(step)))
      elseif after.changes and not after.reads_changes then
         check_updates(step, t, after, readers)
      end
   end
end

---@param node table of changing rows
---@param readers table
---@return boolean? is_covered
local function check_results(node, readers)
   local moment = moments.of_results(node)
   check_known_in_time(node, moment)
   if stays(node, readers) then check_step(node, moment, node.changes) end
   for _, t in ipairs(moment.tables) do
      if tables.corrects(t, node.job) then
         check_updates(node, t, node, readers)
         break
      end
   end
   -- An aggregate of events also runs functions for which one answer is right.
   if node.stage and not node.reads_changes and not moment.may_await then return true end
   return is_covered(moment, node.changes, moment.may_await and has_ledgers(node, readers))
end

--- Check the functions that make a node's changing rows, and those with which it reads such rows.
---@param node table
---@param before table its first input
---@param readers table
---@return boolean ignores_clock
local function check_rows(node, before, readers)
   local reads = node.reads_changes and before.changes
   if not (node.changes or reads) then return false end
   local covers_results = node.changes and check_results(node, readers)
   local covers_input = reads and check_reader(node, before.changes)
   return not (covers_results or covers_input)
end

---@param operator table
---@param readers table
local function check_operator(operator, readers)
   local node = operator.node
   local before = inputs.of(node)[1] or {}
   if node.input and not before.changes then check_events(node, readers) end
   check_kept(node, readers)
   operator.ignores_clock = check_rows(node, before, readers)
   if node.judges_rows and (before.changes or before.reads_changes) then
      check_clock(node, moments.of { node.fn or false, node.other_fns })
   end
end

--- Warn of the steps whose results would go stale, or refuse them. An operator gets `ignores_clock`
--- if a call of mill.passed that the analysis has missed would leave its rows stale.
---@param plan table
---@param readers table of graph.find_readers
function M.check(plan, readers)
   for _, operator in ipairs(plan.operators) do
      if operator.needed then check_operator(operator, readers) end
   end
end

---@param ledger table
---@param node table on its way
---@param moment tidemill.Moment
local function add_step(ledger, node, moment)
   ledger.follows_clock = ledger.follows_clock or moment.may_await
   ledger.follower = ledger.follower or moment.awaits and node or nil
   for _, t in ipairs(moment.tables) do
      if tables.corrects(t, node.job) then
         t.is_followed, ledger.follower = true, ledger.follower or node
         table.insert(ledger.follows_tables, t.number)
      elseif t.corrects == false then
         ledger.kept_table, ledger.keeper = t, node
      end
   end
end

--- Set `follows_clock` and `follows_tables` of a ledger.
---@param ledger table its first node is its reader
function M.mark(ledger)
   ledger.follows_tables = {}
   for i, node in ipairs(ledger.nodes) do
      add_step(ledger, node, (i == 1 and moments.of_reader or moments.of_results)(node))
   end
   if ledger.follower and ledger.keeper then
      fail(ledger.keeper, MIXED, ledger.kept_table.path, step_names.label(ledger.follower))
   end
end

--- What a ledger follows, for `tidemill explain`.
---@param ledger table
---@return string
function M.show(ledger)
   local what = { ledger.follows_clock and "the clock" or nil }
   what[#what + 1] = ledger.follows_tables[1] and "side tables" or nil
   return what[1] and "; they follow " .. table.concat(what, " and ") or ""
end

return M
