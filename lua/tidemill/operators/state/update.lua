--- update_state_by_key: a function makes the new state of each key, in each batch, of the key's
--- values and its state.
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local OPTIONS = rooms.options("Stream", "update_state_by_key")

local HEAD = {
   calls = true,
   write = function(w, node)
      w:upvalue("values_of", { kind = "runtime" })
      w:upvalue("state_of", { kind = "runtime" })
      w:upvalue("set_state", { kind = "runtime" })
      migration.write(w, node)
      w:add("local s, list = state_of(g), values_of(g, cells)")
      w:enter(node)
      w:add(groups.note_state(w, "s"))
      w:add("local v = %s(list, s, k, ctl.time_ms)", w:function_of(node))
      w:add("set_state(g, v)")
      -- Bit 0 of `changed`: the function changed the state.
      groups.drop_if(w, node.emit == "changed" and "v == nil or g.changed == 0 or g.changed == 2"
         or "v == nil")
      w:unmark("v")
   end,
}

return {
   methods = {
      update_state_by_key = function(stream, f, given)
         inputs.check_pairs("update_state_by_key", stream.node)
         options.check_function("update_state_by_key", f)
         local checked = options.check("update_state_by_key", OPTIONS, given)
         return migration.add("update_state_by_key", {
            fn = f, keyed = true, emit = checked.emit, initial = checked.initial,
            state_argument = 2, batch_scope = checked.emit == "all" and "whole" or nil,
         }, checked)
      end,
   },
   describe = function()
      return { has_state = true, settings = { takes_values = true },
         bound = { advice = "return nil for a key that is done" } }
   end,
   lineage = function(t, node, row)
      local fold = t.call(node.fn, t.terms.make("list", nil, { row.value }), t.terms.STATE, row.key,
         t.terms.symbol("time"))
      t:keeps_key(row)
      t:keeps("fold", t.terms.make("steps", nil, { fold.effects, fold[1] }))
      return t.with(row, { value = t.result("state", fold[1], fold.effects, row.key),
         origin = t.result("keys", row.key, row.origin) })
   end,
   takes_states = true,
   gives_changes = function(node) return node.emit ~= "all" end,
   head = function() return HEAD end,
}
