-- Goal: a report says what differs, and whether the target is right. Method: reports in files.
require "fake_engine"
local sync_report = require "tidemill.tools.sync_report"

local REPORT = '{"batch":%d,"rows":7,"same":0,"missing":7,"changed":0,"extra":1,"final":0,'
   .. '"deleted":0,"refused":0,"extra_rows":"unowned"}'

local function write(path, text)
   local file = assert(io.open(path, "w"))
   file:write(text)
   file:close()
end

local function read(batch)
   local stem = os.tmpname()
   finally(function()
      for _, ending in ipairs { "", ".report", ".json" } do os.remove(stem .. ending) end
   end)
   write(stem .. ".report", REPORT:format(batch))
   write(stem .. ".json", ('{"problem":"missing","row":[9007199254740993,1]}\n'):rep(7)
      .. '{"problem":"extra","key":["a"]}\n')
   return sync_report.read({ target = "sqlite:t", batch = 5, report = stem .. ".report" }, "")
end

it("shows a few rows of each kind with all their digits, and the way on", function()
   local lines = sync_report.lines(read(5), { name = "j", check = true })
   assert.equal("sqlite:t: 0 rows equal, 7 missing, 1 not of the job", lines[1])
   assert.same({ "  + [9007199254740993,1]", '  - ["a"]' }, { lines[6], lines[7] })
   assert.matches("all are in", lines[8])
   assert.matches("`tidemill sync j sqlite:t --delete`", lines[9], 1, true)
end)

it("takes no report of an earlier sync", function()
   assert.is_false(sync_report.is_right(read(4), false))
end)

it("a check fails for extra rows, unless others write there; and if nothing was read", function()
   local function is_right(extra_rows, unread)
      return sync_report.is_right({ missing = 0, changed = 0, extra = 1, extra_rows = extra_rows,
         unread = unread }, true)
   end
   assert.same({ false, true, false }, { is_right "unowned", is_right "foreign",
      is_right("foreign", "a topic") })
end)
