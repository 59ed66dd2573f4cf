-- Goal: only an edit of a table that leaves a join behind gets the remark.
-- Method: an engine that lists fixed operators.
local half = require "half"

local function remarks(summary)
   local engine = package.loaded["tidemill.engine"]
   package.loaded["tidemill.engine"] = { ask = function()
      return { { operator = "rows", kind = "latest" }, { operator = "n", kind = "running_sum" },
         { operator = "j.versions", kind = "map_with_state" } }
   end }
   local joined_tables = half.load_again("tidemill.tools.joined_tables")
   package.loaded["tidemill.engine"] = engine
   local answer = { summary = summary, remarks = "" }
   joined_tables.remark(answer, "data")
   return answer.remarks
end

it("names the edited table", function()
   assert.matches('the table "rows"', remarks('state "rows": 1 key set'))
end)

it("is silent for other states, and for an import that has the join too", function()
   assert.equal("", remarks('state "n": 1 key set'))
   assert.equal("", remarks('state "rows": 1 key set; state "j.versions": 1 key set'))
end)
