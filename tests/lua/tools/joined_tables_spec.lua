-- Goal: an edit gets the remark only if it changes a table and not its join.
-- Method: answers that list fixed states.
local joined_tables = require "tidemill.tools.joined_tables"

local function remarks(summary)
   local answer = { summary = summary, remarks = "",
      states = "latest rows\nrunning_sum n\nmap_with_state j.versions\n" }
   joined_tables.remark(answer)
   return answer.remarks
end

it("names the edited table", function()
   assert.matches('the table "rows"', remarks('state "rows": 1 key set'))
end)

it("is silent for other states, and for an import that has the join too", function()
   assert.equal("", remarks('state "n": 1 key set'))
   assert.equal("", remarks('state "rows": 1 key set; state "j.versions": 1 key set'))
end)
