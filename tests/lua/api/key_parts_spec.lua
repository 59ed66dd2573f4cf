-- Goal: the parts of a key are counted from the script alone. Method: functions of each form.
require "half"
local field_names = require "tidemill.api.field_names"
local key_parts = require "tidemill.api.key_parts"

local function count(f)
   return { key_parts.count(field_names.check("key", f, { is_key = true })) }
end

it("names and plain lists are exact", function()
   assert.same({ 2, true }, count { "a", "b" })
   assert.same({ 1, true }, count { "a" })
   assert.same({ 3, true }, count(function(e) return { e.a, e.b, e.c } end))
end)

it("branches, calls and constants give the fewest parts", function()
   assert.same({ 2, false }, count(function(e) return { e.a or "", e.b } end))
   assert.same({ 1, false }, count(function(e) return { e.a, tostring(e.b) } end))
   assert.same({ 2, false }, count(function(e) return { "x", e.b } end))
   assert.same({ 2, false }, count(function(e)
      if e.c then return { e.a, e.b, e.c } end
      return { e.a, e.b }
   end))
   assert.same({ 1, false }, count(function(e) return e.b and { e.a, e.b } or { e.a } end))
   assert.same({ 1, false }, count(function(e) return not e.b and { e.a } or { e.a, e.b } end))
   assert.same({ 1, false }, count(function(e)
      local k = { e.a }
      if e.b then k[2] = e.b end
      return k
   end))
end)

it("other keys have no count", function()
   assert.is_nil(count("a")[1])
   assert.is_nil(count(tostring)[1])
   assert.is_nil(count(function(e) return e.a end)[1])
   assert.is_nil(count(function(e) return tostring(e.a) end)[1])
end)
