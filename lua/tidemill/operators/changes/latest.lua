--- latest: the last value of each key, as a changing row (engine/operators/changes/latest.c).
local editions = require "tidemill.api.editions"
local events = require "tidemill.operators.changes.debezium.events"
local field_names = require "tidemill.api.field_names"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local losses = require "tidemill.operators.changes.debezium.losses"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.changes.rows"
local shown = require "tidemill.operators.changes.shown"
local watches = require "tidemill.operators.changes.debezium.watches"

local M = {}

local OPTIONS = rooms.options("Stream", "latest")

--- Whether no value of a node is null: each is a record in which key_by has found a field.
---@param node table
---@return boolean
local function has_whole_records(node)
   return node.kind == "key_by" and field_names.of(node.fn)[1] ~= nil
end

--- For join_latest: tidemill.History.
local HISTORY = {
   events = function(node) return node.input end, row = "V", remembers_ms = 3600 * 1000,
}

--- The fields of a node that keeps the latest values of a stream of events.
---@param input table
---@param ttl number? ms
---@return table node
function M.node(input, ttl)
   local node = {
      keyed = true, event = input.event, windowed = input.windowed, ttl = ttl,
      may_be_filled = input.may_be_filled, keeps_time = input.event ~= nil,
      orders_by_time = input.event ~= nil and not input.windowed, only_frees = not ttl,
      changes = { for_ms = input.windowed and 0 or math.huge }, is_table = not input.windowed,
   }
   node.changes.never_go = not ttl and has_whole_records(input) or nil
   if input.windowed then rows.expire_windows(node, 0) end
   inputs.keep_times(input)
   return node
end

---@param input table
---@param ttl number? ms
---@return table node
local function of_events(input, ttl)
   local node = M.node(input, ttl)
   node.history = not input.windowed and HISTORY or nil
   return node
end

---@param stream table
---@param given table?
---@return table node
local function latest(stream, given)
   local input = stream.node
   inputs.check_pairs("latest", input)
   local ttl = options.check("latest", OPTIONS, given).ttl
   if ttl and input.windowed then
      options.fail("latest: the results of windows are kept for as long as they can change, so "
         .. "they take no ttl; for the last result of each key, drop the windows with map_to_pair")
   elseif ttl and input.changes then
      options.fail("latest: ttl is for events, and %s gives rows that change. Put updates() before "
         .. "it", input.changes.from)
   elseif input.changes and input.changes.has_events then
      options.fail("latest: a union has both events and the changing rows of %s. Before the union, "
         .. "put latest() after the events too, or updates() after the rows", input.changes.from)
   end
   if not input.changes then return of_events(input, ttl) end
   if input.changes.shares_keys then
      editions.refuse("latest_of_rows", ("latest: %s gives changing rows already, and latest() "
         .. "would drop all but one of those that share a key. Remove it; or for one row of each "
         .. "key, write :%s():last()"):format(input.changes.from,
         input.windowed and "by_window" or "running"))
   end
   return shown.latest_of(input)
end

M.methods = { latest = latest }
M.gives_changes = true

---@param node table
---@return tidemill.Bound?
local function bound_of(node)
   if node.windowed or node.reads_changes then return nil end
   return node.reads_envelopes
      and { advice = "it keeps each row of its table: delete old rows there" }
      or { ms = node.ttl, option = "ttl",
         advice = "set the option ttl, if old rows may be deleted from all results; else keep the "
            .. "rows in windows with correct_for" }
end

---@param node table
---@return table
function M.describe(node)
   local watch = watches.of_table(node)
   return {
      has_state = true, detail = node.windowed and "windows" or nil,
      bound = bound_of(node),
      settings = {
         ttl_ms = node.ttl, shape = node.ttl, is_by_time = node.orders_by_time,
         skips_repeats = node.skips_repeats, expires = node.expires,
         has_deadlines = not node.windowed, only_expires = not (node.windowed or node.ttl),
         marked_table = node.reads_envelopes and (node.only_table or ""),
         reads_envelopes = node.reads_envelopes, doubt_of_table = watch and watch.topic,
         step = node.reads_envelopes and events.step_of(node),
         doubts_markers = node.reads_envelopes and not node.placeholder,
         keeps_placeholders = node.reads_envelopes and not node.converts,
         has_no_times = not (node.ttl or node.event or node.windowed),
         repeats_end_at_ledgers = node.repeats_end_at_ledgers, judged_ms = node.judged_ms,
      },
   }
end

--- A node with `unwraps` gets the rows that have gone through another stage (passing.lua). One
--- with `reads_envelopes` gets Debezium's events.
---@param w table
---@param node table
function M.gather(w, node)
   local row = { key = w.key, id = rows.NO_ID, in_window = true, time = rows.time_of(w, node) }
   if node.unwraps then
      row.key, row.value = ("{%s[1], %s[2], %s[3]}"):format(w.key, w.key, w.key), w:fresh("v")
      w:add("local %s if not %s[4] then %s = %s end", row.value, w.key, row.value, w.value)
   elseif node.reads_envelopes then
      row.value = w.value .. ".after"
      row.own_key = ("%s(%s)"):format(w:made("key" .. node.id, node, losses.make, "own_key"),
         w.value)
      row.is_filled = node.orders_by_time and w.value .. '.op == "r"'
   end
   rows.write(w, node, row)
end

local HEAD = {
   write = function(w, node)
      rows.read_time(w, node)
      groups.read_value(w)
      if node.unwraps and node.keyed then w:add("k = k[2]") end
   end,
}

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   if node.reads_envelopes then
      row = t.with(row, node.history.lineage(t, row))
      t:rule("one_table", node.is_one_table)
   end
   t:keeps_key(row)
   t:keeps_value(row.value)
   t:rule("ttl", node.ttl)
   return t.with(row, { origin = t.result("latest", row.key, row.origin) })
end

---@return table
function M.head() return HEAD end

return M
