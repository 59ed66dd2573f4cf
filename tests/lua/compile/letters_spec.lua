-- Goal: only tees after lists note places, and a table that may have been changed is not captured.
-- Method: plans of small jobs.
local half = require "half"
local letters = require "tidemill.compile.letters"

local function place_of(chain)
   local plan = half.plan("local s = lines" .. chain .. " s:print() s:to_stdout()")
   return letters.place(plan, plan.segments[1], plan.segments[1].depth)
end

it("notes places only after a list", function()
   assert.is_nil(place_of(":map(function(l) return l end)"))
   assert.equal("(ctl.j0 + 1)", place_of(":flat_map(function(l) return {l} end)"))
end)

local function refuses_tables(body)
   local plan = half.plan("lines:key_by(function(l) return l end)"
      .. ":map_with_state(function() return {} end):map(function(r) " .. body .. " end):print()")
   local last = plan.segments[#plan.segments]
   return letters.variant("capture", plan, last, last.operators[1].node.id).terminal.refuses_tables
end

it("captures a table unless a function sets members of it", function()
   assert.is_true(refuses_tables("r.n = 1 return r"))
   assert.is_true(refuses_tables("table.insert(r, 1) return r"))
   assert.falsy(refuses_tables("local t = {} t.n = r.n return t"))
end)
