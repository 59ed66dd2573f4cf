-- Goal: v2 refuses an alert that empty windows would make wrong, and accepts each advice.
-- The rows: empty_windows.case.
local v2 = require "refusals"

local function job(window, test, more)
   return ("keyed:%s:alert { when = function(n) return %s end, %s }"):format(window, test,
      more or "")
end

it("an alert that may never resolve", function()
   for _, window in ipairs { "tumbling('1m'):avg('v')", "session('1m'):count()",
      "over('1m'):count()" } do
      v2.refuses(job(window, "n > 5", "hold = '5m'"), "forget_after")
      v2.passes(job(window, "n > 5", "hold = '5m', forget_after = '1h'"))
      v2.passes(job(window, "n > 5", "hold = '5m', forget_after = 'forever'"))
   end
   v2.refuses(job("tumbling('1m'):sum('v')", "n < 5"), "give the window fill")
end)

it("an alert on too few records", function()
   v2.refuses(job("tumbling('1m'):count()", "n < 1"), "fill = 0")
   v2.passes(job("tumbling('1m', { fill = 0 }):count()", "n < 1"))
   v2.passes(job("tumbling('1m'):count()", "n < 5", "silent_after = '2m'"))
   v2.passes(job("tumbling('1m'):count()", "n > 0 and n < 5"))
   v2.passes("keyed:tumbling('1m'):count():alert { when = function(n) "
      .. "while n % 2 == 0 do n = n / 2 end return n > 1 end }")
end)

it("silence", function()
   local silent = "silent_after = '10m'"
   v2.refuses(job("tumbling('1m', { fill = 0 }):count()", "n > 5", silent), "no key falls silent")
   v2.passes(job("tumbling('1m', { fill = 0, fill_for = '5m' }):count()", "n > 5", silent))
   v2.refuses(job("tumbling('1h'):count()", "n > 5", silent), "raise silent_after")
   v2.passes("events:event_time('t', { idle = 'forever' }):key_by('k'):alert { " .. silent .. " }")
end)
