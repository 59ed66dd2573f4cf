-- Goal: the columns of a lookup that a state keeps. Method: plans; test_value_forms.py moves jobs.
local half = require "half"
local lineage = require "tidemill.compile.lineage"
local queried = require "tidemill.compile.queried"

local function kept_by(steps)
   local plan = half.plan('job:stdin { format = "json" }:lookup("id", { url = "postgres:///d", '
      .. 'query = "SELECT $1", as = "row" }):' .. steps .. ":print()")
   queried.mark(plan, lineage.new(plan))
   return plan.stages[2].node.queried
end

it("names the columns of keys and values, but not those of conditions", function()
   assert.equal("stage 0 a\nstage 0 b\n",
      kept_by "key_by(|e| -> e.row and e.row.a or ''):running():max(|e| -> e.row.b)")
   assert.equal("stage 0 a\n", kept_by "key_by(|e| -> e.row[1].a):running():count()")
   assert.is_nil(kept_by "filter(|e| -> e.row.a):key_by('id'):running():count()")
end)

it("takes a whole row for all its columns", function()
   assert.equal("stage 0 \n", kept_by "key_by('id'):latest()")
end)
