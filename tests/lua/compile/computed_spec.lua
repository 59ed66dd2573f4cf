--- Goal: the text changes when an aggregate computes something else, and only then. Method: nodes
--- with functions from texts. tests/e2e/test_sketches.py has the messages.
require "half"
local aggregates = require "tidemill.api.aggregates"
local computed = require "tidemill.compile.computed"
local sketches = require "tidemill.api.sketches"

local function of_row(given)
   local node = aggregates.check_row("summarize", given)
   node.window = {}
   return computed.of(node)
end

local function of_function(text, calls)
   local f = assert(loadstring(text, "@job.lua"))()
   for _ = 1, calls or 0 do f { a = 1 } end
   return computed.of { window = {}, combine = "sum", fn = f }
end

it("each aggregate has a line", function()
   assert.equal('"a"\tmax\tthe field "x"\n"b?"\thistogram {0.1, 5}\tthe value\n',
      of_row { a = aggregates.max "x", ["b\n"] = sketches.histogram { 5, 0.1 } })
   assert.equal(of_row { a = sketches.percentile(5) }, of_row { a = sketches.percentiles { 9 } })
   assert.is_nil(computed.of { window = {}, combine = "count" })
   assert.is_nil(computed.of { combine = "sum" })
end)

it("a function is the same wherever it stands, and after it was compiled", function()
   local text = "return function(e) local n = 0 for i = 1, 9 do n = n + e.a * i end return n end"
   assert.equal(of_function(text), of_function("-- moved\n\n" .. text:gsub("%f[%w]e%f[%W]", "v")))
   assert.equal(of_function(text), of_function(text, 1000))
end)

it("a function differs by its code, its constants and what it captured", function()
   local seen = {}
   for _, text in ipairs {
      "return function(e) return e.a end", "return function(e) return e.b end",
      "return function(e) return e.a * 0.5 end", "return function(e) return e.a * 0.25 end",
      "return function(e) return e.a / 0.25 end",
      "return function(e, k) local _ = e return k end",
      "return function(e, k) local _ = e return e end",
      "local n = 1 return function(e) return e.a * n end",
      "local n = 2 return function(e) return e.a * n end",
      "local function g(e) return e.a end return function(e) return g(e) end",
      "local function g(e) return e.b end return function(e) return g(e) end",
   } do
      assert.is_nil(seen[of_function(text)], text)
      seen[of_function(text)] = true
   end
end)

describe("the hash for ledgers", function()
   local function hash(text)
      local chunk = assert(loadstring(text, "@job.lua"))
      return computed.hash { setfenv(chunk, setmetatable({}, { __index = _G }))() }
   end

   for name, text in pairs {
      ["a function of a module"] = "local m = {} function m.ok(x) return x > ? end "
         .. "return function(x) return m.ok(x) end",
      ["a table constructor"] = "return function(k) return ({ tea = ? })[k] end",
      ["a global"] = "LIMIT = ? return function(x) return x > LIMIT end",
      ["a global function"] = "function ok(x) return x > ? end return function(x) return ok(x) end",
      ["a method of an object"] = "local T = {} T.__index = T function T:of(x) return x * ? end "
         .. "local tax = setmetatable({}, T) return function(x) return tax:of(x) end",
      ["a member of a large table"] = "local t = {} for i = 1, 10001 do t[i] = i end t[7] = ? "
         .. "return function(x) return t[x] end",
      ["an integer of 64 bits"] = "return function(x) return x > ?LL end",
   } do
      it("changes with " .. name .. ", but not with its line", function()
         local first = text:gsub("%?", "3")
         assert.not_equal(hash(first), hash((text:gsub("%?", "4"))))
         assert.equal(hash(first), hash("\n\n" .. first))
      end)
   end

   it("changes with the end of a branch", function()
      assert.not_equal(hash "return function(x, y) if y then x = x + 1 end x = x * 2 return x end",
         hash "return function(x, y) if y then x = x + 1 x = x * 2 end return x end")
   end)
end)
