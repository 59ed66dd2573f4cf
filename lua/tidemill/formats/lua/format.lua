--- mill.format. The source gives each frame as a string, and `decode` is an ordinary operator after
--- it. So it has the deadline, the dead letters and the reloads of any other function.
local frames = require "tidemill.api.frames"
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local results = require "tidemill.api.results"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"

local M = {}

local OPTIONS = rooms.options("mill", "format")

---@param stream table of a source
---@param format table
---@return table stream
local function add_decode(stream, format)
   local decode = format.decode
   local emits = debug.getinfo(decode, "u").nparams > 1
   if not stream.node.keyed then return emits and stream:flat_map(decode) or stream:map(decode) end
   if emits then
      options.fail("%s: the format %s emits its records, so they cannot be pairs; remove the "
         .. "option key, and use key_by with mill.origin().key", stream.node.kind, format.name)
   end
   return stream:map_values(function(bytes)
      if bytes == nil then return null end -- a tombstone
      return (decode(bytes))
   end)
end

---@param format table
---@return fun(value: any): string
local function checked_encode(format)
   local name, encode = format.name, format.encode
   return function(value)
      local bytes = encode(value)
      if type(bytes) ~= "string" then
         error(("encode of %s returned %s, not a string"):format(name, results.describe(bytes)), 0)
      end
      return bytes
   end
end

--- What a format stands for in the options of a method (options.allow_object).
---@param format table
---@param what string
---@param purpose "reading"|"writing"
---@return string choice, table code as in api/formats.lua
local function choose(format, what, purpose)
   local needed = purpose == "reading" and "decode" or "encode"
   if not format[needed] then
      options.fail("%s: the format %s has no function %s", what, format.name, needed)
   end
   local encode = format.encode and checked_encode(format)
   return purpose == "reading" and format.frame == "line" and "text" or "frames", {
      name = format.name, frame = format.frame,
      encoder = function() return encode end,
      encode_input = encode and function(_, record) return encode(record) end,
      follow = function(source)
         local stream = add_decode(source, format)
         local node = stream.node
         node.decodes = source.node
         node.title = ("%s with the format %s"):format(step_names.of(source.node), format.name)
         node.released_as = ("%s of the format %s"):format(node.kind, format.name)
         return stream
      end,
   }
end

---@param given any
---@return table format
function M.new(given)
   local format = options.check("mill.format", OPTIONS, given)
   if not options.is_name(format.name) then
      options.fail("mill.format: needs a name of %s", options.NAME_RULE)
   elseif not (format.decode or format.encode) then
      options.fail("mill.format: needs a function decode, encode, or both")
   end
   frames.check("mill.format", format.frame)
   options.allow_object(format, choose)
   return format
end

return M
