--- What the tools for text share in their calls of C. As in api/strings.lua, no function of this
--- folder ends with a tail call, which would end a trace that begins in it.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"
local options = require "tidemill.api.options"
local ffi, C = abi.ffi, abi.C

local M = {}

local TEXT_MAX = 112 * 2 ^ 20 -- the same as for JSON texts in records.lua
local KEPT_MAX = 1000

--- For the result of a call. It is read right after the call that fills it.
local buffer = abi.new_buffer(TEXT_MAX)
M.buffer = buffer

--- The text in the buffer. @param name string of the function, for the message
function M.result(name)
   if C.mill_buffer_failed(buffer) then
      options.fail("%s: the result is larger than 112 MiB", name)
   end
   local text = ffi.string(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer))
   return text
end

--- Raise the error for an argument that is not a string.
function M.refuse(name, what, value)
   options.fail("%s: %s must be a string, not %s", name, what, integers.kind_for_text(value))
end

--- Cache the results of `make` by their key, so that a script may repeat a call for each record.
---@param is_large boolean? each result may hold much memory in C, which the collector does not see
---@return fun(key: string, ...): any  calls make(key, ...) for a new key
function M.cached(make, is_large)
   local kept, count = {}, 0
   return function(key, ...)
      local made = kept[key]
      if made then return made end
      if count == KEPT_MAX then
         kept, count = {}, 0
         if is_large then collectgarbage() end
      end
      made = make(key, ...)
      kept[key], count = made, count + 1
      return made
   end
end

return M
