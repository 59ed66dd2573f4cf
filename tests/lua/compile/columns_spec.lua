-- Goal: only keys that the lineage can see are judged. Method: the findings of plans.
local half = require "half"

---@param step string
---@return boolean
local function is_refused(step)
   local plan = half.plan('values:key_by { "a", "b" }' .. step
      .. ':to_stdout { format = "csv", key = { "b", "a" } }')
   for _, finding in ipairs(plan.job.edition.findings) do
      if finding.name == "key_columns" then return true end
   end
   return false
end

it("a function of whole batches may give any keys", function()
   assert.is_true(is_refused(""))
   assert.is_false(is_refused(':transform(function(rows) return rows end, { gives = "pairs" })'))
end)
