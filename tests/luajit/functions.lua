--- Writes random functions of the kind that scripts contain: over numbers, strings, tables,
--- closures, records (views), 64-bit integers and the helpers of `mill`. The same seed gives the
--- same text.
local M = {}

local state, out, depth

local function chance(n) -- 1 .. n
   state = state * 16807 % 2147483647
   return state % n + 1
end

local function pick(list) return list[chance(#list)] end

local function add(text, ...) out[#out + 1] = (" "):rep(3 * depth) .. text:format(...) end

-- What a function has at hand: numbers a b c; strings s r; tables t u v, which have numbers in the
-- fields x y z, numbers or booleans in w, and a list; rows[i], a record; k, a 64-bit integer.
local NUMBERS, STRINGS, TABLES = { "a", "b", "c" }, { "s", "r" }, { "t", "u", "v" }
local FIELDS = { "x", "y", "z", "w" }
local INTEGERS = { "k", "(k % 7)", "(i % 5 + 0ULL)", "(2LL ^ 53 + i % 3)", "(2ULL ^ 53 + k % 3)" }

local number, text

local function field(t)
   local name = pick(FIELDS)
   return (name == "w" and "n(%s.%s)" or "%s.%s"):format(t or pick(TABLES), name)
end

local CONDITIONS = {
   function() return ("%s < %s"):format(pick(NUMBERS), number(1)) end,
   function() return ("i %% %d == %d"):format(chance(7) + 1, chance(2) - 1) end,
   function() return field() end,
   function() return ("not %s"):format(field()) end,
   function() return ("%s == nil"):format(field()) end,
   function() return ("%s == %s"):format(pick(STRINGS), pick(STRINGS)) end,
   function() return ("%s == %s"):format(pick(TABLES), pick(TABLES)) end,
   function() return ("#%s > %d"):format(pick(TABLES), chance(6)) end,
   function() return ("rows[i].%s"):format(pick { "size", "kind", "rare" }) end,
   function() return ("%s[%d]"):format(pick(TABLES), chance(4)) end,
   function() return ("mill.starts_with(rows[i].kind, %q)"):format(pick { "v", "cl", "x" }) end,
   function() return ("k %% %dLL == 0"):format(chance(5) + 1) end,
   function() return ("%s < %s"):format(pick(INTEGERS), pick { "a", "-b", "k", "i / 2" }) end,
   function() return ("seen[%s]"):format(pick(INTEGERS)) end,
}

local NUMBER_FORMS = {
   function() return pick(NUMBERS) end,
   function() return tostring(chance(20) - 5) end,
   function() return "i" end,
   function() return ("(%s or %d)"):format(field(), chance(9)) end,
   function(d) return ("(%s + %s)"):format(number(d + 1), number(d + 1)) end,
   function(d) return ("(%s - %s)"):format(number(d + 1), number(d + 1)) end,
   function(d) return ("(%s * %d)"):format(number(d + 1), chance(5) - 2) end,
   function(d) return ("(%s %% %d)"):format(number(d + 1), chance(50)) end,
   function() return ("#%s"):format(pick(TABLES)) end,
   function() return ("#%s"):format(pick(STRINGS)) end,
   function() return ("(%s[%d] or %d)"):format(pick(TABLES), chance(5), chance(9)) end,
   function(d)
      return ("math.%s(%s, %s)"):format(pick { "min", "max" }, number(d + 1), number(d + 1))
   end,
   function() return ("math.floor(%s / %d)"):format(number(3), chance(5)) end,
   function() return ("rows[i].%s"):format(pick { "size", "price" }) end,
   function(d) return ("bit.band(%s, %d)"):format(number(d + 1), chance(255)) end,
   function(d) return ("helper%d(%s, %s)"):format(chance(3), number(d + 1), pick(TABLES)) end,
   function() return ("tonumber(k %% %dLL)"):format(chance(1000)) end,
   function() return ("(mill.number(%s) or %d)"):format(text(), chance(9)) end,
}

function number(d)
   d = d or 0
   return NUMBER_FORMS[d > 2 and chance(4) or chance(#NUMBER_FORMS)](d)
end

local TEXT_FORMS = {
   function() return pick(STRINGS) end,
   function() return ("%q"):format(pick { "", "a", "bc", "def" }) end,
   function() return ("%s:sub(%d, %d)"):format(pick(STRINGS), chance(5) - 2, chance(8) - 2) end,
   function() return ("(%s .. %s):sub(1, 12)"):format(pick(STRINGS), number(2)) end,
   function() return "rows[i].kind" end,
   function() return ("tostring(%s)"):format(number(2)) end,
   function() return ("%s:upper()"):format(pick(STRINGS)) end,
   function() return ("(%s .. %s):sub(-9)"):format(pick(STRINGS), pick(STRINGS)) end,
   function() return ("mill.%s(%s)"):format(pick { "lower", "trim" }, pick(STRINGS)) end,
   function() return ("joined(%s)"):format(pick(TABLES)) end,
}

function text() return pick(TEXT_FORMS)() end

local TABLE_FORMS = {
   function() return "{}" end,
   function() return ("{ x = %d, y = %d }"):format(chance(9), chance(9)) end,
   function() return ("{ x = %s }"):format(number(1)) end,
   function() return ("{ %d, %d, %d }"):format(chance(9), chance(9), chance(9)) end,
   function() return ("{ %s, %s }"):format(number(1), number(1)) end,
   function() return pick(TABLES) end,
   function()
      return ("{ w = %s, %d }"):format(pick { "true", "false", "1" }, chance(9))
   end,
   function() return ("{ w = %s }"):format(pick { "true", "false" }) end,
   function() return ("{ %d, %d, z = %s }"):format(chance(9), chance(9), number(1)) end,
}

local statements

local function block(count)
   depth = depth + 1
   for _ = 1, count do pick(statements)() end
   depth = depth - 1
end

local function set_number() add("%s = %s", pick(NUMBERS), number()) end
local function set_text() add("%s = %s", pick(STRINGS), text()) end
local function set_table() add("%s = %s", pick(TABLES), pick(TABLE_FORMS)()) end
local function set_field() add("%s.%s = %s", pick(TABLES), pick(FIELDS), number()) end

local function branch()
   if depth >= 5 then return set_number() end
   add("if %s then", pick(CONDITIONS)())
   block(chance(3))
   if chance(2) == 1 then
      add("else")
      block(chance(2))
   end
   add("end")
end

statements = {
   set_number, set_number, set_number, set_number, set_text, set_text, set_table, set_table,
   set_table, set_field, set_field, set_field, branch, branch, branch,
   function() add("%s.%s = nil", pick(TABLES), pick(FIELDS)) end,
   function()
      local t = pick(TABLES)
      add("%s[#%s + 1] = %s", t, t, number())
   end,
   function()
      local t, element = pick(TABLES), chance(4)
      add("if %s[%d] then %s[%d] = %s end", t, element, t, element, number())
   end,
   function()
      local t = pick(TABLES)
      add("%s[#%s] = nil", t, t)
   end,
   function() add("seen[%s] = (seen[%s] or 0) + 1", pick(STRINGS), pick(STRINGS)) end,
   function() add("kept[#kept %% 50 + 1] = %s", pick(TABLES)) end,
   function() add("last, count = %s, count + 1", pick(TABLES)) end,
   function() add("%s = two(%s, %s)", pick(NUMBERS), number(1), number(1)) end,
   function() add("k = k * %dLL + %d", chance(1000), chance(99)) end,
   function() add("seen[%s] = (seen[%s] or 0) + 1", pick(INTEGERS), pick(INTEGERS)) end,
   function() add("%s = %s .. %s", pick(STRINGS), pick(INTEGERS), pick { "''", "k % 9", "i" }) end,
   function() add("k = math.%s(%s, k %% 99)", pick { "min", "max" }, pick(INTEGERS)) end,
   function() add("for _, e in pairs(%s) do a = a + n(e) end", pick(TABLES)) end,
   function()
      if depth >= 3 then return set_number() end
      add("for j = 1, %s do", pick { "3", "#t", "#u", "4", "i % 5" })
      block(chance(3))
      add("end")
   end,
   function()
      if depth >= 3 then return set_field() end
      add("for at, e in ipairs(%s) do", pick(TABLES))
      add("   if at > 8 then break end b = b + at * n(e)")
      block(1)
      add("end")
   end,
}

local HELPERS = {
   "if t.x then return a + n(t.x) end return a",
   "local r = { x = a } if a > 5 then r.x = a - 1 end return r.x",
   "local r = {} r.y = 0 r.y = a if t.y then return r.y + 1 end return r.y",
   "local f = t[1] t[#t + 1 - #t % 8] = 1 return a - (f or 0)",
   "count = count + 1 return a + count % 3",
   "local sum = 0 for i = 1, #t do sum = sum + t[i] end return sum + a",
   "last = t return a + #last",
   "local function add(x) return x + a end return add(1) + add(#t)",
}

local HEAD = [[
local rows, mill, pairs = ...
local bit, math, tostring, tonumber = bit, math, tostring, tonumber
local last, count = {}, 0
local function n(v)
   if v == true then return 7 elseif v == false then return 3 end
   return v
end
local function two(a, b) return a * 2 - b end
local function joined(t)
   local s = ""
   for key, v in pairs(t) do s = s .. key .. n(v) end
   return s:sub(1, 12)
end]]

--- A chunk that gets rows, mill and pairs, and returns function(from, to).
function M.write(seed)
   state = (seed * 48271 + 12345) % 2147483647 + 1
   for _ = 1, 20 do chance(2) end
   out, depth = {}, 0
   add("%s", HEAD)
   for i = 1, 3 do add("local function helper%d(a, t) %s end", i, pick(HELPERS)) end
   add("return function(from, to)")
   add("   local a, b, c, s, r, k = 1, 2, 3, 'x', 'yy', 1LL")
   add("   local t, u, v = { x = 1 }, { 1, 2, 3 }, {}")
   add("   local seen, kept = {}, {}")
   add("   for i = from, to do")
   depth = 1
   block(3 + chance(8))
   depth = 0
   add("      a, b, c = a %% 1000003, b %% 1000003, c %% 1000003")
   add("      if #s > 20 then s = 's' end if #r > 20 then r = 'r' end")
   add("      if #t > 20 then t = {} end if #u > 20 then u = {} end if #v > 20 then v = {} end")
   add("   end")
   add("   return a, b, c, s, r, t, u, v, seen, kept, count, k")
   add("end")
   return table.concat(out, "\n")
end

return M
