-- More tests of scripts/logins.lua than an example has room for.
local job = require "logins"

--- Logins of one user: seconds, and whether each failed.
local function lines(user, ...)
   local list = { "time,user,address,result" }
   for i, at in ipairs { ... } do
      list[i + 1] = ("%d,%s,192.0.2.1,%s"):format(math.abs(at) * 1000, user,
         at < 0 and "failed" or "accepted")
   end
   return unpack(list)
end

local function row(user, at)
   return { time = math.abs(at) * 1000, user = user, address = "192.0.2.1",
      result = at < 0 and "failed" or "accepted" }
end

job:test("5 minutes are enough, a second more is too long", function(t)
   t:input(lines("ann", -1000, -1100, -1200, 1301))
   t:input(lines("bob", -999, -1000, -1100, -1200, 1300))
   t:advance()
   t:expect { row("bob", -1000), row("bob", -1100), row("bob", -1200), row("bob", 1300) }
end)

job:test("a login that works begins the pattern again", function(t)
   t:input(lines("ann", -1000, -1001, 1002, -1003, 1004))
   t:advance()
   t:expect {}
end)

job:test("the pattern may go over several batches, also while others are forgotten", function(t)
   t:input(lines("ann", -1000, -1250))
   t:advance()
   t:input(lines("ann", -1260))
   t:input(lines("bob", 1310))
   t:advance()
   t:input(lines("bob", 1320))
   t:advance()
   t:input(lines("ann", -1400, 1450))
   t:advance()
   t:expect { row("ann", -1250), row("ann", -1260), row("ann", -1400), row("ann", 1450) }
end)

return job
