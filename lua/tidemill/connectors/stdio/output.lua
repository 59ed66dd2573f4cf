--- Outputs that write to standard output: print, and to_stdout.
local encoders = require "tidemill.api.outputs.encoders"
local forms = require "tidemill.api.outputs.forms"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

--- The first rows of each batch, 10 by default, with its time above them.
function M.print(n)
   if n ~= nil then options.check_count("print", "how many rows", n) end
   return { target = "stdout", format = "print", any_order = true, settings = { rows = n or 10 } }
end

local OPTIONS = rooms.options("Stream", "to_stdout")

--- Every row, on a line of its own.
function M.to_stdout(given)
   local checked, encoder = encoders.check("to_stdout", OPTIONS, given)
   local node = { target = "stdout", format = checked.format, any_order = true, encoder = encoder }
   return forms.apply("to_stdout", node, checked, false)
end

return M
