--- The format "stream", as sources and outputs see it (api/formats.lua).
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"

local stream = {}

--- These load the code of changing rows, which a job without a stream does not need.
local function reader() return require "tidemill.formats.stream.reader" end
local function writer() return require "tidemill.formats.stream.writer" end

local WHERE = 'Each line of the stream has the text in its member "holds", and `tidemill explain` '
   .. "shows it at the writer's output"

---@param what string
---@param given table
local function check_holds(what, given)
   if given.holds == nil then
      options.fail('%s: format = "stream" needs the option holds, such as holds = "pairs time". %s',
         what, WHERE)
   elseif not require("tidemill.formats.stream.holds").read(given.holds) then
      options.fail("%s: no stream holds %s. %s", what, options.show(given.holds), WHERE)
   end
end

--- A stream has one writer, and its lines have one order.
---@param what string
---@param given table
local function check_order(what, given)
   local is_several = type(given.topics) == "table" and given.topics[2] ~= nil
      or what == "kafka" and given.topics == nil or given.recursive
   if is_several then
      options.fail("%s: a stream is one folder or one topic. Read each with a source of its own, "
         .. "and combine them with union", what)
   elseif given.message_key then
      options.fail('%s: the keys of a stream are in its lines; remove key', what)
   end
end

---@param what string
---@param given table
---@param is_file boolean
function stream.check(what, given, is_file)
   if not (is_file or what == "kafka") then
      options.fail('%s: format = "stream" is for file_stream and kafka, which keep the order of '
         .. "its lines", what)
   end
   check_order(what, given)
   check_holds(what, given)
   given.format, given.sent_as, given.order = "json", "stream", is_file and "name" or nil
end

function stream.follow(source, given) return reader().follow(source, given) end

function stream.envelope(what, checked) return writer().envelope(what, checked) end

--- A test gives the members of a line, without the first two.
---@param given table
---@param members table
---@return string
function stream.encode_input(given, members)
   local first = { stream = writer().VERSION, holds = given.holds }
   return records.json.encode(records.with(members, first))
end

return { stream = stream }
