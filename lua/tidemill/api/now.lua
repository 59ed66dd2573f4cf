--- The time of mill.now(), os.time() and os.date(): the job's clock in v2, and the batch time in
--- the first edition.
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"

local M = {}

local LEAD_MS_MAX = 10000 -- a few quick batches or restarts are no cause for a warning

local LEADS = "%s%s returns the batch time, which is %s ahead of the machine's clock after a "
   .. 'backlog or quick restarts. For the machine\'s time, write require "tidemill.v2"; tidemill '
   .. "lint --edition 2 shows what else that changes"

--- The job's clock: the machine's time when the batch began. The batch time may be ahead of that,
--- or up to an interval behind.
---@param control table|ffi.cdata* struct mill_control
---@return number ms
local function clock_of(control) return control.time_ms - (control.lead_ms or 0) end
M.clock_of = clock_of

---@param ms number
---@return string
local function rounded(ms)
   local seconds = ms / 1000
   return seconds < 120 and ("%.0f s"):format(seconds)
      or seconds < 2 * 3600 and ("%.0f minutes"):format(seconds / 60)
      or seconds < 72 * 3600 and ("%.0f hours"):format(seconds / 3600)
      or ("%.0f days"):format(seconds / 86400)
end

--- Make the table whose `time_ms` is the time for the script that is being loaded.
---
--- The stored lineage of a state has the code of mill.now, os.time and os.date, so with other
--- code an upgrade would take such states for changed. That is why they only read this field.
---@param spec table of the script's run
---@param name string what the script calls, for the warning
---@return { time_ms: number }
function M.view(spec, name)
   local control, edition, has_warned = spec.control, editions.current(), false

   local function warn()
      local label = spec.labels and spec.labels[control.op]
      has_warned = true
      doubts.say("lead of " .. name,
         LEADS:format(label and label .. ": " or "", name, rounded(control.lead_ms)))
   end

   local function read()
      if editions.follows_in_data("one_clock", edition) then return (clock_of(control)) end
      if not has_warned and (control.lead_ms or 0) > LEAD_MS_MAX then warn() end
      return control.time_ms
   end

   return setmetatable({}, { __index = read })
end

return M
