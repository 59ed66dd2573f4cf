-- Goal: only functions of their arguments are repeatable. Method: bodies of each kind.
local half = require "half"
local repeatable = require "tidemill.analysis.repeatable"

local HEAD = [[
   local n, data, lazy = 1, { a = { 1 } }, setmetatable({}, { __index = os.time })
   local lib = { twice = function(x) return 2 * x end, now = function() return os.time() end }
   local function again(x) return again(x) end
   return function(v) ]]

local function prove(body) return repeatable.prove(half.as_script(HEAD .. body .. " end")) end

it("data, helpers and computing functions of the library are allowed", function()
   for _, body in ipairs {
      "return data[v.x][n]", "return lib.twice(math.floor(v.x))", "return v.s:sub(1, 2)",
      "local t = {} for i, x in ipairs(v) do t[i] = x end return t",
   } do
      assert(prove(body), body)
   end
end)

it("anything else is refused", function()
   for _, body in ipairs {
      "n = 2", "G = 1", "return G", "v.x = 1", "data.a[1] = 2", "print(v)", "return lib.now()",
      "return math.random()", "return lazy.x", "return lazy[v]", "return lib[v]()", "return lib",
      "return again(v)", "return v.f()", "return v:gsub('.', lib.now)", "table.sort(v)",
      "return (v and lib.twice or lib.now)(1)", "return function() end", "for _ in lib.now do end",
      "local t = v or {} t.x = 1", "return pcall(lib.now)",
   } do
      assert(not prove(body), body)
   end
end)
