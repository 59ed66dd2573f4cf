--- What a mail says: the subject and the body of each row, and of several rows together. Pure.
local message = require "tidemill.connectors.email.message"
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local SUBJECT_BYTES_MAX, BODY_BYTES_MAX = 200, 65536
local STATUSES = { "firing", "silent", "resolved", firing = true, silent = true, resolved = true }

---@param value any
---@return string text in one line, so that a value cannot pass for another row
local function text_of(value)
   return type(value) == "string" and not value:find("%c") and value or mill.json.encode(value)
end

---@param o table
---@param ms number
---@return string
local function time_of(o, ms)
   local ok, text = pcall(mill.format_time, ms, "%F %T %:z", { zone = o.zone })
   return ok and text or text_of(ms)
end

--- Only a copy of a field keeps all the digits that the input has.
---@param row table
---@param name string
---@return string
local function text_of_field(row, name)
   if type(row[name]) ~= "number" then return text_of(row[name]) end
   return mill.json.encode(mill.pick(row, name)):match("([^:]*)}$")
end

--- A line for each field of a record.
---@param o table
---@param row table
---@param is_alert boolean?
---@return string
local function list_fields(o, row, is_alert)
   local lines = {}
   for _, name in ipairs(mill.fields(row)) do
      local is_time = is_alert and (name == "time" or name == "since")
      if not (is_alert and (name == "key" or name == "status")) then
         lines[#lines + 1] = ("%s%s: %s"):format(is_alert and "  " or "", text_of(name),
            is_time and time_of(o, row[name]) or text_of_field(row, name))
      end
   end
   table.sort(lines)
   return table.concat(lines, "\n")
end

---@param o table
---@param row table
---@return string subject, string body, string? status of an alert
local function describe_record(o, row)
   if STATUSES[row.status] == true and row.key ~= nil and row.since then
      local subject = ("%s is %s%s"):format(text_of(row.key), row.repeated and "still " or "",
         row.status)
      return subject, subject .. "\n" .. list_fields(o, row, true), row.status
   end
   local body = list_fields(o, row)
   return body:gsub("\n", ", "), body
end

---@param o table
---@param value any
---@param key any
---@param window table?
---@return string subject, string body, string? status
local function describe(o, value, key, window)
   if key ~= nil then
      local line = text_of(key) .. ": " .. text_of(value)
      return line, window and ("%s\n  from %s to %s"):format(line, time_of(o, window.start_ms),
         time_of(o, window.end_ms)) or line
   end
   if type(value) == "string" then return value:match("[^\n]*"), value end
   local text = text_of(value)
   if text:find('^{"') then return describe_record(o, value) end
   return text, text
end

---@param o table
---@param name "subject"|"body"
---@param value any
---@param key any
---@param window table?
---@return string? text nil without that option
local function own_text(o, name, value, key, window)
   if type(o[name]) ~= "function" then return o[name] end
   local text
   if key == nil then text = o[name](value) else text = o[name](key, value, window) end
   if type(text) == "string" or type(text) == "number" then return tostring(text) end
   error(("%s must return a string, not %s"):format(name, type(text)), 0)
end

---@class tidemill.MailRow
---@field subject string
---@field body string
---@field status string?

--- Runs in the workers.
---@param o table the options of to_email
---@param value any nil for a withdrawn pair
---@param key any
---@param window any
---@return tidemill.MailRow
function M.of_row(o, value, key, window)
   local subject, body, status = describe(o, value == nil and "withdrawn" or value, key, window)
   return {
      subject = message.clean(own_text(o, "subject", value, key, window) or subject,
         SUBJECT_BYTES_MAX),
      body = message.clean(own_text(o, "body", value, key, window) or body, BODY_BYTES_MAX),
      status = status,
   }
end

--- A subject counts several alerts: a first one that is resolved must not hide the others.
---@param rows tidemill.MailRow[]
---@return string? text nil if a row is not an alert
local function count_alerts(rows)
   local counts, parts = {}, {}
   for _, row in ipairs(rows) do
      if not row.status then return nil end
      counts[row.status] = (counts[row.status] or 0) + 1
   end
   for _, status in ipairs(STATUSES) do
      parts[#parts + 1] = counts[status] and counts[status] .. " " .. status
   end
   return table.concat(parts, ", ")
end

---@param o table
---@param job string
---@param rows tidemill.MailRow[]
---@return string subject, string body
function M.of_mail(o, job, rows)
   local subject, bodies = rows[1].subject, {}
   local lists_subjects = #rows > 1 and type(o.subject) == "function"
   for i, row in ipairs(rows) do
      bodies[i] = lists_subjects and row.subject .. "\n" .. row.body or row.body
   end
   if #rows > 1 and type(o.subject) ~= "string" then
      subject = not o.subject and count_alerts(rows)
         or ("%s (and %d more)"):format(subject, #rows - 1)
   end
   return o.subject and subject or ("[%s] %s"):format(job, subject), table.concat(bodies, "\n\n")
end

return M
