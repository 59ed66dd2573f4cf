--- Checks the format of a source's input with its options, and describes it for C.
---
--- format_kinds.lua has the capabilities of each format. A room's code for "formats" is a table by
--- the name of a format, and each entry may have:
---
---     check(what, given, is_file)   refuses wrong options
---     describe(given, names)        returns the columns for C: typed_fields.describe
---     field_names(given)            returns the set of all fields, if the options decide them
---     time_fields(given)            returns the names of its times, besides those of `types`
---     follow(stream, given)         returns the source's stream with the operators of its options
---     prepare(given, names)         returns any bytes for its decoder: format_options.prepared
---     encode_input(given, record)   returns the line or payload for a table that a test gives
---
--- A source that converts its input to JSON may name the format that it came in as `sent_as`. A
--- received source that can have binary frames sets `takes_frames`: to "stream", or to "messages"
--- if its input comes in pieces that end with a frame.
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local format_kinds = require "tidemill.api.format_kinds"
local frames = require "tidemill.api.frames"
local joining = require "tidemill.api.joining"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local times = require "tidemill.api.times"
local typed_fields = require "tidemill.api.typed_fields"
local C = abi.C

local M = {}

local SCHEMA = rooms.group("format")
local CODE = format_kinds.code("formats")

-- How values are written, in formats whose fields can have types.
local VALUE_OPTIONS = { "decimal", "currency", "unit", "time_format", "zone", "year" }

--- The names that a source's records can have, as a set. Most records may lack some.
---@param given table checked options
---@return table<string, boolean>? nil if only the input shows them
function M.field_names(given)
   local field_names = CODE[given.format].field_names
   return field_names and field_names(given)
end

--- Whether a source has fields that may be empty. With `is_empty_null`, they are null.
---@param given table checked options
---@return boolean
function M.has_empty_fields(given)
   return format_kinds.can(given.sent_as or given.format).has_empty_fields == true
end

