--- What `tidemill sync` says of one output (engine/pipeline/output/sync/sync_send.h).
local printing = require "tidemill.tools.printing"
local records = require "tidemill.values.records"

local counted = printing.counted

local M = {}

local SHOWN_MAX = 5 -- differences of each kind
local LINES_MAX = 2000000 -- of the list, in which they are looked for
local LINE_BYTES = 300
local COUNTS = { "rows", "same", "missing", "changed", "extra", "final", "deleted", "refused" }

--- Why extra rows stay. %s is the command that deletes them.
local KEPT = {
   unowned = "Another program may have written them, so they stay. %s deletes them; if only this "
      .. "output writes there, give it owns = true",
   foreign = "They stay, since the output has owns = false",
   shared = "They stay, since another output of the job writes there too",
   failed = "They stay, since a function fails for some of the job's rows; see `tidemill errors`",
   unsure = "They may be right rows from before a restore, a reset or an edit, so they stay. %s "
      .. "deletes them",
}

--- Add the output's report to the job's answer.
---@param output table
---@param data string the data directory
---@return table output
function M.read(output, data)
   if not output.report then return output end
   local path = data .. "/" .. output.report
   local file = io.open(path)
   local ok, report = pcall(records.json.decode, file and file:read("*a"))
   if file then file:close() end
   output.report = nil
   if not ok or report.batch < output.batch then
      output.failed = "its rows were dropped from the backlog, or the disk is full"
      return output
   end
   for _, name in ipairs(COUNTS) do output[name] = report[name] end
   output.extra_rows, output.unread = report.extra_rows, report.unread
   output.not_deleted, output.stale_finals = report.not_deleted, report.stale_finals
   output.saved = report.saved and path:match("^.*/") .. report.saved
   if not report.unread and report.missing + report.changed + report.extra > 0 then
      output.list = path:gsub("%.report$", ".json")
   end
   return output
end

--- Whether the output's target is known to be right, as far as the command could make it so.
---@param output table
---@param is_check boolean?
---@return boolean
function M.is_right(output, is_check)
   if output.skipped then return true end
   if output.failed then return false end
   if not is_check then return output.refused == 0 and not output.not_deleted end
   local has_others = output.extra_rows == "foreign" or output.extra_rows == "shared"
   return not output.unread and output.missing + output.changed == 0
      and (output.extra == 0 or has_others)
end

---@param text string
---@return string
local function shorten(text)
   if #text <= LINE_BYTES then return text end
   return (text:sub(1, LINE_BYTES):gsub("[\192-\255][\128-\191]*$", "")) .. "..."
end

--- A line of the list has its members in a fixed order, so large numbers need not be decoded.
---@param line string
---@return string
local function show(line)
   local problem, rest = line:match('^{"problem":"(%a+)","%a+":(.*)}$')
   local sign = problem == "missing" and "+" or problem == "extra" and "-" or "~"
   local row, stored = rest:match('^(.*),"stored":(.*)$')
   if problem ~= "changed" or not row then return ("  %s %s"):format(sign, shorten(rest)) end
   return ("  ~ %s, in place of %s"):format(shorten(row), shorten(stored))
end

---@param output table
---@param lines string[]
local function add_examples(output, lines)
   local file = output.list and io.open(output.list)
   if not file then return end
   local left, wanted, read = {}, 0, 0
   for _, problem in ipairs { "missing", "changed", "extra" } do
      left[problem] = math.min(output[problem], SHOWN_MAX)
      wanted = wanted + left[problem]
   end
   local shown = wanted
   for line in file:lines() do
      local problem = line:match('^{"problem":"(%a+)".*}$')
      if (left[problem] or 0) > 0 then
         left[problem], wanted = left[problem] - 1, wanted - 1
         lines[#lines + 1] = show(line)
      end
      read = read + 1
      if wanted == 0 or read == LINES_MAX then break end
   end
   file:close()
   if shown - wanted < output.missing + output.changed + output.extra then
      lines[#lines + 1] = "  all are in " .. output.list
   end
end

---@param output table
---@param is_check boolean?
---@return string
local function summary(output, is_check)
   if output.unread then
      return (is_check and "not compared: %s. A sync would send all rows (%s)"
         or "not compared: %s. It has got all rows (%s); keys that the job does not have stay")
         :format(output.unread, printing.count(output.rows))
   end
   local parts = { counted(output.same, "row") .. " equal" }
   local function add(n, text)
      if n > 0 then parts[#parts + 1] = printing.count(n) .. " " .. text end
   end
   add(output.missing, is_check and "missing" or "added")
   add(output.changed, is_check and "different" or "corrected")
   add(output.deleted, "deleted")
   add(output.extra - output.deleted, "not of the job")
   add(output.final, "left alone as final or expired")
   return table.concat(parts, ", ")
end

---@param output table
---@param options table name, check
---@return string[]
function M.lines(output, options)
   local name = output.target ~= "" and output.target or output.label
   if output.skipped or output.failed then
      return { ("%s: not synced: %s"):format(name, output.skipped or output.failed) }
   end
   local lines = { ("%s: %s"):format(name, summary(output, options.check)) }
   add_examples(output, lines)
   if output.not_deleted then
      lines[#lines + 1] = "  the rows marked - were not all deleted: " .. output.not_deleted
   elseif output.extra > 0 and KEPT[output.extra_rows] then
      lines[#lines + 1] = "  The job does not have the rows marked -. " .. KEPT[output.extra_rows]
         :format(("`tidemill sync %s %s --delete`"):format(options.name, output.target)) .. "."
   end
   if output.saved then
      lines[#lines + 1] = "  the rows that it has overwritten or deleted are in " .. output.saved
   end
   if output.stale_finals then
      lines[#lines + 1] = "  The job comes from a backup. A stale row that has become final since "
         .. "then looks like any other final row, and stays."
   end
   if output.refused > 0 then
      lines[#lines + 1] = ("  the target has refused %s; see `tidemill errors`")
         :format(counted(output.refused, "row"))
   end
   return lines
end

return M
