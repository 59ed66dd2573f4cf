-- Goal: each source has a slot of its own, whose name is safe in SQL. Method: scripts.
local half = require "half"

local function source(more) return ('job:postgres { url = "postgres:///d", %s }'):format(more) end

it("the slot names the source", function()
   local function target_of(more)
      return half.plan(source(more) .. ':table("t"):print()').sources[1].node.target
   end
   assert.matches("^tidemill_[%l%d_]+$", target_of "")
   assert.equal("mine", target_of 'slot = "mine"')
end)

it("mistakes are refused with the way on", function()
   assert.matches("slot must be", half.plan_refusal(source [[slot = "a'b"]]))
   assert.matches("set the option slot", half.plan_refusal(source "" .. source ""))
   assert.matches("choose a table first", half.plan_refusal(source "" .. ":print()"))
end)
