--- The sources that a job can have, by the name of their method.
---
--- Each method gets the job's nodes so far and the script's arguments. It checks these, and returns
--- what the job must know of the source:
---
---     source        its kind, which a room declares as a source or, if it is received, as a
---                   receiver
---     target        what it reads, e.g. a folder; "" when that needs no name
---     options       with defaults: the format and the limits of a batch are taken from them
---     settings      what only its C half reads, by name; numbers, texts and booleans
---     detail        options that tell two sources of one target apart, as a text
---     name_pattern  of files: the option `pattern`, if it is for their names
---     is_received   peers cannot send its input again: it goes through a receiver log
---     has_files     it reads files, which end: those of a folder on this machine (reads_folder),
---                   or of a bucket (reads_bucket)
---     time_unit     the unit of the times in its records, if that is known
---     gives_values  it gives values, not lines or records of a format
---     messages      its records are messages, not lines: {key = the format of their keys, topic =
---                   that of a test's messages}
---     has_requests  its lines come with the headers and the query of a request
---     keyed         it gives pairs of a message's key and value
---     batches       the script's own input
---     no_input      why a test of the job cannot give the source input; nil if it can
---     test_inputs   if a test gives input to the source's parts: by each part's name, a function
---                   that makes a line of a record
---     wrap          function(stream): what the script gets in place of the stream
local encodings = require "tidemill.api.encodings"
local formats = require "tidemill.api.formats"
local rooms = require "tidemill.api.rooms"
local stream = require "tidemill.api.stream"

local M = {}

--- Give jobs a method for each source.
function M.install(Job)
   for name, method in pairs(rooms.methods_that_are "source") do
      Job[name] = function(self, ...)
         local node = rooms.code_of(method)(self.nodes, ...)
         node.kind = name
         encodings.pass_on(name, node)
         formats.pass_on(node)
         local records = formats.follow(stream.new(self:add(node)), node.options)
         return node.wrap and node.wrap(records) or records
      end
   end
end

return M
