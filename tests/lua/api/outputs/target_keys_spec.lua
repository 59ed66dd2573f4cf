-- Goal: an option that makes a key is called as the function of map is. Method: direct calls.
local half = require "half"
local null = require("tidemill.values.marks").null
local target_keys = require "tidemill.api.outputs.target_keys"

local function key_of(input, f)
   return target_keys.made_by(input, target_keys.reader(input, f), {}).key_of
end

it("a function gets the row, and a name is a field of the value", function()
   local function all(...) return { ... } end
   assert.same({ "v" }, key_of({}, all)("v"))
   assert.same({ "k", "v", "window" }, key_of({ keyed = true }, all)("k", "v", "window"))
   assert.equal(1, key_of({ keyed = true }, "a")("k", { a = 1 }))
end)

it("a missing field is null", function()
   assert.is_false(target_keys.field({ a = false }, "a"))
   for _, v in ipairs { {}, { 1 }, "text", null } do
      assert.equal(null, target_keys.field(v, "a"))
   end
end)

it("a deletion begins as the engine expects", function()
   local b = half.buffer()
   target_keys.make_deleter { rows_value = function() end }(b.pointer)
   local first, second = half.read("engine/pipeline/output/row_fields.h")
      :match('define ROW_DELETION[%s\\]*(%b"")[%s\\]*(%b"")')
   assert.equal(loadstring(("return %s .. %s"):format(first, second))(), b.text())
end)
