--- format = "protobuf" of sources and outputs, for api/formats.lua and api/outputs/encoders.lua.
local options = require "tidemill.api.options"
local types = require "tidemill.formats.protobuf.types"

local protobuf = {}

---@param what string
---@param given table
function protobuf.check(what, given)
   if not types.definition_of(given.message) then
      options.fail('%s: format = "protobuf" needs the type of its messages: '
         .. 'message = mill.protobuf("shop.desc", "shop.Order")', what)
   end
end

---@param given table
---@return string
function protobuf.prepare(given) return types.definition_of(given.message) end

---@param given table
---@param record table
---@return string
function protobuf.encode_input(given, record) return (given.message:encode(record)) end

---@param what string
---@param checked table
---@return fun(value: any): string
function protobuf.encoder(what, checked)
   protobuf.check(what, checked)
   local message = checked.message
   return function(value) return (message:encode(value)) end
end

return { protobuf = protobuf }
