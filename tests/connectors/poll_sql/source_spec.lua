-- Goal: each row comes once, and wrong options are refused when the script loads. Method: a seeded
-- simulation, and scripts. POLL_SEEDS=1-1000 chooses the seeds.
local half = require "half"
local simulation = require "tests.connectors.poll_sql.simulation"

local SCRIPT = 'job:poll_sql { query = "SELECT 1", cursor = "id", %s }'

it("each row comes once, with ties, late rows and two changes in a second", function()
   local failures = {}
   for first, last in (os.getenv("POLL_SEEDS") or "1-12"):gmatch("(%d+)%-?(%d*)") do
      for seed = tonumber(first), tonumber(last) or tonumber(first) do
         failures[#failures + 1] = simulation.run(seed)
      end
   end
   assert(not failures[1], table.concat(failures, "\n"))
end)

it("the message says what is wrong", function()
   for text, wanted in pairs {
      [""] = "either the url", ['file = "a", key = 1'] = "list of columns",
      ['url = "postgres://me:word@h/d"'] = "mill.secret", ['url = "mysql://h"'] = "postgres://",
      ['url = "postgres://h/d", password = "word"'] = "mill.secret",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
