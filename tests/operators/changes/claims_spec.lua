-- Goal: any key of an output comes back from the stage, and keys that a target takes for one claim
-- one group. Method: pack, write as the stage does, and unpack.
local claims = require "tidemill.operators.changes.claims"
local half = require "half"
local values = require "tidemill.values.values"

local function bytes_of(key)
   local b = half.buffer()
   values.key(b.pointer, key)
   return b.text()
end

it("both keys come back", function()
   local keys = { "a", 1, false, { 1, "b" }, { id = 1 }, { { id = 1 } }, { "(json)", "1" } }
   for _, key in ipairs(keys) do
      for _, own in ipairs { key, "own", { own = true } } do
         local claim, kept = claims.pack(key, own, false)
         if kept == nil then kept = claim end
         assert.is_string(bytes_of(claim) .. bytes_of(kept))
         assert.same({ key, own }, { claims.unpack(kept) })
      end
   end
end)

it("a number and its text are one claim only where the target compares texts", function()
   local function claim(key, as_texts) return bytes_of((claims.pack(key, nil, as_texts))) end
   assert.equal(claim({ 1, "a" }, true), claim({ "1", "a" }, true))
   assert.equal(claim(2LL ^ 60, true), claim("1152921504606846976", true))
   assert.are_not.equal(claim(1, true), claim("01", true))
   assert.are_not.equal(claim(1, false), claim("1", false))
end)
