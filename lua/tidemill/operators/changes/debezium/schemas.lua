--- Reads the types of a row's columns from the schema that comes with each event. A schema is read
--- once, and then known by its text. C converts the rows (changes/debezium/connect_rows.h).
local abi = require "tidemill.abi"
local events = require "tidemill.operators.changes.debezium.events"
local records = require "tidemill.values.records"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local has_fields, text_of = events.has_fields, events.text_of

ffi.cdef [[
struct mill_connect_column {
   const char *name; uint32_t name_size; uint16_t form; uint16_t time; int64_t measure;
};
int32_t mill_connect_row(struct buffer *into, const struct mill_slice *row,
   const struct mill_connect_column *columns, uint32_t count, struct buffer *scratch);
]]

local M = {}

local ROW_BYTES_MAX = 16 * 2 ^ 20
local KNOWN_BYTES_MAX = 8 * 2 ^ 20 -- of the texts of all known schemas; then they are read again
local BITS_MAX = 2 ^ 31 - 1 -- the length of bits that have none

-- enum mill_connect_form, and enum connect_time
local TIME, DECIMAL, DECIMAL_TEXT, BASE64, BITS, BOOLEAN, JSON, POINT = 1, 2, 3, 4, 5, 6, 7, 8
local PADDED, UNSIGNED = 9, 10
local DATE, CLOCK, ZONED_CLOCK, TIMESTAMP, ZONED_TIMESTAMP, INTERVAL = 0, 1, 2, 3, 4, 5

local MS, US, NS = 864e5, 864e8, 864e11 -- in a day

--- A column's type, as in struct mill_connect_column.
---@class tidemill.ConnectType
---@field what string for messages
---@field form integer
---@field time integer?
---@field measure number?

--- The columns of one schema.
---@class tidemill.ConnectColumns
---@field names string[] they keep the pointers of `list` valid
---@field types table<string, tidemill.ConnectType> of the columns that are converted
---@field list ffi.cdata* struct mill_connect_column[]

---@type table<string, tidemill.ConnectType> by the name of a field's schema
local TYPES = {
   ["org.apache.kafka.connect.data.Decimal"] = { what = "a decimal in base64", form = DECIMAL },
   ["io.debezium.data.VariableScaleDecimal"] = { what = "a decimal in base64", form = DECIMAL },
   ["io.debezium.data.Bits"] = { what = "bits in base64", form = BITS },
   ["io.debezium.data.Json"] = { what = "JSON in a string", form = JSON },
   ["io.debezium.data.geometry.Point"] = { what = "a point", form = POINT },
}

M.JSON = TYPES["io.debezium.data.Json"]

---@param time integer
---@param what string
---@param units table<string, number> in a day, by the types' names
local function add_times(time, what, units)
   for name, per_day in pairs(units) do
      local full = name:find(".", 1, true) and name or "io.debezium.time." .. name
      local unit = ({ [1] = "days", [MS] = "milliseconds", [US] = "microseconds",
         [NS] = "nanoseconds" })[per_day]
      TYPES[full] = { what = unit and what .. " in " .. unit or what, form = TIME, time = time,
         measure = math.max(per_day, 1) }
   end
end

local CONNECT = "org.apache.kafka.connect.data."
add_times(DATE, "a date", { Date = 1, [CONNECT .. "Date"] = 1, ["avro.date"] = MS, IsoDate = 0,
   StructuredDate = 0 })
add_times(CLOCK, "a time of day", { Time = MS, [CONNECT .. "Time"] = MS, MicroTime = US,
   NanoTime = NS, IsoTime = 0, StructuredTime = 0 })
add_times(ZONED_CLOCK, "a time of day", { ZonedTime = 0, StructuredZonedTime = 0 })
add_times(TIMESTAMP, "a timestamp", { Timestamp = MS, [CONNECT .. "Timestamp"] = MS,
   MicroTimestamp = US, NanoTimestamp = NS, IsoTimestamp = 0, StructuredTimestamp = 0 })
add_times(ZONED_TIMESTAMP, "a timestamp", { ZonedTimestamp = 0, StructuredZonedTimestamp = 0 })
add_times(INTERVAL, "an interval", { MicroDuration = US, NanoDuration = NS, Interval = 0,
   StructuredDuration = 0 })

local BYTES = { what = "bytes in base64", form = BASE64 }

