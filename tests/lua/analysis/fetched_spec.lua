-- Goal: the changes that a view would lose are found, and no others. Method: each function gets a
-- table, and an object that makes a new list at each read. It counts on the table exactly if the
-- results differ.
require "half"
local summary = require "tidemill.analysis.summary"

local HEAD = [[
local insert, remove, sort = table.insert, table.remove, table.sort
local function order(list) sort(list) end
local function order_in(e) sort(e.xs) end
local function median(list) sort(list) return list[2] end
local function show(e) return table.concat(e.xs) end
return function(e) ]]

local function new_list() return { 3, 9, 1 } end

local function result_of(f, e)
   local result = f(e)
   return type(result) == "table" and table.concat(result.xs) or result
end

for is_lost, bodies in pairs {
   [true] = {
      "sort(e.xs) return e.xs[1]", "insert(e.xs, 4) return e", "remove(e.xs, 1) return show(e)",
      "e.xs[1] = 7 return e", "e.xs[#e.xs + 1] = 7 return e", "order(e.xs) return e.xs[1]",
      "order_in(e) return show(e)", "local xs = e.xs or {} insert(xs, 4) return e",
      "local xs = e.xs for i = 1, 2 do xs[#xs + 1] = i end return e", "order(e.xs) return show(e)",
      "local first = remove(e.xs, 1) return first + e.xs[1]", "local xs = e.xs sort(xs) return e",
      "for i = 1, #e.xs do e.xs[i] = 0 end return show(e)",
      "local xs = e.xs for i = 1, #xs do xs[i] = 0 end return show(e)",
      "for i = 1, 2 do local n = remove(e.xs) if i == 2 then return n end end",
      "local xs = e.xs for i = 1, #xs do xs[i] = 2 * xs[i] end return show(e)",
      "local xs = e.xs sort(xs) return xs[1] + e.xs[1]",
      "local o = ({})[1] or tonumber('x') or e insert(o.xs, 4) return o",
   },
   [false] = {
      "local r = {} local function least(xs) sort(xs) r.n = xs[1] end least(e.xs) return #e.xs",
      "local xs = e.xs sort(xs) return xs[1]", "return median(e.xs) + #e.xs", "return remove(e.xs)",
      "local xs = e.xs sort(xs) return remove(xs)", "local xs = e.xs sort(xs) return xs[#e.xs]",
      "local r = { xs = e.xs } insert(r.xs, 4) return r", "local n = remove(e.xs) return n + 1",
      "local xs = e.xs local r = { xs = xs } insert(xs, 4) return r",
      "local xs = e.xs for i = 1, #e.xs do xs[i] = 2 * e.xs[i] end return table.concat(xs)",
      "local xs, n = e.xs, 0 while xs[1] do n = n + remove(xs) end return n",
      "local xs = e.xs sort(xs) for _, x in ipairs(xs) do return x end",
      "local xs = e.xs for i = 2, 3 do xs[i] = xs[i] + xs[i - 1] \z
         if xs[i] > 12 then return i end end",
   },
} do
   for _, body in ipairs(bodies) do
      it(body, function()
         local f = assert(loadstring(HEAD .. body .. " end"))()
         local view = setmetatable({}, { __index = new_list })
         assert.equal(is_lost, result_of(f, { xs = new_list() }) ~= result_of(f, view))
         assert.equal(is_lost and "xs" or nil, (summary.of(f):list_changes()[1] or {}).field)
      end)
   end
end

it("an accumulator may have a field of the same name", function()
   local function add(acc, e) acc.xs[#acc.xs + 1] = e.xs[1] return acc end
   assert.equal(1, summary.of(add):list_changes()[1].argument)
end)

it("a change that the function may use itself is not sure", function()
   local function is_sure(body)
      return summary.of(loadstring(HEAD .. body .. " end")()):list_changes()[1].is_sure
   end
   assert.is_true(is_sure "sort(e[e.name]) return e")
   assert.is_false(is_sure "local xs = e.xs remove(xs) if xs[1] > 1 then return e end")
   assert.is_false(is_sure "e.xs[1][2] = 0 return e")
end)
