-- Goal: the size, zone and starts_at give the text that data directories keep, or a message.
-- Method: scripts that end with a window's count.
local half = require "half"

---@param arguments string of tumbling
---@return string script
local function script(arguments)
   return ('values:event_time("t"):key_by("k"):tumbling(%s):count()'):format(arguments)
end

it("a calendar has a unit, and a zone with its start", function()
   for arguments, wanted in pairs {
      ['"1month"'] = "month UTC",
      ['"1d", { zone = "Asia/Tokyo", starts_at = "00:00" }'] = "day Asia/Tokyo",
      ['"1d", { starts_at = "6:00" }'] = "day UTC from minute 360",
      ['"8h", { starts_at = "22:00" }'] = "part UTC from minute 360",
      ['"7d", { starts_at = "Tue" }'] = "week UTC from minute 1440",
      ['"month", { zone = print, starts_at = "2nd 00:01" }'] =
         "month each key's zone from minute 1441",
   } do
      local window = half.last_node(script(arguments)).window
      assert.equal(wanted, window.unit .. " " .. window.zone)
   end
end)

it("a start that the windows cannot have is refused", function()
   for arguments, wanted in pairs {
      ['"1d", { starts_at = "24:00" }'] = 'starts_at must be like "06:00"; not "24:00"',
      ['"1d", { starts_at = "6h" }'] = 'starts_at must be like "06:00"; not "6h"',
      ['"1d", { starts_at = "" }'] = 'starts_at must be like "06:00"; not ""',
      ['"1d", { starts_at = "Sunday" }'] = 'starts_at must be like "06:00"',
      ['"1w", { starts_at = "15th" }'] = '"Sunday 06:00"',
      ['"month", { starts_at = "29th" }'] = "from the 1st to the 28th",
      ['"5h", { starts_at = "06:00" }'] = "must have a size that divides a day",
      ['"1d", { zone = true }'] = "or a function of the key; not true",
      ['"30s", { zone = print }'] = "the size must be whole minutes",
   } do
      assert.matches(wanted, half.plan_refusal(script(arguments) .. ":print()"), 1, true)
   end
end)