--- By the database's name of the type, which a connector with column.propagate.source.type adds,
--- and the kind of the field.
local OF_DATABASE = {
   ["BPCHAR string"] = { what = "a text with padding", form = PADDED },
   ["BIGINT UNSIGNED int64"] = { what = "an unsigned integer in signed form", form = UNSIGNED },
}
for _, name in ipairs { "NUMERIC", "DECIMAL", "MONEY", "SMALLMONEY", "NUMBER" } do
   OF_DATABASE[name .. " string"] = { what = "a decimal in a string", form = DECIMAL_TEXT }
end
for _, name in ipairs { "BOOL int16", "BOOLEAN int16", "BOOL int32", "BOOLEAN int32" } do
   OF_DATABASE[name] = { what = "a boolean as 0 or 1", form = BOOLEAN }
end

---@param v any
---@return table
local function table_or_empty(v) return has_fields(v) and v or {} end

--- A type with the scale or the length that a field's parameters give it.
---@param found tidemill.ConnectType
---@param parameters table
---@return tidemill.ConnectType
local function measured(found, parameters)
   if found.form ~= DECIMAL and found.form ~= BITS then return found end
   local measure = tonumber(parameters[found.form == BITS and "length" or "scale"]) or 0
   return { what = found.what, form = found.form,
      measure = math.abs(measure) < BITS_MAX and measure or 0 }
end

---@param field table its schema
---@return tidemill.ConnectType?
local function type_of(field)
   local parameters = table_or_empty(field.parameters)
   local declared = tostring(parameters["__debezium.source.column.type"]):upper():gsub("^_", "")
   while field.type == "array" do
      field = table_or_empty(field.items)
      parameters = table_or_empty(field.parameters)
   end
   declared = declared:gsub(" ZEROFILL", "") .. " " .. tostring(field.type)
   local found = TYPES[field.name] or field.type == "bytes" and BYTES or OF_DATABASE[declared]
      or OF_DATABASE[declared:gsub(" UNSIGNED", "")]
   return found and measured(found, parameters)
end

--- The fields of a row, in the schema of an envelope.
---@param schema table
---@return table[]
local function row_fields(schema)
   local found
   for _, part in ipairs(table_or_empty(schema.fields)) do
      part = table_or_empty(part)
      if part.field == "after" or part.field == "before" and not found then found = part.fields end
   end
   return table_or_empty(found)
end

---@param schema table
---@return tidemill.ConnectColumns|false columns false: none is converted
local function read(schema)
   local fields = row_fields(schema)
   local list = ffi.new("struct mill_connect_column[?]", #fields)
   local columns = { names = {}, types = {}, list = list }
   for i, field in ipairs(fields) do
      local name, found = tostring(table_or_empty(field).field), type_of(table_or_empty(field))
      local column = list[i - 1]
      columns.names[i], columns.types[name] = name, found
      column.name, column.name_size = name, #name
      if found then
         column.form, column.time, column.measure = found.form, found.time or 0, found.measure or 0
      end
   end
   return next(columns.types) ~= nil and columns
end

local known, known_bytes = {}, 0

---@param text string
---@return tidemill.ConnectColumns|false
local function learn(text)
   if known_bytes + #text > KNOWN_BYTES_MAX then known, known_bytes = {}, 0 end
   known[text], known_bytes = read(records.json.decode(text)), known_bytes + #text
   return known[text]
end

--- The columns of a message's schema; false if it has none, or if no column needs converting.
---@param message table
---@return tidemill.ConnectColumns|false
function M.columns_of(message)
   local schema = message.schema
   if not has_fields(schema) then return false end
   local text = ffi.string(text_of(schema))
   local columns = known[text]
   if columns == nil then return (learn(text)) end
   return columns
end

local converted, scratch = abi.new_buffer(ROW_BYTES_MAX), abi.new_buffer(2 * ROW_BYTES_MAX)
local given = ffi.new("struct mill_slice") --[[@as any]]

--- A row with the values of its columns' types.
---@param row any
---@param columns tidemill.ConnectColumns
---@return any row
---@return string? misfit the name of a column whose value is not of its type
function M.convert(row, columns)
   if not has_fields(row) then return row end
   given.ptr, given.len = text_of(row)
   C.mill_buffer_clear(converted)
   local misfit = C.mill_connect_row(converted, given, columns.list, #columns.names, scratch)
   if C.mill_buffer_failed(converted) then error("the row is larger than 16 MiB", 0) end
   local size = tonumber(C.mill_buffer_size(converted)) --[[@as integer]]
   return views.of_copy(C.mill_buffer_data(converted), size), columns.names[misfit + 1]
end

return M
