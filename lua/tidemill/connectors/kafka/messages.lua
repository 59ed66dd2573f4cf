--- Writes the rows of to_kafka, in the form that engine/connectors/kafka/output/message_row.h
--- reads. This runs in the workers, before the commit: a row that cannot be a message becomes a
--- dead letter.
local abi = require "tidemill.abi"
local caller = require "tidemill.api.row_function"
local encoders = require "tidemill.api.outputs.encoders"
local kafka = require "tidemill.api.kafka"
local spelling = require "tidemill.values.spelling"
local target_keys = require "tidemill.api.outputs.target_keys"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, is_nothing = type, target_keys.is_nothing

local M = {}

-- What a batch adds to one message at most, and what a header takes more there than in a row.
local MESSAGE_OVERHEAD, HEADER_OVERHEAD = 100, 2
local CHECKED_TOPICS_MAX = 1000
local TIME_MS_MAX = 253402300800000 -- the year 10000

--- Put the names of headers into a list, sorted. @return how many there are
function M.header_names(headers, names)
   if type(headers) ~= "table" then
      error("headers must be a table of names and values, not a " .. type(headers), 0)
   end
   local count = 0
   for name in pairs(headers) do
      if type(name) ~= "string" then
         error("the name of a header must be a string, not a " .. type(name), 0)
      end
      local at = count
      while at > 0 and names[at] > name do names[at + 1], at = names[at], at - 1 end
      names[at + 1], count = name, count + 1
   end
   return count
end

