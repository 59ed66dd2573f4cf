--- Standard input.
local formats = require "tidemill.api.formats"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local OPTIONS = rooms.options("Job", "stdin")

--- Lines or records. There is one standard input, so a job reads it once.
return function(nodes, given)
   for _, node in ipairs(nodes) do
      if node.kind == "stdin" then
         options.fail("stdin: the job already reads it, at %s; use that stream again", node.line)
      end
   end
   local checked = options.check("stdin", OPTIONS, given)
   checked.takes_frames = "stream"
   return {
      source = "stdin", target = "", is_received = true,
      options = formats.check("stdin", checked, false),
   }
end
