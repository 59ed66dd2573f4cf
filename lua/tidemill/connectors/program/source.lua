--- Lines or records that a program prints.
local formats = require "tidemill.api.formats"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local OPTIONS = rooms.options("Job", "program")

--- Split the script's table into the command (its list) and the options (its named fields).
local function divide(given)
   local command, named = {}, {}
   for key, value in pairs(type(given) == "table" and given or {}) do
      local into = type(key) == "number" and command or named
      into[key] = value
   end
   return command, options.check("program", OPTIONS, named)
end

local function check_command(command)
   local count = 0
   for _ in pairs(command) do count = count + 1 end
   if count == 0 or count ~= #command or command[1] == "" then
      options.fail('program: write program{"./receiver.py", "an argument"}')
   end
   for i, text in ipairs(command) do
      if type(text) == "number" then text = tostring(text) end
      if type(text) ~= "string" or text:find("%z") then
         options.fail("program: each argument must be a string, not %s", options.show(text))
      end
      command[i] = text
   end
end

--- A word of the command as a shell would need it.
local function quote(text)
   if text ~= "" and not text:find("[^%w_@%%+=:,./-]") then return text end
   return "'" .. text:gsub("'", "'\\''") .. "'"
end

return function(_, given)
   local command, checked = divide(given)
   check_command(command)
   checked.takes_frames = "stream"
   local shown, sized = {}, {}
   for i, text in ipairs(command) do
      shown[i], sized[i] = quote(text), ("%d:%s"):format(#text, text)
   end
   return {
      source = "program", target = table.concat(shown, " "), is_received = true,
      options = formats.check("program", checked, false),
      settings = { command = table.concat(sized), folder = "" }, -- the folder: tools/launch.lua
   }
end
