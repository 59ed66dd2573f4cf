--- Subjects are words of the protocol, so one from data is checked before it is written.
local M = {}

local BYTES_MAX = 2048 -- half of what a server allows for a whole line, by default

--- Patterns for a subject between two dots.
local FAULTS = {
   { "[%c ]", "has a blank or a control character" },
   { "%.%.", "has an empty part" },
   { "%.[*>]%.", "has a wildcard", suits_filter = true },
   { "%.>%..", "goes on after >" },
   { "^%.%$JS%.", "is one of the server's own", suits_filter = true },
   { "^%.%$SYS%.", "is one of the server's own", suits_filter = true },
}

---@param subject any
---@param is_filter boolean? it may have wildcards
---@return string subject
function M.check(subject, is_filter)
   if type(subject) ~= "string" then
      error(("the subject must be a string, not a %s"):format(type(subject)), 0)
   end
   if #subject > BYTES_MAX then error(("a subject may have %d bytes"):format(BYTES_MAX), 0) end
   local dotted = "." .. subject .. "."
   for _, fault in ipairs(FAULTS) do
      if dotted:find(fault[1]) and not (is_filter and fault.suits_filter) then
         error(("the subject %q %s"):format(subject:sub(1, 80), fault[2]), 0)
      end
   end
   return subject
end

---@param filter string
---@param subject string
---@return boolean
local function matches(filter, subject)
   local next_part = subject:gmatch("[^.]+")
   for wanted in filter:gmatch("[^.]+") do
      local part = next_part()
      if not part or wanted == ">" then return part ~= nil end
      if wanted ~= "*" and wanted ~= part then return false end
   end
   return next_part() == nil
end

---@param filters string[]
---@param subject string
---@return boolean
function M.is_among(filters, subject)
   for _, filter in ipairs(filters) do
      if matches(filter, subject) then return true end
   end
   return false
end

return M
