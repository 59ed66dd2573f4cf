--- t:format: records go through the `encode` and `decode` of a mill.format.
local frames = require "tidemill.api.frames"
local json = require("tidemill.values.records").json
local options = require "tidemill.api.options"

local CUTS_MAX = 200

---@param format table
---@param bytes string
---@return string records as JSON, with blanks between them
local function decode(format, bytes)
   local texts = {}
   local function emit(record) texts[#texts + 1] = json.encode(record) end
   local record = format.decode(bytes, emit)
   if record ~= nil then emit(record) end
   return table.concat(texts, " ")
end

---@param format table
---@param records any[]
---@return string note
local function check(format, records)
   local wrap = frames.wrapper(frames.check("t:format", format.frame))
   local cuts, misread = 0, 0
   for _, record in ipairs(records) do
      local wanted, bytes = json.encode(record), format.encode(record)
      if type(bytes) ~= "string" then error("encode returns no string for " .. wanted, 0) end
      wrap(bytes)
      local came = decode(format, bytes)
      if came ~= wanted then
         error(("%s comes back as %s"):format(wanted, came == "" and "nothing" or came), 0)
      end
      for size = math.max(0, #bytes - CUTS_MAX), #bytes - 1 do
         if pcall(wrap, bytes:sub(1, size)) then -- else the engine never makes such a frame
            local ok, other = pcall(decode, format, bytes:sub(1, size))
            cuts = cuts + 1
            if ok and other ~= wanted then misread = misread + 1 end
         end
      end
   end
   return ("format %s: all records come back%s"):format(format.name, misread == 0 and ""
      or ("; %d of %d truncated frames decode to something else without an error")
         :format(misread, cuts))
end

---@param format table
---@param records any[]
---@return fun(tools: tidemill.TestTools): string?
return function(_, format, records)
   if type(format) ~= "table" or not (format.encode and format.decode) then
      options.fail("t:format: needs a mill.format with encode and decode")
   elseif type(records) ~= "table" or #records == 0 then
      options.fail("t:format: needs a list of records")
   end
   return function(tools)
      local ok, text = tools.call(function() return check(format, records) end, tostring)
      if not ok then return "t:format: " .. text end
      tools.note(text)
   end
end
