--- The outputs that a stream can end in, by the name of their method.
---
--- Each method checks its arguments and returns what the job must know of the output:
---
---     target     what identifies the output: a folder, "stdout", or "" for none
---     format     how rows are written (compile/row_writers.lua)
---     settings   what only its C half reads (engine/pipeline/output), by name; numbers, texts and
---                booleans
---     runs_as    its kind in C, if that is not the name of its method
---     encoder    of a binary format (outputs/encoders.lua), with which tests check each row
---     owns       a folder, or names in one, that no other output of the job may write to
---     if_shared  the message if two outputs own one target that is not a folder; %s is the target
---     detail     what tells two outputs with one target apart; else its format does
---     any_order  two outputs with one target may change places in the script
---     fn         the script's function that gets the rows, and gets_batches
---     make_writer  makes the function that writes a row, if its format is its own
---     row_readers  the functions and names of fields with which that function reads a row, if it
---                only writes it besides (compile/edits.lua). Other entries are passed over
---     needs_pairs  the option that does not work with records, for the message
---     prepare    gets the stream, and returns the one that the output is to read
---     follow     is called with the node whose rows the output gets, and the job's nodes
---     columns    if its target has columns: a tidemill.Columns (compile/columns.lua)
---     wants_time  the function of make_writer reads the row's event time (row_time.lua)
---     passes_on  the node with whose rows another job goes on
---     explained  what `tidemill explain` adds to its kind
---     tells_of   the node of whose event time it tells its reader (engine/job/epoch/time_notes.h)
---     tells_loading  it also tells while the first rows of a table before it are coming
---     takes_slices  the function of make_writer can take the bytes of a source instead of strings
---
--- For changing rows:
---
---     target_of  function(input, key_parts): what the target's key is, so that the output gets
---                upserts and deletions; operators/changes/shown.lua has the fields. `key_parts` is
---                the length of the pairs' keys, if that is known. Without it, the target appends
---     make_deleter  makes the function that writes a deletion of a key's last row. Without it,
---                make_writer does that, and gets `tools.deletes`
---     way_to_key  what to do so that the target can delete a record, for the warning
---     shows_versions  the target is a history: it gets each new version, and no withdrawal
local collections = require "tidemill.values.collections"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local row_time = require "tidemill.api.row_time"

local M = {}

local OPTIONS_DEPTH = 3 -- as in { partition_by = { { day = f } } }

--- Add the functions among the arguments of a method, and in their tables of options. Each worker
--- must find them in the same order.
---@param found function[]
---@param given table
---@param depth integer
---@return function[] found
local function add_functions(found, given, depth)
   local by_name = {}
   for key, v in next, given do
      if type(key) == "string" or type(key) == "number" then by_name[type(key) .. key] = v end
   end
   for _, name in ipairs(collections.sorted_keys(by_name)) do
      local v = by_name[name]
      if type(v) == "function" then found[#found + 1] = v end
      if type(v) == "table" and not getmetatable(v) and depth > 0 then
         add_functions(found, v, depth - 1)
      end
   end
   return found
end

--- Give streams a method for each output. Its node also gets `given_functions`.
---@param Stream table their class
---@param add function adds a node after a stream, and returns the node's stream
function M.install(Stream, add)
   for name, method in pairs(rooms.methods_that_are "output") do
      Stream[name] = function(self, ...)
         local node = rooms.code_of(method)(...)
         if node.needs_pairs and not self.node.keyed then
            options.fail("%s: %s needs pairs; make them with map_to_pair", name, node.needs_pairs)
         end
         node.kind, node.output = name, true
         node.given_functions = add_functions({}, { ... }, OPTIONS_DEPTH)
         local rows = node.prepare and node.prepare(self) or self
         if node.follow then node.follow(rows.node, self.job.nodes) end
         local stream = add(rows, node)
         if node.wants_time then row_time.keep(node, rows.node) end
         return stream
      end
   end
end

return M
