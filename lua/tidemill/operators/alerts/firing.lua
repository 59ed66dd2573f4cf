--- What `tidemill state` and `stats` print of alerts (engine/operators/alerts/alert_question.h).
--- The commands pass `printing`, which is tools/printing.lua.
local characters = require "tidemill.values.characters"
local json = require("tidemill.values.records").json

local M = { question = "alerts", state_help = "For an alert, list the keys that are firing." }

local SHOWN_BYTES_MAX = 100

local function shorten(text) return characters.shorten(text, SHOWN_BYTES_MAX) end

local function print_alert(printing, alert)
   printing.line(("%s: %s firing, %s silent, %s pending"):format(alert.label,
      printing.count(alert.firing), printing.count(alert.silent), printing.count(alert.pending)))
   if #alert.keys == 0 then return end
   local rows = { { "KEY", "STATUS", "SINCE", "VALUE" } }
   for i, one in ipairs(alert.keys) do
      rows[i + 1] = { shorten(one.key), one.status, printing.time(one.since),
         shorten((one.value:gsub("[\r\n]", " "))) }
   end
   printing.columns(rows)
   local more = alert.firing + alert.silent - #alert.keys
   if more > 0 then
      printing.line(("and %s more; --limit shows up to 10000"):format(printing.count(more)))
   end
end

--- Decode JSON. A text that was cut, or has a field that its source did not check, stays a text.
local function decode(text)
   local ok, value = pcall(json.decode, text)
   if ok then return value end
   return text
end

local function print_json(printing, alert)
   for _, one in ipairs(alert.keys) do
      printing.json { operator = alert.operator, key = decode(one.key), status = one.status,
         since = one.since, value = decode(one.value), is_cut = one.is_cut or nil }
   end
end

--- @param answer table of the method `alerts`
--- @param options table of the command
function M.print_state(printing, answer, options)
   for i, alert in ipairs(answer.alerts) do
      if i > 1 and not options.json then printing.line("") end
      if options.json then print_json(printing, alert) else print_alert(printing, alert) end
   end
   if not options.json and not options.operator and answer.others and #answer.others > 0 then
      printing.line("")
      printing.line("name an operator to see its states: " .. table.concat(answer.others, ", "))
   end
end

--- @param operators table[] of the method `stats`
function M.print_stats(printing, operators)
   local count = printing.count
   local function keys(n, one, several) return count(n) .. " " .. (n == 1 and one or several) end
   for _, o in ipairs(operators) do
      local a = o.alerts
      if a then
         printing.line(("%s: %s, %s silent, %s pending; rows so far: %s firing, %s silent, "
            .. "%s resolved"):format(o.operator, keys(a.firing, "key fires", "keys fire"),
            keys(a.silent, "is", "are"), keys(a.pending, "is", "are"), count(a.firing_rows),
            count(a.silent_rows), count(a.resolved_rows)))
      end
   end
end

return M
