--- The stage that shows one of the changing rows of each key (engine/operators/changes/shown.c).
--- It is latest() of changing rows, and is put before the outputs and alerts that need withdrawals.
---
--- An output that replaces rows has a function `target_of` (api/outputs.lua), which returns nil if
--- it appends these rows after all, or else a new table:
---
---     key_of      makes the target's key, of (value) or (key, value, window); else the pair's key
---     computes    what key_of depends on, if it is no function of the script (compile/ledgers.lua)
---     reads_value  whether the target's key may change with the value
---     compares_texts  whether 1 and "1" are one key
---     name        of the key. With another name, the stage begins empty and deletes no old row
---     by_window   whether each window has a row of its own; "start_ms" or "end_ms" if the target
---                 knows it by that bound alone. targets.lua leaves true or false here
---     needs_row   whether a deletion needs the last row, because a null would not tell the key.
---                 The output's `make_deleter` then writes it (compile/row_writers.lua)
---     appends_versions  whether chains of 0.3.0 go on giving it each version, and no withdrawal
---     keeps_last  with that: whether it keeps a key's last version, which may then be stale
---     shows_time  whether it gets a row again whose time alone has changed
---     shows_all   whether it keeps all rows of a key. The output's writer finds their ids in M.id
---
--- Tests and the prompt write all rows as JSON. There a deletion with `needs_row` is the pair
--- [the target's key, null], with the window if `by_window`. Any other row is as the script made
--- it, and its target's key is key_of of it. The output's node has this table as `target_rows`.
local abi = require "tidemill.abi"
local claims = require "tidemill.operators.changes.claims"
local editions = require "tidemill.api.editions"
local groups = require "tidemill.api.stages.groups"
local inference = require "tidemill.operators.changes.inference"
local rows = require "tidemill.operators.changes.rows"
local stages = require "tidemill.api.stages"
local values = require "tidemill.values.values"

local M = {}

local GONE = 1 -- in a group's `left`

--- The id of the row that is being written, for a target that `shows_all`.
M.id = abi.ffi.new("struct mill_slice") ---@type any

--- The fields of such a stage after a node.
---@param input table
---@param target table
---@return table node
local function node_after(input, target)
   inference.need_withdrawals(input)
   return {
      stage = "shown", reads_changes = true, target_rows = target, keyed = input.keyed,
      windowed = input.windowed, may_be_filled = input.may_be_filled, event = input.event,
      only_frees = true, computes = { target.key_of or false, target.by_window or false,
         target.computes },
   }
end

--- latest() of changing rows.
---@param input table
---@return table node
function M.latest_of(input)
   local node = node_after(input, { by_window = true })
   node.event, node.is_producer = inference.time_of(input), true
   node.changes = { for_ms = input.windowed and input.changes.for_ms or math.huge }
   if input.windowed then rows.expire_windows(node, input.changes.for_ms) end
   return node
end

--- A name for the state of a stage that the script does not see. It is only shown: the state
--- follows the member for which it was added (engine/pipeline/flow/identity_match.h).
---@param job table
---@param base string
---@return string
function M.derived_name(job, base)
   local count = 1
   for _, node in ipairs(job.nodes) do
      if node.derived_from == base then count = count + 1 end
   end
   return count == 1 and base or base .. "#" .. count
end

--- Whether an output keeps the rows of the keys that running() forgets.
---@param reader string its kind
---@param changes table
---@return boolean?
local function keeps_forgotten(reader, changes)
   if changes.undone_by then
      editions.refuse("running_expires", ("%s: when the ttl of %s expires a key, %s takes back "
         .. "what was written for it. If you want that, put :latest() straight after the "
         .. "aggregate; to keep each key's last result, put :updates():latest() there")
         :format(reader, changes.expire_in, changes.undone_by))
      return changes.is_released
   end
   return changes.is_released or changes.expire_in and editions.follows("running_expires")
end

--- Put such a stage between a stream and its reader.
---@param stream table
---@param reader string its kind
---@param base string of its name
---@param target table
---@return table stream
function M.add(stream, reader, base, target)
   local node = node_after(stream.node, target)
   node.kind, node.keeps_place, node.derived_from = "current_rows", true, base
   node.title, node.released_as = reader, "current_rows of " .. reader
   node.derived_name = M.derived_name(stream.job, base)
   node.wants_settled, node.tells_time = true, target.tells_time
   local changes = stream.node.changes
   node.keeps_forgotten = not target.tells_time and keeps_forgotten(reader, changes)
   node.keeps_failed = node.keeps_forgotten and changes.is_released
      and not editions.follows("running_refreshes")
   node.wants_repeats = target.wants_repeats or node.keeps_failed
   node.event = target.event or node.event
   return stages.add_node(stream, node)
end

---@param node table
---@return table
function M.describe(node)
   local target = node.target_rows
   return {
      has_state = true, detail = target.name,
      settings = {
         is_producer = node.is_producer, expires = node.expires, tells_time = node.tells_time,
         has_open_windows = target.has_open_windows, deletes_first = node.deletes_first,
         warns = not (node.is_producer or node.tells_time or target.shows_all),
         shows_time = target.shows_time, shows_all = target.shows_all,
      },
   }
end

---@return table made
local function make_key_keeper()
   local buffer = rows.new_buffer()
   return { keep = function(key) return (values.with_decimals(buffer, key)) end }
end

--- Whether the keys have the form of the first edition. In another form, a move between editions
--- would delete each key of the target, and write it again. But the streams of a union may have
--- numbers of different types, and these must meet.
---@param node table
---@return boolean
local function keeps_decimals(node)
   local before = node.input
   while before.input and not (before.stage or before.inputs) do before = before.input end
   return node.key_types ~= nil and node.key_types.is_v2 and not node.is_producer
      and not (before.inputs and not before.stage)
end

---@param w table
---@param node table
function M.gather(w, node)
   local target = node.target_rows
   local time = (node.keeps_time or w.window or node.event) and w.time or "0"
   local row = {
      key = w.key, order = "2 ^ 53 - " .. (target.shows_all and "0" or time), id = rows.ID,
      in_window = target.by_window,
      has_window = true, time = (node.tells_time or node.keeps_time) and time or nil,
   }
   if target.key_of then row.key, row.own_key = claims.write(w, node) end
   if keeps_decimals(node) then
      row.key = ("%s(%s)"):format(w:made("keep" .. node.id, node, make_key_keeper, "keep"), row.key)
   end
   rows.write(w, node, row)
end

M.gives_changes, M.passes_keys = true, true

local HEAD = {
   write = function(w, node)
      rows.read_time(w, node)
      if node.tells_time then w:add("tm = g.state.num") end
      groups.read_value(w)
      w:unmark("v")
      if node.target_rows.key_of then claims.read(w) end
      if node.target_rows.shows_all then
         w:add("%s.ptr, row_id.len = g.after.ptr, g.after.len", w:constant("row_id", M.id))
      end
      if node.target_rows.needs_row or node.tells_time then
         w.is_deleted = ("g.left == %d"):format(GONE)
      elseif not node.is_producer then
         w:add("if g.left == %d then v = nil end", GONE)
      end
   end,
}

local HEAD_OF_CLAIMS = { write = HEAD.write, needs_key = true }

---@param node table
---@return table
function M.head(node) return node.target_rows.key_of and HEAD_OF_CLAIMS or HEAD end

return M
