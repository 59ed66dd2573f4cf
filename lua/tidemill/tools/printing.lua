--- What commands write to standard output: lines for people, and JSON for programs.
local columns = require "tidemill.tools.columns"
local engine = require "tidemill.engine"

local M = {}

local function escape(bytes)
   return (bytes:gsub(".", function(c) return ("\\x%02X"):format(c:byte()) end))
end

--- Text from outside must not act on the terminal: control characters are shown as \x1B.
function M.visible(text)
   return (text:gsub("[%z\1-\8\11-\31\127]", escape):gsub("\194[\128-\159]", escape))
end

function M.line(text) io.stdout:write(M.visible(text), "\n") end

--- Write a text in a colour. An escape sequence in the text itself would not reach the terminal.
---@param stream string "stdout" or "stderr"
---@param code integer? of the colour; nil for no colour
function M.coloured(stream, code, text)
   if code then engine.set_colour(stream, code) end
   io[stream]:write(text)
   if code then engine.set_colour(stream, 0) end
end

--- Print a value in a line of its own.
function M.json(value)
   io.stdout:write(require("tidemill.values.records").json.encode(value), "\n")
end

--- Print rows of texts as columns, each as wide as its widest text.
function M.columns(rows)
   local shown = {}
   for i, row in ipairs(rows) do
      shown[i] = {}
      for j, text in ipairs(row) do shown[i][j] = M.visible(text) end
   end
   local widths = columns.widths(shown)
   for _, cells in ipairs(shown) do
      for j = 1, #cells - 1 do cells[j] = columns.pad(cells[j], widths[j]) end
      io.stdout:write(table.concat(cells, "  "), "\n")
   end
end

function M.count(number) return ("%.0f"):format(number) end

--- A count with its noun: "1 row", "2 rows".
---@param several string? the plural, unless it only adds an s
function M.counted(number, one, several)
   return M.count(number) .. " " .. (number == 1 and one or several or one .. "s")
end

function M.size(bytes)
   for _, unit in ipairs { "B", "KiB", "MiB" } do
      if bytes < 1024 then return ("%.4g %s"):format(bytes, unit) end
      bytes = bytes / 1024
   end
   return ("%.4g GiB"):format(bytes)
end

function M.duration(ms)
   if ms < 1000 then return ("%.0f ms"):format(ms) end
   if ms < 100 * 1000 then return ("%.1f s"):format(ms / 1000) end
   if ms < 100 * 60000 then return ("%.1f min"):format(ms / 60000) end
   return ms < 100 * 3600000 and ("%.1f h"):format(ms / 3600000)
      or ("%.1f days"):format(ms / 86400000)
end

local WHAT = { late = "were late", skipped = "failed, and were skipped", dead_letter = "failed",
   time = "had a time that was guessed" }

--- What messages call the operator of an entry in an answer (api/step_names.lua).
function M.step(entry) return entry.step or entry.operator end

--- Why records of an operator failed or were late: an entry of what `errors` answers.
function M.failure(e)
   return ("%s: %s %s: %s"):format(M.step(e), M.count(e.count), WHAT[e.kind] or e.kind, e.reason)
end

--- Print a trouble of a job: an entry of `troubles`, or an entry of `errors` that has `hinders`.
function M.trouble(t)
   local form = t.kind:find("^reload_") and " (%s ago)" or " (for %s)"
   local age = t.age and form:format(M.duration(t.age)) or ""
   M.line(("%s%s: %s"):format(M.step(t), age, (t.reason:gsub("\n", "\n   "))))
end

--- A time in ms since 1970.
function M.time(ms) return os.date("%Y-%m-%d %H:%M:%S", ms / 1000) end

--- Return a path relative to the working directory, if the path is below that directory.
function M.short_path(path)
   local here = (engine.real_path(".") or "") .. "/"
   return path:sub(1, #here) == here and path:sub(#here + 1) or path
end

return M
