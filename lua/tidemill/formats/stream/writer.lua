--- Writes the rows of an output as the lines of a stream: an envelope (api/outputs/encoders.lua).
local abi = require "tidemill.abi"
local holds_of = require "tidemill.formats.stream.holds"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local places = require "tidemill.formats.stream.places"
local records = require "tidemill.values.records"
local row_time = require "tidemill.api.row_time"
local shown = require "tidemill.operators.changes.shown"
local stream_values = require "tidemill.formats.stream.values"

local C = abi.C
local add, add_value = stream_values.add, stream_values.add_value

local M = {}

M.VERSION = 1

---@param b ffi.cdata*
---@param text string
local function add_text(b, text) C.mill_json_raw(b, text, #text) end

--- Makes the function that writes the members by which a row is known. Each has a comma before it.
---@param holds tidemill.Holds
---@return fun(b: ffi.cdata*, k: any, first: number?, last: number?)
local function name_writer(holds)
   local keyed, has_ids, id = holds.keyed, holds.has_ids, shown.id
   return function(b, k, first, last)
      if keyed then
         add_text(b, ',"key":')
         add(b, k)
      end
      if first then
         add_text(b, ',"start_ms":')
         C.mill_json_number(b, first)
         add_text(b, ',"end_ms":')
         C.mill_json_number(b, last)
      end
      if has_ids then
         add_text(b, ',"id":"')
         C.mill_stream_add_id(b, id.ptr, id.len)
         add_text(b, '"')
      end
   end
end

---@param holds tidemill.Holds
---@return string how each line begins
local function beginning(holds)
   return ('{"stream":%d,"holds":%s'):format(M.VERSION, records.json.encode(holds_of.text(holds)))
end

--- The envelope's function `writers`.
---@param holds tidemill.Holds
---@param tools table see compile/row_writers.lua
---@return tidemill.EnvelopeWriters
local function make_writers(holds, tools)
   local begins, add_name, time = beginning(holds), name_writer(holds), row_time.cell
   local has_time = holds.timed and not holds.windowed
   local control, origin = places.are_in(holds) and tools.control, row_time.origin
   local deletes, has_nulls = tools.deletes, tools.input.nulls_from ~= nil
   local writers = {}
   function writers.line(b, v, k, first, last, filled)
      add_text(b, begins)
      add_name(b, k, first, last)
      local is_withdrawn = deletes or has_nulls and v == nil
      if is_withdrawn then add_text(b, ',"withdrawn":true') end
      if has_time then
         add_text(b, ',"time":')
         C.mill_json_number(b, time[0] == time[0] and time[0] or 0)
      end
      if is_withdrawn then
         add_text(b, "}")
         return
      end
      if control then
         add_text(b, ',"place":')
         places.add(control, origin[0], b)
      end
      if filled then add_text(b, ',"filled":true') end
      add_text(b, ',"value":')
      add_value(b, v)
      add_text(b, "}")
   end
   function writers.key(b, k, first, last)
      add_text(b, begins)
      add_name(b, k, first, last)
      add_text(b, "}")
   end
   if not holds.for_ms then writers.key = nil end
   return writers
end

--- Refuse the changing rows that a reader could not keep as the next step would.
---@param what string
---@param input table
local function check_changes(what, input)
   local changes = input.changes
   if changes.has_events then
      options.fail("%s: a union has both events and the changing rows of %s. Write each to a "
         .. "stream of its own, and put the union into the reader", what, changes.from)
   elseif changes.expire_in then
      options.fail("%s: a stream cannot say that the ttl of %s has expired a key. To withdraw such "
         .. "keys, put :latest() straight after the aggregate; to keep their last results, put "
         .. ":updates():latest() there", what, changes.expire_in)
   end
   inference.doubt_lost_windows({ job = input.job, line = input.line }, "the reader of " .. what,
      input, true)
end

---@return boolean
local function one_key() return true end

---@param holds tidemill.Holds
---@return table target see operators/changes/shown.lua
local function target_of(holds)
   return {
      by_window = true, needs_row = true, keeps_last = true, shows_time = holds.timed,
      shows_all = holds.has_ids, key_of = not holds.keyed and one_key or nil,
      name = holds.has_ids and "ids" or nil,
   }
end

---@return string
local function refuse_time()
   return "instances have no common watermark to write into a stream. Write format = \"json\" with "
      .. "the time in a field, and give the reader its own event_time"
end

---@return string
local function refuse_folder()
   return "the files of several instances have no order; write the stream with to_kafka"
end

--- A stage gives its records key by key, and a union branch by branch. The next step would get them
--- in the order of the input, so the lines must have that order.
---@param what string
---@param stream table
---@return table stream
local function in_order(what, stream)
   local node = stream.node
   local is_sorted = not (inputs.find(node, "stage")[1] or inputs.find(node, "inputs")[1])
   if is_sorted or node.changes or node.windowed then return stream end
   local sorted = stream:repartition(1)
   sorted.node.title, sorted.node.is_optional = what, true
   return sorted
end

local REFUSED = { "key", "headers", "time", "partition_by", "columns", "mark_topic" }

---@param what string
---@param checked table
local function check_options(what, checked)
   local refused = checked.exactly_once == false and "exactly_once"
      or checked.when_full == "drop_oldest" and "when_full"
   for _, name in ipairs(REFUSED) do refused = checked[name] ~= nil and name or refused end
   if refused then
      options.fail('%s: a reader must get each line of format = "stream" once, as it is, and in '
         .. "its order; remove %s", what, refused)
   elseif checked.keep or checked.keep_max then
      options.fail("%s: keep and keep_max would delete files of a stream that a reader has not "
         .. "read yet. Remove them, and delete only files that all readers have read", what)
   end
end

--- The format's function `envelope`.
---@param what string
---@param checked table the options of the output
---@return tidemill.Envelope
function M.envelope(what, checked)
   check_options(what, checked)
   local is_folder = what == "to_files"
   local holds ---@type tidemill.Holds
   local envelope, given = { name = "stream" }, nil
   function envelope.writers(tools) return make_writers(holds, tools) end
   function envelope.prepare(stream)
      given = stream.node
      return in_order(what, stream)
   end
   function envelope.follow(node, input)
      holds = holds_of.of(input)
      if input.changes then check_changes(what, input) end
      function node.target_of() return target_of(holds) end
      node.wants_time, node.tells_of = holds.timed, holds.timed and input or nil
      node.passes_on, node.explained = given, ("holds = %q"):format(holds_of.text(holds))
      node.tells_loading = holds.for_ms and not holds.windowed
      node.settings.note_begins, node.settings.has_changes = beginning(holds), holds.for_ms and true
      node.settings.has_readers, node.settings.is_chain = true, is_folder
      node.settings.may_be_adopted = not (is_folder or holds.for_ms) or nil
      node.refuse_cluster = holds.timed and refuse_time or is_folder and refuse_folder
         or node.refuse_cluster
   end
   return envelope
end

return M
