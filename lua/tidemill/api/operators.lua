--- The operators that work on one record at a time, by the name of their method. Each is a table:
---
---     takes       "pairs" if it works on pairs only
---     gives       "records", "pairs", or "same": a pair keeps its key and its window
---     role        "flat": gives a list for each record; "union": reads several streams;
---                 without a role: gives one record for each, or none
---     keeps       whether the record that it gives is the one that it got
---     moves       whether it changes the key of a pair, though it gives the "same"
---     gives_events  whether it turns changing rows into events
---     gives_time  whether it gives records their event time
---     method      function(stream, ...): checks the arguments and returns the new node's fields,
---                 and the stream that it reads, if that is another one; or nil and the stream to
---                 return. Without it the method takes one function, which becomes the field fn
---     write       function(w, node, operator): writes the operator's code into the loop of its
---                 segment (compile/writer.lua), and leaves the new record in w
---     lineage     function(t, node, row): the parts of a row that it changes, unless
---                 compile/lineage.lua knows the operator
---
--- Operators that need a whole batch are stages.
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

local DECLARED = rooms.methods_that_are "operator"

--- The operator of a node; nil when the node is something else.
function M.of(node)
   if node.stage then return nil end -- a join in time has the name of a batch's join
   return DECLARED[node.kind] and rooms.code_of(DECLARED[node.kind])
end

--- Give streams a method for each operator.
---@param Stream table their class
---@param add function adds a node after a stream, and returns the node's stream
function M.install(Stream, add)
   for name, declared in pairs(DECLARED) do
      local function method(self, ...)
         if type(self) ~= "table" or not self.node then
            options.fail("%s: is a method of streams; call it with a colon: stream:%s", name, name)
         end
         local operator = rooms.code_of(declared)
         if operator.takes == "pairs" then inputs.check_pairs(name, self.node) end
         local node, before
         if operator.method then
            node, before = operator.method(self, ...)
            if not node then return before end
         else
            node = { fn = options.check_function(name, (...)) }
         end
         node.kind = name
         node.keyed = operator.gives == "pairs" or operator.gives == "same" and self.node.keyed
         return add(before or self, node)
      end
      if not declared.is_hidden then Stream[name] = method end
   end
end

return M
