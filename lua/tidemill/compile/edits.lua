--- Records that a script copies, changes and passes on to an output or a shuffle:
---
---     :map(function(e) local t = mill.copy(e) t.user.email = nil return t end):to_files(...)
---
--- Here mill.copy makes *partial tables*, with only `user` and its `email`. The rest stays text,
--- and the writers of JSON and msgpack put it back (engine/pipeline/script/marshal/partial.h). The
--- function's own instructions run as they are, on real tables.
---
--- This module follows a record through the operators of a segment, and copies.lua through their
--- functions. A table that goes anywhere else is made whole.
local copies = require "tidemill.compile.copies"
local field_names = require "tidemill.api.field_names"
local marshal = require "tidemill.values.marshal"
local stages = require "tidemill.api.stages"
local summary = require "tidemill.analysis.summary"
local usage = require "tidemill.compile.usage"

local M = {}

local Chain = {}
Chain.__index = Chain

--- Follow a function that gets the record in hand.
---@param f function
---@param place integer of the record among its arguments
---@param emit integer? the register of `emit`
---@return Usage results, Usage emitted, table? run
function Chain:call(f, place, emit)
   local set, names = self.set, field_names.of(f)
   for _, name in ipairs(names) do set:escape(set:read(self.value, name)) end
   local arguments = { set:foreign() }
   arguments[place] = self.value
   local run = not names[1] and self.all:run(f, arguments, { emit = emit })
   if run then return run.results, run.emitted, run end
   if not names[1] then set:escape(self.value) end
   return set:foreign(), set:foreign()
end

--- Follow the function of an operator.
---@param node table
---@param is_value_first boolean? whether it gets the value of a pair before the key
---@return Usage results, Usage emitted
function Chain:call_own(node, is_value_first)
   local input = node.input
   local emit = node.emits and (input.windowed and 3 or input.keyed and 2 or 1) or nil
   local results, emitted, run = self:call(node.fn, input.keyed and not is_value_first and 2 or 1,
      emit)
   if run then table.insert(self.runs, { node = node, run = run }) end
   return results, emitted
end

--- Take one result of a function, and let the others escape.
---@param results Usage
---@param wanted integer
---@return Usage
function Chain:take(results, wanted)
   for n, result in next, usage.members(results) do
      if n ~= wanted then self.set:escape(result) end
   end
   return self.set:member(results, wanted)
end

--- The elements of a list. While a full tee is emptied, other loops use the room for the rest.
---@param list Usage
---@return Usage
function Chain:elements(list)
   if self.segment.terminal.kind == "tee" then self.set:escape(list) end
   return self.set:member(list, usage.ANY)
end

--- What operators do, by their kinds. Each returns the usage of the record that it gives, or of
--- the value of its pair.
local KINDS = {}

function KINDS.map(chain, node) return chain:take(chain:call_own(node), 1) end
function KINDS.map_to_pair(chain, node) return chain:take(chain:call_own(node), 2) end
function KINDS.map_values(chain, node) return chain:take(chain:call_own(node, true), 1) end
function KINDS.values(chain) return chain.value end
KINDS.union = KINDS.values

function KINDS.filter(chain, node)
   chain.set:escape((chain:call_own(node)))
   return chain.value
end
KINDS.map_keys = KINDS.filter

function KINDS.key_by(chain, node) return not node.input.keyed and KINDS.filter(chain, node) end

function KINDS.event_time(chain, node)
   if not node.field then return KINDS.filter(chain, node) end
   chain.set:escape(chain.set:read(chain.value, node.field))
   return chain.value
end

function KINDS.flat_map(chain, node)
   if not node.fn then return nil end
   local results, emitted = chain:call_own(node)
   return chain:elements(node.emits and emitted or chain:take(results, 1))
end

function KINDS.flat_map_values(chain, node)
   return chain:elements(chain:take(chain:call_own(node, true), 1))
end

--- Follow the record into the stage or output at the end.
---@param after table as the writer's
---@return boolean whether nothing else is done with it there but to write it
function Chain:finish(after)
   local ending, node = self.segment.terminal, after.node
   if ending.kind == "stage" then return after.takes_bytes == true or not stages.of(node).gather end
   if ending.kind ~= "output" or ending.node.changes then return false end
   local place = ending.node.keyed and 2 or 1
   for _, f in ipairs(node.row_readers or {}) do
      if type(f) == "string" then self.set:escape(self.set:read(self.value, f)) end
      if type(f) == "function" then self.set:escape((self:call(f, place))) end
   end
   return not node.make_writer or node.row_readers ~= nil
end

--- Whether a loop may have copies. Those for stories and dead letters show whole ones.
---@param w table the writer
---@return boolean
local function may_copy(w)
   local segment = w.segment
   if w.checked or w.story or segment.input.kind == "letter" then return false end
   if segment.terminal.kind == "capture" then return false end
   for _, operator in ipairs(segment.operators) do
      local node = operator.node
      if summary.may_optimize(node) and copies.may_copy(node.fn) then return true end
   end
   return false
end

--- Find the functions of a loop that can make partial tables.
---@param w table the writer, before the first operator
---@return table<table, function> by their nodes, what is to be called in their place
function M.find(w)
   local segment, found = w.segment, {}
   if not may_copy(w) then return found end
   local all = copies.new()
   local set = all.set
   local chain = setmetatable({ all = all, set = set, segment = segment, runs = {} }, Chain)
   chain.value = w.value == w.own_view and set:escape(set:new()) or set:foreign()
   for _, operator in ipairs(segment.operators) do
      local follow = KINDS[operator.node.kind]
      local value = follow and follow(chain, operator.node)
      if not value then set:escape(chain.value) end
      chain.value = value or set:foreign()
   end
   if not chain:finish(w.after) then set:escape(chain.value) end
   all:settle()
   for _, one in ipairs(chain.runs) do found[one.node] = one.run:rewrite() end
   return found
end

--- Call this before an operator is written. It may name another function for it.
---@param w table the writer
---@param i integer the operator's place in the segment
function M.prepare(w, i)
   if i == 1 then w.edits = M.find(w) end
   local node = w.segment.operators[i].node
   if not w.edits[node] then return end
   w:constant("f" .. node.id, w.edits[node])
   if not w.wanted.drop_partials then
      w:add("%s()", w:constant("drop_partials", marshal.drop_partials))
   end
end

return M
