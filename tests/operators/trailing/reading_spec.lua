-- Goal: an aggregate takes only the values that C can keep. Method: the writers, with a buffer.
local abi = require "tidemill.abi"
local reading = require "tidemill.operators.trailing.reading"

local LIST = abi.ffi.gc(abi.C.mill_buffer_create(2 ^ 20), abi.C.mill_buffer_destroy)
local KEY = abi.ffi.gc(abi.C.mill_buffer_create(2 ^ 16), abi.C.mill_buffer_destroy)

---@param kind string
---@param value any
---@return string? why it is refused
local function refusal_of(kind, value)
   local ok, err = pcall(reading.KINDS[kind].write, LIST, value, KEY)
   return not ok and err or nil
end

it("numbers are checked", function()
   assert.matches("needs numbers, not a string", refusal_of("sum", "1"))
   assert.matches("a string or a list, not NaN", refusal_of("min", 0 / 0))
   assert.is_nil(refusal_of("max", abi.ffi.new("uint64_t", 2 ^ 63) + 1))
end)

it("a value that is kept has a limit", function()
   assert.is_nil(refusal_of("first", ("x"):rep(65000)))
   assert.matches("larger than 64 KiB", refusal_of("first", ("x"):rep(66000)))
   assert.matches("longer than 64 KiB", refusal_of("distinct", ("x"):rep(66000)))
end)