--- The fields that a source reads as times, and gives as milliseconds.
---@param given table checked options
---@return string[]
function M.time_fields(given)
   local own = CODE[given.sent_as or given.format or "text"].time_fields
   local names = own and own(given) or {}
   for name, kind in pairs(given.types or {}) do
      if kind == "time" then names[#names + 1] = name end
   end
   return names
end

---@param what string
---@param given table
---@param is_file boolean
local function check_binary(what, given, is_file)
   if given.are_messages or given.framing and given.takes_frames then return end
   if given.framing and not is_file then
      options.fail("%s: this source reads only formats of text", what)
   elseif not is_file then
      options.fail('%s: this source cannot read format = "%s"; it works with '
         .. "files and some message brokers", what, given.format)
   elseif given.max_records_per_batch then
      options.fail("%s: max_records_per_batch counts lines, and %s has none; "
         .. "max_bytes_per_batch limits it", what,
         given.format_object and given.format_object.name or given.format)
   end
end

local OF_DATES = { zone = true, year = true }

--- Whether an option of values applies although no field has a type.
local function is_for_times(given, name)
   if format_kinds.can(given.format).has_dates and OF_DATES[name] then return true end
   return name == "time_format" and given.record_begins ~= nil
end

local OF_NUMBERS = { decimal = true, currency = true }

local function check_currency(what, given)
   local amount = given.currency and given.currency .. "7"
   if amount and (tonumber(amount) or C.mill_text_number(amount, #amount) ~= 7) then
      options.fail('%s: currency must be a symbol or code such as "$", "EUR" or "元", not %s',
         what, options.show(given.currency))
   end
end

--- Return the formats that take an option, for a message.
---@param names string[]
---@return string
local function show_formats(names)
   if #names == 0 then return "a format that this build lacks" end
   local before = table.concat(names, '", "', 1, #names - 1)
   return ('format = "%s%s"'):format(#names > 1 and before .. '" and "' or "", names[#names])
end

local function refuse_value(what, name)
   local names = OF_DATES[name] and format_kinds.names_with("has_types", "has_dates", "has_values")
      or format_kinds.names_with("has_types", "has_values")
   options.fail("%s: %s is an option of %s%s", what, name, show_formats(names),
      OF_NUMBERS[name] and "" or ", and of event_time and mill.time")
end

local function refuse_types(what)
   local owners = { show_formats(format_kinds.names_with("has_types", "has_decimals")) }
   for _, name in ipairs(format_kinds.names_with("has_types_with")) do
      owners[#owners + 1] = ('"%s" with %s'):format(name, format_kinds.can(name).has_types_with)
   end
   options.fail("%s: types is an option of %s", what, table.concat(owners, ", and of "))
end

local function check_values(what, given)
   local can = format_kinds.can(given.format)
   local has_types = can.has_types or given[can.has_types_with] ~= nil
   if given.types and can.has_decimals then
      typed_fields.check_decimals(what, given.types)
   elseif given.types and not has_types then
      refuse_types(what)
   end
   for _, name in ipairs(VALUE_OPTIONS) do
      local is_used = has_types or can.has_values or is_for_times(given, name)
      if given[name] ~= nil and not is_used then refuse_value(what, name) end
   end
   check_currency(what, given)
   times.form(what, given)
end

--- Refuse an absent format, and the options of other formats.
---@param what string
---@param given table
local function check_owners(what, given)
   if not format_kinds.INPUTS[given.format or "text"] then
      options.fail("%s: this build has no format %s", what, options.show(given.format))
   end
   for name, spec in pairs(SCHEMA) do
      local owner = spec.of_format
      if owner and given[name] ~= nil and (given.sent_as or given.format) ~= owner then
         options.fail("%s: %s is an option of format = %s", what, name, options.show(owner))
      end
   end
end

---@param what string
---@param given table
local function check_frame(what, given)
   local can = format_kinds.can(given.format)
   if given.frame and not (can.frame and can.is_binary) then
      options.fail("%s: frame is an option of binary formats that do not mark the end of a record, "
         .. "not of %s", what, options.show(given.format or "text"))
   elseif given.frame == "line" then
      options.fail('%s: a binary format cannot have frame = "line"', what)
   end
end

---@param given table
---@param has_messages boolean
---@return any frame
local function default_frame(given, has_messages)
   local can = format_kinds.can(given.format)
   if given.format_object then return given.format_object.frame end
   local is_message = given.has_own_receiver or can.frame and can.is_binary and has_messages
   return is_message and "message" or can.frame
end

--- Set given.framing, unless the source or the format finds the records itself.
---@param what string
---@param given table
local function choose_framing(what, given)
   check_frame(what, given)
   local has_messages = given.are_messages or given.takes_frames == "messages"
   local frame = given.frame or default_frame(given, has_messages)
   if frame == "message" and not has_messages then
      options.fail('%s: this source has no messages, so frame = "message" cannot split its input; '
         .. "give it a frame such as { size = 8 } or { length = 4 }", what)
   elseif frame and (frame ~= "line" or given.are_messages) then
      given.framing = frames.check(what, frame)
   end
end

--- Check the options of a source's format. For files, `files` is the pattern of their names, and so
--- is `pattern`, unless the format has a pattern itself.
---@param what string the source, for messages
---@param given table its checked options
---@param is_file boolean
function M.check(what, given, is_file)
   check_owners(what, given)
   check_values(what, given)
   joining.check(what, given)
   choose_framing(what, given)
   if format_kinds.can(given.format).is_binary then check_binary(what, given, is_file) end
   given.takes_frames = nil -- it is no option
   local check = CODE[given.format].check
   if check then check(what, given, is_file) end
   if is_file then
      given.pattern = given.files or given.pattern or "*"
   elseif given.pattern then
      options.fail("%s: pattern is an option of %s", what,
         show_formats(format_kinds.names_with("takes_pattern")))
   end
   return given
end

--- The same for a source of messages, which need no line ends between them.
function M.check_messages(what, given)
   given.are_messages = true
   return M.check(what, given, false)
end

--- Whether a source of messages cuts them into lines, although its option `lines` is not set.
---@param given table
---@return boolean
function M.implies_lines(given)
   return given.lines == nil and format_kinds.can(given.format).is_one_line == true
      and editions.follows("message_lines")
end

--- Tell a receiver how to cut its input. As a setting, a changed frame starts a new receiver.
---@param node table as api/sources.lua describes it
function M.pass_on(node)
   if node.options.framing and node.is_received and not node.messages then
      node.settings = node.settings or {}
      node.settings.frame = frames.text(node.options.framing)
   end
end

--- What a test gives to a source for one record: a message is cut, so it needs the whole frame.
---@param given table the source's checked options
---@param payload any
---@return any
function M.frame_input(given, payload)
   return given.are_messages and given.framing and frames.wrapper(given.framing)(payload) or payload
end

--- The line or payload of a table that a test gives to a source.
---@param given table the source's checked options
---@param record table
---@return string? nil if the format cannot write it
function M.encode_input(given, record)
   local encode = (given.format_object or CODE[given.sent_as or given.format]).encode_input
   return encode and M.frame_input(given, encode(given, record))
end

--- The stream that a script gets from a source.
---@param stream table
---@param given table? the source's checked options
---@return table stream
function M.follow(stream, given)
   local code = given and (given.format_object or CODE[given.sent_as or given.format or "text"])
   local follow = code and code.follow
   return follow and follow(stream, given) or stream
end

--- Add the format to a source's description for C (script/plan_read.c).
---@param names table? {reads = fields that are surely read, spelled = names in the script's
---       functions, aggregated = those in its aggregates, tested = those that it tests for nil
---       (compile/presence.lua), label = of the source}
function M.describe(given, source, names)
   source.format, source.strict = given.format or "text", given.strict or false
   source.padded, source.repeats = given.padded, given.repeats ~= nil or given.implies_repeats
   local prepare = CODE[source.format].prepare
   source.layout, source.frame = given.layout, frames.text(given.framing)
   source.prepared = prepare and prepare(given, names)
   joining.describe(given, source)
   for _, name in ipairs(VALUE_OPTIONS) do source[name] = given[name] end
   local describe = CODE[source.format].describe
   source.csv = describe and describe(given, names)
      or given.types and typed_fields.describe { types = given.types }
   return source
end

return M
