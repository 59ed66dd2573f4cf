--- in_time_order: holds each key's records until the watermark has passed them, and gives them by
--- time. Also what map_with_state shares with it: how records come to the stage with their time,
--- and how the loop asks C for one after the other (engine/operators/state/calls.h).
local abi = require "tidemill.abi"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local panes = require "tidemill.api.stages.panes"
local records = require "tidemill.values.records"
local step_names = require "tidemill.api.step_names"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local C = abi.C
local type, error, is_view = type, error, views.is_view

local M = {}

--- Add to the node of an operator what its option `order` means.
---@param order string? "time", "arrival" or nil
---@return table node
function M.add_order(name, node, before, order)
   if order == "time" and not before.event then
      inputs.refuse_untimed(name, before, "time order needs records with a time: call "
         .. "event_time() first, on every stream that leads here")
   end
   inputs.keep_times(before)
   node.event = before.event
   if order == "time" then
      node.is_by_time, node.refuses_late, node.ends_with_input = true, true, true
   end
   return node
end

--- The stages whose results come to a node without another stage between.
function M.stages_before(node, found)
   if node.stage then
      found[#found + 1] = node
      return found
   end
   for _, input in ipairs(node.inputs or { node.input }) do M.stages_before(input, found) end
   return found
end

--- Refuse an operator whose rows would depend on how often a window is given.
function M.refuse_updates(name, before)
   for _, stage in ipairs(before.changes and M.stages_before(before, {}) or {}) do
      if stage.window and stage.window.emit == "update" and not stage.window.is_endless then
         options.fail('%s: %s at %s has emit = "update", so it gives a window again after each '
            .. 'batch, and %s would count each version as one more record. Leave emit out; for '
            .. 'earlier results, take sliding windows. Put updates() before it if each version is '
            .. 'to count',
            name, step_names.of(stage), stage.line, name)
      end
   end
end

--- Makes the function that gives a record with its time to the stage.
local function make_put(linker, node)
   local s, key_buffer, value = linker:shuffle_of(node), linker.key, linker.value
   local write_key, pack = values.key, values.pack
   local copy, joins = records.copy, node.joins_latest
   local parsed_of = views.parser(linker:parsed_fields(node))
   local made = {}
   function made.put(k, v, time, origin)
      -- This comes first: after a call of C, LuaJIT would have to allocate the view.
      local record = is_view(v) and parsed_of(v, joins)
      write_key(key_buffer, k)
      local rc
      if record then
         rc = C.mill_shuffle_parsed(s, key_buffer, record, time, origin)
      else
         -- A side of a pair has no views in it. A record that cannot be read fails here, not there.
         if joins and (type(v) == "table" or is_view(v)) then v = copy(v) end
         C.mill_buffer_clear(value)
         pack(value, v)
         rc = C.mill_shuffle_timed(s, key_buffer, value, time, origin)
      end
      if rc ~= 0 then error("the record is larger than 16 MiB", 0) end
   end
   return made
end

local function refuse_late(w, node, stage)
   if not node.refuses_late then return end
   -- In the order of arrival, the stage's whole watermark is lower by takes_late.
   local ms = node.is_by_time and node.takes_late
   local time = ms and ("%s + %d"):format(w.time, ms) or w.time
   panes.refuse_late(w, node, ("%s < %s.needed_ms"):format(time, w:table(stage, "pointer")))
end

--- A late right value of join_latest is reported, but still serves the left ones that are to come.
--- The versions of a table were judged before (row_versions.lua).
function M.gather(w, node, stage, input)
   local still_counts = node.joins_latest and input == 1
   if not still_counts then refuse_late(w, node, stage) end
   if node.event then
      w:add("%s(%s, %s, %s, %s)", w:made("timed" .. node.id, node, make_put, "put"), w.key,
         w.value, w.time, w.origin)
   else
      w:add("%s(%s, %s, %s)", w:upvalue("shuffle" .. stage, { kind = "shuffle", stage = stage }),
         w.key, w.value, w.origin)
   end
   if still_counts and not node.reads_table then refuse_late(w, node, stage) end
end

--- The value of a join's side must be seen, since it may have views in it.
function M.takes_bytes(node) return not node.joins_latest or "keys" end

local function make_call(linker) return { call = linker.input.call } end

--- Write the code that has C make group i, which `call` describes, or ends the loop.
function M.next_group(w, node)
   w:made("call", node, make_call, "call")
   w:add("if not C.mill_call_next(call, i) then ctl.n = i return end")
end

local HEAD = {
   may_repeat = true, -- C gives each group once, so there is one loop for all readers
   next_group = M.next_group,
   write = function(w)
      groups.read_value(w)
      w:unmark("v")
      w:set_time("call.time_ms")
   end,
}

M.methods = {}

function M.methods.in_time_order(stream, given)
   inputs.check_pairs("in_time_order", stream.node)
   options.check("in_time_order", {}, given)
   return M.add_order("in_time_order", { keyed = true, version = 1 }, stream.node, "time")
end

function M.describe()
   return { has_state = true, bound = { ms = 1 }, settings = { is_by_time = true, memory_ms = 1 } }
end

function M.lineage(t, _, row)
   t:keeps_key(row)
   t:keeps_value(row.value)
   return row
end

M.parsed = "passes"

function M.head() return HEAD end

return M
