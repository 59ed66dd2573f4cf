--- Writes the code that reads the group g of a key, for the heads of stages (api/stages.lua).
local migration = require "tidemill.api.migration"
local numbers = require "tidemill.values.numbers"

local M = {}

local function bad_result()
   error("returned nothing", 0)
end

local GIVES_ANY_NUMBER = { sum = true, avg = true, min = true, max = true }

--- Read the group's only value, or the first one, into v.
function M.read_value(w, node)
   w:add("local c = cells[g.first]")
   if node and GIVES_ANY_NUMBER[node.combine] then
      -- Read as a number, the bits of a 64-bit integer may look like a pointer to LuaJIT.
      w:add("local v if c.kind == 1 then v = c.num else")
      w:constant("number_of", numbers.of_cell)
      w:add("v = number_of(c) end")
   else
      w:add("local v = c.num if c.kind ~= 1 then v = value_of(c) end")
   end
end

--- Take the window out of the key, if the stage's keys have one.
function M.read_window(w, node)
   if not node.windowed then return end
   w:add("local ws, we = k[2], k[3] local tm = we - 1 k = k[1]")
   w.window, w.time = { first = "ws", last = "we" }, "tm"
end

--- Write a loop over the group's further values, each in b.
---@param node table the stage's
---@param fold string the statement that makes a new v of v and b
function M.fold_others(w, node, fold)
   w:add("for p = g.first + 1, g.first + g.count - 1 do")
   w:add("local c2 = cells[p] local b = c2.num if c2.kind ~= 1 then b = value_of(c2) end")
   migration.write_value(w, node, "c2", "b")
   w:add(fold)
   w:unmark("v")
   w:add("end")
end

--- Like M.fold_others, with the node's function f(v, b).
function M.fold_by_function(w, node)
   w:constant("bad_reduce", bad_result)
   M.fold_others(w, node,
      ("v = %s(v, b) if v == nil then bad_reduce() end"):format(w:function_of(node)))
end

--- Give no result for the group if a condition holds.
function M.drop_if(w, condition)
   local heads = w:upvalue("heads", { kind = "heads" })
   local filtered = ("%s[%d].filtered"):format(heads, w.stage - 1)
   w:add("if %s then %s = %s + 1 goto next0 end", condition, filtered, filtered)
end

M.bad_result = bad_result

--- Code that must run before a script's function gets a state or an accumulator.
---@param w table
---@param name string of the variable
---@return string
function M.note_state(w, name)
   return ("%s(%s)"):format(w:upvalue("note_state", { kind = "runtime" }), name)
end

return M
