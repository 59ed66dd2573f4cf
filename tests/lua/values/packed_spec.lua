-- Goal: a packed map has the fields of its table, and makes that only when it must.
local abi = require "tidemill.abi"
local half = require "half"
local packed = require "tidemill.values.packed"
local values = require "tidemill.values.values"

local text, made
local read = packed.reader(function(c)
   made = made + 1
   return select(2, values.unpack(abi.ffi.string(c.ptr, c.len)))
end)

local function packed_of(v)
   local b, cell = half.buffer(), abi.ffi.new("struct mill_cell")
   values.pack(b.pointer, v)
   text, made = b.text(), 0
   cell.kind, cell.len, cell.ptr = abi.PACKED, #text, text
   return read(cell)
end

it("strings, numbers and booleans are read from the bytes", function()
   local long = ("n"):rep(40)
   local t = { a = "x", ab = -1.5, b = false, [""] = true, [long] = long, list = { 1 } }
   local map = packed_of(t)
   for _, name in ipairs { "a", "ab", "b", "", long, "c", "abc" } do
      assert.equal(t[name], map[name])
   end
   assert.equal(0, made)
end)

it("any other value makes the table once, whose changes stay", function()
   local map = packed_of { list = { 1 }, none = values.null, big = 2LL ^ 60 }
   map.list[2] = 2
   assert.same({ 1, 2 }, map.list)
   assert.is_true(map.none == values.null and map.big == 2LL ^ 60)
   assert.equal(1, made)
   assert.same({ 3 }, packed_of({ list = { 3 } }).list)
end)

it("names that are no strings, and lists, are found too", function()
   assert.equal("x", packed_of({ [2] = 1, a = "x" }).a)
   assert.equal(1, packed_of({ [2] = 1, a = "x" })[2])
   assert.same({ 1, 2 }, packed_of { 1, 2 })
end)
