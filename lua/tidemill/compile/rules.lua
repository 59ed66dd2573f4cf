--- In a test of a script, the functions that fold values are tried on the values that they get.
--- Each worker folds some values of a batch, and then the workers' results are folded. So the
--- results depend on chance if such a function is not associative and commutative, and a test with
--- a few records may not show it.
---
--- A function that breaks a rule raises an error, whose text begins with M.BEGINS.
local collections = require "tidemill.values.collections"
local records = require "tidemill.values.records"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"
local window_zones = require "tidemill.api.window_zones"

local M = {}

M.BEGINS = "this function breaks a rule: "

local CALLS_MAX = 1000 -- of each function in each worker, that are tried
local MEMBERS_MAX = 1e6 -- of all tables that are copied for it
local SHOWN_MAX = 200 -- bytes of a value in the message
local PRECISION, EXACT_MAX = 1e-9, 2 ^ 53

--- What must hold: two ways to make a result, which get the operands with these names.
--- any_order: lists may differ in their order. zero_is_nil: a field with 0 may also be missing.
local GROUPS = {
   is = "the result depends on how the values are grouped",
   why = "Each worker folds a part of them. Fold for example a sum and a count, and divide later.",
   names = { "a", "b", "c" }, left = "f(f(a, b), c)", right = "f(a, f(b, c))",
}
local ORDER = {
   is = "the result depends on the order of the values",
   why = "Workers fold them in any order. Break ties with another field.",
   names = { "a", "b" }, left = "f(a, b)", right = "f(b, a)", any_order = true,
}
local INVERSE = {
   is = "the inverse function does not remove what the other one has added",
   why = "A window is made from the one before it, without the values that have left.",
   names = { "a", "b" }, left = "a", right = "inverse(f(a, b), b)", zero_is_nil = true,
}
local ADDS = {
   is = "merge and add give different results",
   why = "Which of them gets a value depends on the workers and the batches.",
   names = { "a", "value" }, left = "add(a, value)", right = "merge(a, a new one with value)",
}

--- The same rule for merge.
local function of_merge(rule)
   return setmetatable({
      left = rule.left:gsub("f", "merge"), right = rule.right:gsub("f", "merge"),
   }, { __index = rule })
end
local MERGE_GROUPS, MERGE_ORDER = of_merge(GROUPS), of_merge(ORDER)

local function is_table(v) return type(v) == "table" and v ~= values.null end

local function field(v, name)
   if is_table(v) then return v[name] end
end

--- Whether two numbers are equal but for the rounding of floating point.
---@param made_of table the numbers of which they were made, at the same place
local function is_near(p, q, made_of)
   if p == q or p ~= p and q ~= q then return true end
   local largest, is_exact = 0, true
   local function look_at(n)
      if type(n) ~= "number" or n ~= n then return end
      largest = math.max(largest, math.abs(n))
      is_exact = is_exact and n % 1 == 0 and math.abs(n) < EXACT_MAX
   end
   look_at(p)
   look_at(q)
   for i = 1, 3 do look_at(made_of[i]) end
   return not is_exact and math.abs(p - q) <= PRECISION * largest
end

local function as_text(v)
   local ok, text = pcall(records.json.encode, v)
   return ok and text or tostring(v)
end

--- A list in an order that depends only on its elements.
local function sort(list)
   local texts, sorted = {}, {}
   for i, v in ipairs(list) do texts[i] = { as_text(v), v } end
   table.sort(texts, function(a, b) return a[1] < b[1] end)
   for i, pair in ipairs(texts) do sorted[i] = pair[2] end
   return sorted
end

local is_same

--- Whether two tables have the same members.
local function has_same(rule, p, q, made_of)
   for name in pairs(collections.merged(p, q)) do
      local inner = {}
      for i = 1, 3 do inner[i] = field(made_of[i], name) end
      if not is_same(rule, p[name], q[name], inner) then return false end
   end
   return true
end

local function is_zero(v) return v == nil or v == 0 end

function is_same(rule, p, q, made_of)
   if type(p) == "number" and type(q) == "number" then return is_near(p, q, made_of) end
   if not is_table(p) or not is_table(q) then
      return p == q or rule.zero_is_nil and is_zero(p) and is_zero(q)
   end
   if has_same(rule, p, q, made_of) then return true end
   return rule.any_order and #p > 1 and #p == #q and has_same(rule, sort(p), sort(q), made_of)
end

--- A value as a person reads it. JSON has no infinity.
local function show(v)
   local text = v == nil and "nothing" or as_text(v)
   return #text <= SHOWN_MAX and text or text:sub(1, SHOWN_MAX) .. "..."
end

--- @return any? the result without views, string? why there is none
local function try(f)
   local ok, result = pcall(f)
   if not ok then return nil, tostring(result) end
   if result == nil then return nil, "returned nothing" end
   return records.plain(result)
