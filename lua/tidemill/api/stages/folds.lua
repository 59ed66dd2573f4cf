--- How a loop folds a record's value into the running value of its key: slot s of the stage's
--- table, whose number is q.
local integers = require "tidemill.values.integers"
local results = require "tidemill.api.results"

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

---@param convert string the function of results.lua for a value that is no number
local function needs_number(w, convert)
   w:constant(convert, results[convert])
   local n = w:fresh("n")
   w:add("local %s = %s if type(%s) ~= 'number' then %s = %s(%s) end", n, w.value, n, n, convert, n)
   w.value = n
end

local FOLDS = { sum = "s.num = s.num + N", avg = "s.num = s.num + N s.count = s.count + 1" }
for name, fold in pairs(FOLDS) do
   ways[name] = function(w, t)
      needs_number(w, "to_number")
      w:add("if s.kind == 1 then %s", (fold:gsub("N", w.value)))
      first_value(w, t, w.value)
   end
end

-- Where the value or the slot is a 64-bit integer, C compares them.
for name, sign in pairs { min = "<", max = ">" } do
   ways[name] = function(w, t)
      needs_number(w, "to_extreme")
      w:constant("to_cell", integers.to_cell)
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
