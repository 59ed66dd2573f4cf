-- Goal: a stored position keeps its meaning. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

it("goes on from the positions of release 0.4.0", function()
   local sha256 = require("tidemill.connectors.lua.shipped").mill.sha256
   local A, B, C = '{"id":1,"at":5}', '{"id":2,"at":6}', '{"id":3,"at":6}'
   for _, case in ipairs {
      { { cursor = "at", parameter = "p" }, "6", B .. " 6", "at" },
      { { cursor = "at", parameter = "p", key = "id" }, "6", "2 6", "at" },
      { { next = "n", parameter = "p" }, "6", B .. " ", "" },
      { { next = "n", parameter = "p", key = "id" }, "6", "2 ", "" },
   } do
      case[1].records = "r"
      local run = simulation.new(simulation.played_api(case[1], function(path)
         local at = tonumber(path:match("p=(%d+)") or 0)
         return ('{"r":[%s]}'):format(at > 6 and "" or at == 6 and B .. "," .. C or A)
      end), ('{"page":%q,"seen":[%q],"paging":%q}'):format(case[2], sha256(case[3]):sub(1, 14),
         case[4]))
      assert.equal(C, run:once())
      assert.equal("", run:once())
   end
end)
