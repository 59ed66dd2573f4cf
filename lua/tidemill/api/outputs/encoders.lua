--- Formats that turn each row of an output into bytes of their own, such as binary formats.
---
--- A format can be written if its code (api/formats.lua) has `encoder(what, checked)`, which
--- returns `encode(value) -> string`. The workers encode, so a row that raises is a dead letter.
--- Its declaration may have a `frame`, and the `extension` of its files.
--- A message holds the bytes themselves. Rows for files and standard output wait as lines of
--- base64, which the engine decodes when it publishes them (engine/pipeline/output/forms).
---
--- A format with `envelope(what, checked)` in its place writes each row as a line of JSON, with all
--- that the row has: its key, its window and its time. Its reader needs the lines in their order.
local abi = require "tidemill.abi"
local format_kinds = require "tidemill.api.format_kinds"
local frames = require "tidemill.api.frames"
local options = require "tidemill.api.options"

local C = abi.C

local M = {}

local CODE = format_kinds.code("formats")

---@class tidemill.Encoder
---@field name string for messages
---@field encode fun(value: any): string with its frame
---@field extension string of files

---@class tidemill.Envelope
---@field name string
---@field prepare fun(stream: table): table adds the steps that the output needs before it
---@field follow fun(node: table, input: table) completes the output's node, for its stream
---@field writers fun(tools: table): tidemill.EnvelopeWriters

---@class tidemill.EnvelopeWriters
---@field line RowWriter
---@field key? fun(b: ffi.cdata*, k: any, first: number?, last: number?) names a changing row

---@param what string
---@param frame any as the option `frame`; "line" for a line end
---@param encode fun(value: any): string
---@return fun(value: any): string
local function with_frame(what, frame, encode)
   if frame == "message" then return encode end
   local wrap = frames.wrapper(frames.check(what, frame))
   if frame == "line" then return function(value) return wrap(encode(value)) .. "\n" end end
   return function(value) return (wrap(encode(value))) end
end

--- Refuse the options of the other formats that encode.
---@param what string
---@param schema table
---@param checked table
local function refuse_other_options(what, schema, checked)
   for name, spec in pairs(schema) do
      local owner = spec.of_format
      if owner and CODE[owner].encoder and checked[name] ~= nil and checked.format ~= owner then
         options.fail('%s: %s needs format = "%s"', what, name, owner)
      end
   end
end

---@param what string
---@param checked table
---@param can table of the format
---@param are_messages boolean?
---@return any frame
local function choose_frame(what, checked, can, are_messages)
   local own = checked.format_object and can.frame ~= "line" and can.frame -- as sources read it
   local frame = checked.frame or own or are_messages and "message" or can.frame or "line"
   if frame == "message" and not are_messages then
      options.fail("%s: a reader could not tell the rows apart; set a frame, such as "
         .. "frame = { length = 4 }", what)
   end
   return frame
end

--- Check the options of an output, as options.check does, and find the encoder of its format.
---@param what string the method
---@param schema table
---@param given table?
---@param are_messages boolean? the target keeps rows apart, so they need no frame
---@return table checked with the `envelope` of its format, if that has one
---@return tidemill.Encoder? encoder
function M.check(what, schema, given, are_messages)
   local checked = options.check(what, schema, given)
   local can = checked.format_object or format_kinds.can(checked.format)
   local code = checked.format_object or CODE[checked.format]
   refuse_other_options(what, schema, checked)
   if not code.encoder then
      if checked.frame then options.fail("%s: frame is an option of binary formats", what) end
      if code.envelope then
         checked.format, checked.envelope = "json", code.envelope(what, checked)
      end
      return checked, nil
   end
   local frame = choose_frame(what, checked, can, are_messages)
   return checked, {
      name = "the format " .. (can.name or checked.format),
      encode = with_frame(what, frame, code.encoder(what, checked)),
      extension = can.extension or frame == "line" and "txt" or "bin",
   }
end

--- Let an output write its rows in an envelope, if its format has one.
---@param node table
---@param envelope tidemill.Envelope?
---@param make_writer fun(writers: tidemill.EnvelopeWriters, tools: table): RowWriter
---@return table node
function M.use_envelope(node, envelope, make_writer)
   if not envelope then return node end
   node.detail, node.row_readers, node.prepare = envelope.name, nil, envelope.prepare
   node.settings.envelope = envelope.name
   function node.follow(input) envelope.follow(node, input) end
   function node.make_writer(tools) return make_writer(envelope.writers(tools), tools) end
   return node
end

--- Make the function that appends the bytes of a value to a buffer.
---@param encoder tidemill.Encoder
---@return fun(b: ffi.cdata*, value: any)
function M.writer(encoder)
   local encode = encoder.encode
   return function(b, value)
      local bytes = encode(value)
      C.mill_json_raw(b, bytes, #bytes)
   end
end

--- The same in base64, for outputs whose rows are lines.
---@param encoder tidemill.Encoder
---@param scratch ffi.cdata* a buffer
---@return fun(b: ffi.cdata*, value: any)
function M.line_writer(encoder, scratch)
   local encode = encoder.encode
   return function(b, value)
      local bytes = encode(value)
      C.mill_base64_encode(bytes, #bytes, false, scratch)
      if C.mill_buffer_failed(scratch) then error("the encoded row is larger than 12 MiB", 0) end
      C.mill_json_raw(b, C.mill_buffer_data(scratch), C.mill_buffer_size(scratch))
   end
end

return M