end

--- Whether two results are the same, or become so by `finish`, if there is one.
local function agree(rule, p, q, made_of, finish)
   if is_same(rule, p, q, made_of) then return true end
   local x, wrong = try(function() return finish(p) end)
   if wrong then return false end
   local y = try(function() return finish(q) end)
   return is_same(rule, x, y, {})
end

--- Raise an error unless two ways to make a result agree. If the first way fails, or gives
--- something else each time, that tells nothing.
---@param finish function? what becomes of a result
local function check(rule, operands, left, right, finish)
   local p, fails = try(left)
   if fails then return end
   local made_of = {}
   for i = 1, #rule.names do made_of[i] = records.plain(operands[i]) end
   local q, wrong = try(right)
   if not wrong and agree(rule, p, q, made_of, finish) then return end
   if not agree(rule, p, try(left), made_of, finish) then return end
   local lines = { M.BEGINS .. rule.is }
   for i, name in ipairs(rule.names) do
      lines[#lines + 1] = ("  %s = %s"):format(name, show(made_of[i]))
   end
   if rule.left ~= "a" then lines[#lines + 1] = ("  %s = %s"):format(rule.left, show(p)) end
   lines[#lines + 1] = ("  %s %s"):format(rule.right,
      wrong and "fails: " .. wrong or "= " .. show(q))
   lines[#lines + 1] = "  " .. rule.why
   error(table.concat(lines, "\n"), 0)
end

--- A function that copies values, so that a call may change them. After some calls, or some large
--- values, the second result, `is_done`, returns true.
local function make_copier()
   local calls, members = 0, 0
   local function copy(v)
      if not is_table(v) then return v end
      local result = {}
      for name, inner in pairs(v) do
         members = members + 1
         result[name] = copy(inner)
      end
      return setmetatable(result, debug.getmetatable(v))
   end
   return copy, function()
      calls = calls + 1
      return calls > CALLS_MAX or members > MEMBERS_MAX
   end
end

--- Wrap f(a, b), so that each call checks the rules.
---@param inverse function?
local function watch_fold(f, inverse)
   local copy, is_done = make_copier()
   local last, last_b -- the result of the call before, and what it had added
   local function fold(a, b) return f(copy(a), copy(b)) end
   return function(a, b)
      if is_done() then return f(a, b) end
      local x, y = copy(a), copy(b)
      local result = f(a, b)
      -- After the first two values of a key, there is a third one.
      local z = last ~= nil and rawequal(a, last) and last_b or y
      last, last_b = result, views.is_view(y) and records.plain(y) or y
      check(GROUPS, { x, y, z }, function() return fold(fold(x, y), z) end,
         function() return fold(x, fold(y, z)) end)
      check(ORDER, { x, y }, function() return fold(x, y) end, function() return fold(y, x) end)
      if inverse then
         check(INVERSE, { x, y }, function() return x end,
            function() return inverse(fold(x, y), copy(y)) end)
      end
      return result
   end
end

local WINDOW = window_zones.maker { id = 0 }(nil, 0, 1000) -- for `result`

--- Wrap an aggregate, so that each call of add(a, value, key) checks the rules. A job calls
--- merge only if it has several workers, or windows over several batches.
local function watch_add(acc)
   local copy, is_done = make_copier()
   local function or_first(f, a, ...)
      local result = f(a, ...)
      if result == nil then return a end
      return result
   end
   local function new(v, k)
      if acc.create then return acc.create(copy(v)) end
      return or_first(acc.add, acc.init(k), copy(v), k)
   end
   local function merge(a, b) return or_first(acc.merge, copy(a), copy(b)) end
   local function add(a, v, k)
      if is_done() then return acc.add(a, v, k) end
      local x, y = copy(a), copy(v)
      local result = acc.add(a, v, k)
      local ok, b = pcall(new, y, k)
      if not ok then return result end
      local finish = acc.result and function(made) return acc.result(copy(made), k, WINDOW) end
      check(ADDS, { x, y }, function() return or_first(acc.add, copy(x), copy(y), k) end,
         function() return merge(x, b) end, finish)
      check(MERGE_GROUPS, { x, b, b }, function() return merge(merge(x, b), b) end,
         function() return merge(x, merge(b, b)) end, finish)
      check(MERGE_ORDER, { x, b }, function() return merge(x, b) end,
         function() return merge(b, x) end, finish)
      return result
   end
   return setmetatable({ add = add }, { __index = acc })
end

local function sum(a, b) return a + b end

--- Wrap the folding functions of a plan, so that they check the rules.
function M.watch(plan)
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.acc then
         node.acc = watch_add(node.acc)
      elseif node.inverse then
         node.fn = watch_fold(node.fn or sum, node.inverse)
      elseif node.combine == "lua" and not node.gathers then
         node.fn = watch_fold(node.fn)
      end
   end
end

return M
