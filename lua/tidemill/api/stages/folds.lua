--- How a loop folds a record's value into the running value of its key: slot s of the stage's
--- table, whose number is q.
local abi = require "tidemill.abi"
local misorder = require "tidemill.api.misorder"
local numbers = require "tidemill.values.numbers"
local order = require "tidemill.api.order"
local results = require "tidemill.api.results"

local C = abi.C

local M = {}

--- After a value that needed memory, the table may be full. Then C empties it, and goes on after
--- the record. The code in w.at_end comes first: it is the rest of what the record does.
local function end_when_full(w, t)
   w:add("if %s.full ~= 0 then %s return 1 end", w:table(t, "pointer"), w.at_end or "")
end
M.end_when_full = end_when_full

--- The last branch of an `if`: the key has no value yet.
local function first_value(w, t, value)
   w:add("else %s(q, %s)", w:table(t, "first"), value)
   end_when_full(w, t)
   w:add("end")
end
M.first_value = first_value

local ways = {}

function ways.lua(w, t, node)
   local f = w:function_of(node)
   w:add("if s.kind == 1 and type(%s) == 'number' then", w.value)
   w:add("local a = %s(s.num, %s)", f, w.value)
   w:add("if type(a) == 'number' then s.num = a else %s(q, a) end", w:table(t, "put"))
   w:add("elseif s.kind ~= 0 then %s(q, %s)", w:table(t, "add"), w.value)
   end_when_full(w, t)
   first_value(w, t, w.value)
end

function ways.count(w, t)
   w:add("if s.kind == 1 then s.num = s.num + 1")
   first_value(w, t, "1")
end

--- Have a function check the value in hand, unless it is a Lua number.
local function check_value(w, name, check, site)
   w:constant(name, check)
   local n = w:fresh("n")
   w:add("local %s = %s if type(%s) ~= 'number' then %s = %s(%s%s) end", n, w.value, n, n, name,
      n, site and ", " .. site or "")
   w.value = n
end

--- Code for whether X is a whole number that SUM, which is whole too, can take without rounding.
--- A loop adds those itself. All other numbers go to an exact sum in C.
M.ADDS_EXACTLY = "type(X) == 'number' and X % 1 == 0 and SUM + X < 2^53 and SUM + X > -2^53"

--- Make the function that adds any number to slot q, which may be empty.
local function make_sum(linker, node)
   local t, add_to = linker:table(linker.plan.stage_of[node]).pointer, numbers.add_to
   return {
      add = function(q, v)
         local s = t.slots[q]
         if s.kind == 0 then
            C.mill_table_touch(t, q)
            s.num, s.kind, s.count = 0, 1, 0
            if type(v) == "number" and v % 1 == 0 and v < 2 ^ 53 and v > -2 ^ 53 then
               s.num, s.count = v, 1
               return
            end
         end
         s.count = s.count + 1
         add_to(C.mill_table_sum(t, q), v)
      end,
   }
end

function ways.sum(w, t, node)
   check_value(w, "to_number", results.to_number)
   local is_exact = M.ADDS_EXACTLY:gsub("%u+", { X = w.value, SUM = "s.num" })
   w:add("if s.kind == 1 and %s then s.num = s.num + %s%s", is_exact, w.value,
      node.combine == "avg" and " s.count = s.count + 1" or "")
   w:add("else %s(q, %s)", w:made(("t%d_sum"):format(t), node, make_sum, "add"), w.value)
   end_when_full(w, t)
   w:add("end")
end
ways.avg = ways.sum

-- Where the value or the slot is not a Lua number, C compares them.
for name, sign in pairs { min = "<", max = ">" } do
   ways[name] = function(w, t, node)
      check_value(w, "to_ordered", order.to_ordered, misorder.site(node))
      w:constant("to_cell", order.to_cell)
      local n = w.value
      w:add("if s.kind == 1 and type(%s) == 'number' then if %s %s s.num then s.num = %s end", n, n,
         sign, n)
      w:add("elseif s.kind ~= 0 or type(%s) ~= 'number' then", n)
      w:add("C.mill_table_extreme(%s, q, to_cell(%s), %s)", w:table(t, "pointer"), n, name == "max")
      end_when_full(w, t)
      first_value(w, t, n)
   end
end

--- Fold the value in hand by the node's way to combine: its function ("lua"), or one that C knows.
function M.write(w, t, node)
   ways[node.combine](w, t, node)
end

return M