--- Makes the function that adds a key, a value or a header to a row.
local function text_adder(tools, is_json)
   local rows, scratch, write = tools.rows, tools.scratch, is_json and tools.json or tools.text
   return function(b, v)
      if type(v) == "string" and not is_json then
         C.mill_pack_string(b, v, #v)
      elseif is_nothing(v) then
         C.mill_pack_nil(b)
      else
         C.mill_buffer_clear(scratch)
         write(scratch, v)
         C.mill_row_add_text(rows, scratch, is_json)
      end
   end
end

--- The same for a key or a value with a schema (codecs.lua). The row keeps its JSON,
--- so the function returns by how many bytes the message will be larger.
local function checked_adder(tools, check)
   local add = text_adder(tools, true)
   return check and function(b, v)
      add(b, v)
      return is_nothing(v) and 0 or check(tools.scratch)
   end
end

--- The same for a value in a binary format.
---@param tools table
---@param encoder tidemill.Encoder?
---@return function?
local function encoded_adder(tools, encoder)
   local rows, scratch, write = tools.rows, tools.scratch, encoder and encoders.writer(encoder)
   return write and function(b, v)
      if is_nothing(v) then
         C.mill_pack_nil(b)
      else
         C.mill_buffer_clear(scratch)
         write(scratch, v)
         C.mill_row_add_text(rows, scratch, false)
      end
   end
end

local function topic_chooser(form, tools)
   local choose, checked, count = caller(form.topic, tools), {}, 0
   return choose and function(v, k, first, last, filled)
      local topic = choose(v, k, first, last, filled)
      if not checked[topic] then
         if count == CHECKED_TOPICS_MAX then checked, count = {}, 0 end
         checked[kafka.check_topic("topic", topic)], count = true, count + 1
      end
      return topic
   end
end

--- Makes the function that returns a row's headers and their number, and fills `names`.
local function header_chooser(form, tools, names)
   local choose = caller(form.headers, tools)
   if not choose then
      local count = M.header_names(form.headers or {}, names)
      return function() return form.headers, count end
   end
   return function(v, k, first, last, filled)
      local headers = choose(v, k, first, last, filled)
      if is_nothing(headers) then return nil, 0 end
      if views.is_view(headers) then headers = views.to_table(headers, false) end
      return headers, M.header_names(headers, names)
   end
end

--- librdkafka takes 0 for "now". @return a whole number and 1, or nil and 0
local function check_time(ms)
   if is_nothing(ms) then return nil, 0 end
   if type(ms) ~= "number" or not (ms >= 1 and ms < TIME_MS_MAX) then
      error(("time must return milliseconds after 1970, as mill.time does, not %s"):format(
         type(ms) == "string" and ("%q"):format(ms:sub(1, 40)) or tostring(ms)), 0)
   end
   return math.floor(ms), 1
end

local function time_chooser(form, tools)
   local choose = caller(form.timestamp, tools)
   if not choose then return function() return nil, 0 end end
   return function(v, k, first, last, filled)
      return check_time(choose(v, k, first, last, filled))
   end
end

local packed_time = ffi.new("uint8_t[9]", 0xcf, 0) -- msgpack's integer of 8 bytes

local function add_time(b, ms)
   if not ms then return end
   for i = 8, 1, -1 do packed_time[i], ms = ms % 256, math.floor(ms / 256) end
   C.mill_json_raw(b, packed_time, 9)
end

local function refuse_size(size, form)
   error(("the message takes %d bytes, but message.max.bytes is %d; raise it in `options`, and "
      .. "max.message.bytes of the topic"):format(size, form.bytes_max), 0)
end

--- The option `key`, if it makes the key, and does not just say how to write it.
---@param form table
---@return function|string|nil
local function key_maker(form)
   return form.key ~= "text" and form.key ~= "json" and form.key or nil
end

--- Makes the function that returns a row's topic, or nil, and its key.
---@param form table
---@param tools table
---@return function
local function address_chooser(form, tools)
   local topic_of, key_of = topic_chooser(form, tools), caller(key_maker(form), tools)
   return function(v, k, first, last, filled, claim)
      if claim ~= nil and topic_of then return claim[1], claim[2] end
      if claim ~= nil then return nil, claim end
      local topic = topic_of and topic_of(v, k, first, last, filled)
      if key_of then k = spelling.plain((key_of(v, k, first, last, filled))) end
      return topic, k
   end
end

--- Where changing rows go (operators/changes/shown.lua). A row claims its message's key, or the
--- list of its topic and that key if a function chooses the topic.
---@param form table
---@param input table the node whose rows the output gets
---@return table? target
function M.target(form, input)
   local key = key_maker(form)
   if not key and not (input.keyed and form.topic) then
      local target = target_keys.appending(type(form.headers) == "function" or form.timestamp)
      target.appends_versions = not input.keyed -- a compacted topic needs its tombstones
      return target
   end
   local key_of = key and target_keys.reader(input, key)
   local topic_of = form.topic and target_keys.reader(input, form.topic)
   local target = target_keys.made_by(input, function(v, k, window)
      local own = k
      if key_of then own = key_of(v, k, window) end
      if is_nothing(own) then error("a row that changes needs a key, but key gave none", 0) end
      if not topic_of then return own end
      return { kafka.check_topic("topic", topic_of(v, k, window)), own }
   end, { key or false, form.topic or false })
   target.by_window, target.appends_versions, target.keeps_last = true, true, true
   target.compares_texts, target.name = form.key ~= "json", topic_of and "topic"
   return target
end

--- The options that read a row (api/outputs.lua).
---@param form table
---@return any[]
function M.readers(form)
   return { key_maker(form) or false, form.topic or false, form.headers or false,
      form.timestamp or false }
end

--- Whether a message is just the key and the value, with their bytes unchanged.
function M.is_verbatim(form)
   local has_more = form.topic or form.headers or form.timestamp or form.is_json
      or next(form.checkers or {})
   return not has_more and (form.key or "text") == "text"
end

local function add_slice(b, s)
   if s then C.mill_pack_string(b, s.ptr, s.len) else C.mill_pack_nil(b) end
end

local function verbatim_writer(form)
   return function(b, v, k)
      local size = (k and k.len or 0) + (v and v.len or 0) + MESSAGE_OVERHEAD
      if size > form.bytes_max then refuse_size(size, form) end
      C.mill_json_raw(b, "\x93\xc0", 2) -- a list of three, and no topic
      add_slice(b, k)
      add_slice(b, v)
   end
end

---@param form table {topic=, key=, headers=, timestamp=, is_json=, checkers=, encoder=, bytes_max=}
---@param tools table see compile/row_writers.lua
---@return function write(buffer, value, key, window's start, its end, whether it is filled,
---   the claim of a changing row)
function M.writer(form, tools)
   if tools.has_slices then return verbatim_writer(form) end
   local names = {}
   local address_of = address_chooser(form, tools)
   local headers_of, time_of = header_chooser(form, tools, names), time_chooser(form, tools)
   local add_text, checkers = text_adder(tools, false), form.checkers or {}
   local add_key = checked_adder(tools, checkers.key) or text_adder(tools, form.key == "json")
   local add_value = encoded_adder(tools, form.encoder)
      or checked_adder(tools, checkers.value) or text_adder(tools, form.is_json)
   local function add_header(b, name, value)
      add_text(b, name)
      add_text(b, value)
   end
   return function(b, v, k, first, last, filled, claim)
      local topic, key = address_of(v, k, first, last, filled, claim)
      local headers, count = headers_of(v, k, first, last, filled)
      local ms, time_count = time_of(v, k, first, last, filled)
      if tools.deletes then v = nil end
      C.mill_pack_array(b, 3 + 2 * count + (first and 4 or 0) + time_count)
      add_text(b, topic)
      local start = C.mill_buffer_size(b)
      local overhead = MESSAGE_OVERHEAD + (add_key(b, key) or 0) + (add_value(b, v) or 0)
      add_time(b, ms)
      if first then
         add_header(b, "window_start_ms", first)
         add_header(b, "window_end_ms", last)
      end
      for i = 1, count do add_header(b, names[i], headers[names[i]]) end
      local size = C.mill_buffer_size(b) - start + overhead + count * HEADER_OVERHEAD
      if size > form.bytes_max then refuse_size(size, form) end
   end
end

--- Like M.writer, for a format with an envelope. A withdrawal is a line too, since compaction
--- would drop a tombstone before a reader that is down has seen it.
---@param form table
---@param writers tidemill.EnvelopeWriters
---@param tools table
---@return function
function M.envelope_writer(form, writers, tools)
   local rows, text = tools.rows, tools.scratch
   local write_key, write_line = writers.key, writers.line
   return function(b, v, k, first, last, filled)
      local start = C.mill_buffer_size(b)
      C.mill_json_raw(b, "\x93\xc0", 2) -- a list of three, and no topic
      if write_key then
         C.mill_buffer_clear(text)
         write_key(text, k, first, last)
         C.mill_row_add_text(rows, text, true)
      else
         C.mill_pack_nil(b)
      end
      C.mill_buffer_clear(text)
      write_line(text, v, k, first, last, filled)
      C.mill_row_add_text(rows, text, true)
      local size = C.mill_buffer_size(b) - start + MESSAGE_OVERHEAD
      if size > form.bytes_max then refuse_size(size, form) end
   end
end

return M
