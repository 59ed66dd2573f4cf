--- The formats with schemas that other rooms add to job:kafka and to_kafka. Such a room has a codec
--- in C (engine/pipeline/client/codec.h), groups of options, and `code = { codec = MODULE }` with:
---
---     set_up_source(what, settings, checked)   adds settings, and changes its formats to "json"
---     set_up_output(what, settings, checked)   adds settings, and returns checkers (messages.lua)
local rooms = require "tidemill.api.rooms"

local M = {}

local CODECS = rooms.code "codec"

---@param what string
---@param settings table
---@param checked table
function M.set_up_source(what, settings, checked)
   for _, codec in ipairs(CODECS) do codec.set_up_source(what, settings, checked) end
end

---@param what string
---@param settings table
---@param checked table
---@return table checkers {value=, key=}, for the fields that have a schema
function M.set_up_output(what, settings, checked)
   for _, codec in ipairs(CODECS) do
      local checkers = codec.set_up_output(what, settings, checked)
      if next(checkers) then return checkers end
   end
   return {}
end

return M
