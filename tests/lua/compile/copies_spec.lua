-- Goal: a copy has the members that its function names, and is whole where it may be looked at.
-- Method: the shapes of what functions return. tests/e2e/test_edits.py compares rows.
local half = require "half"
local copies = require "tidemill.compile.copies"
local records = require "tidemill.values.records"
local usage = require "tidemill.compile.usage"

local function show(shape)
   if type(shape) ~= "table" then return shape == false and "" or "=whole" end
   local names = { shape[2] and "*" or nil }
   for i = 5, #shape, 2 do names[#names + 1] = shape[i] .. show(shape[i + 1]) end
   return "{" .. table.concat(names, " ") .. "}"
end

local function shape_of(body)
   local f = half.as_script([[local mill, kept = ...
      local function hide(u) u.secret = nil end
      return function(e) local t = mill.copy(e) ]] .. body .. " return t end", records)
   local all = copies.new()
   local run = all:run(f, { all.set:escape(all.set:new()) }, {})
   all:settle()
   return show(usage.shape(all.set:member(run.results, 1)))
end

it("members that are set or read are named", function()
   assert.equal("{a{b} c d=whole}", shape_of "t.a.b = nil if t.d > 1 then t.c = { 1 } end")
   assert.equal("{a{secret x}}", shape_of "local u = t.a u.x = 1 hide(u)")
   assert.equal("{a{} b}", shape_of "t.b = type(t.a)")
   assert.equal("{a{*}}", shape_of "t.a[e.name] = nil")
   assert.equal("{a b}", shape_of "t = mill.with(t, { a = 1, b = e.b })")
end)

it("what goes elsewhere is whole", function()
   assert.equal("{a=whole}", shape_of "kept = t.a")
   assert.equal("{a=whole}", shape_of "for _ in pairs(t.a) do end")
   for _, body in ipairs { "kept = t", "print(t)", "kept = t[e.name]", "t.me = t", "e.x = t" } do
      assert.equal("=whole", shape_of(body), body)
   end
end)
