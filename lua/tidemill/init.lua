--- What a script gets from requiring an edition. Each run of a script has its own table.
local abi = require "tidemill.abi"
local aggregates = require "tidemill.api.aggregates"
local beside = require "tidemill.api.beside"
local clock = require "tidemill.api.clock"
local job = require "tidemill.api.job"
local messages = require "tidemill.values.messages"
local now = require "tidemill.api.now"
local options = require "tidemill.api.options"
local places = require "tidemill.api.places"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local secrets = require "tidemill.api.secrets"
local sketches = require "tidemill.api.sketches"
local strings = require "tidemill.api.strings"
local tables = require "tidemill.api.tables"
local text = require "tidemill.api.text"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

local M = {}

--- Rooms that add functions to `mill`. Each has add(mill, spec).
local EXTENSIONS = rooms.code "mill"

local HAS_SOURCE, SHUFFLED = 0, 2 -- enum mill_sourced
local SHUFFLED_MESSAGE = "mill.%s: after a shuffle records from many places are mixed; call it "
   .. "before the shuffle, and keep the result in the record"
local NO_RECORD_MESSAGE = "mill.%s: there is no record here; call it in an operator's function"

-- These are read right after the call that fills them.
local source_name, source_offset = ffi.new("struct mill_slice"), ffi.new("double[1]")
local origin = ffi.new("struct mill_place")

local function check_source(found, name)
   if found ~= HAS_SOURCE then
      error((found == SHUFFLED and SHUFFLED_MESSAGE or NO_RECORD_MESSAGE):format(name), 3)
   end
end

--- Make the `mill` of one run of a script.
---@param spec table {control=, args=, overrides=, on_job=}
function M.make(spec)
   local mill = {
      words = aggregates.words, split = aggregates.split, sum = aggregates.sum,
      min = aggregates.min, max = aggregates.max, count = aggregates.count, avg = aggregates.avg,
      distinct = aggregates.distinct, first = aggregates.first, last = aggregates.last,
      percentile = sketches.percentile, percentiles = sketches.percentiles,
      approx_distinct = aggregates.approx_distinct, stddev = aggregates.stddev,
      histogram = sketches.histogram,
      null = values.null, object = records.object,
      copy = records.copy, with = records.with, pick = records.pick, fields = records.fields,
      json = records.json, msgpack = records.msgpack, distance_km = places.distance_km,
      beside = beside.make(spec),
   }

   for name, f in pairs(strings) do mill[name] = f end
   text.add(mill, spec)
   clock.add(mill, spec)
   for _, room in ipairs(EXTENSIONS) do room.add(mill, spec) end

   function mill.job(name, given)
      if spec.is_running then options.fail("mill.job: a job cannot be made while one runs") end
      local made = job.new(name, given, spec.overrides)
      spec.on_job(made)
      return made
   end

   --- The rows of a file or a query, for lookups: t[key] is a row or nil.
   function mill.table(path, given)
      if spec.is_running then
         options.fail("mill.table: a table cannot be made while a job runs")
      end
      return tables.make(spec.tables, path, given, spec.is_offline)
   end

   --- The value of --set NAME=VALUE, or the default.
   function mill.arg(name, default)
      if type(name) ~= "string" then options.fail("mill.arg: the name must be a string") end
      spec.asked[name] = true
      local value = spec.args[name]
      if value ~= nil then return value end
      if spec.beside[default] then spec.beside[default].argument = name end
      return default
   end

   --- A password or a token, for an option. The script gets only a reference to it.
   function mill.secret(name, default)
      if spec.is_running then
         options.fail("mill.secret: only options can use a secret, or mill.hmac above an operator")
      end
      if default ~= nil then options.fail("mill.secret: takes only a name; it has no default") end
      return secrets.new(name) or options.fail(
         'mill.secret: needs the name of an environment variable, such as "KAFKA_PASSWORD"')
   end

   local seen = { control = now.view(spec, "mill.now()") }
   function mill.now() return seen.control.time_ms end

   --- The name of the file (or other input) from which the current record came, and its offset.
   function mill.source()
      check_source(C.mill_source(spec.control, source_name, source_offset), "source")
      local name = ffi.string(source_name.ptr, source_name.len)
      return name, source_offset[0]
   end

   --- Where the current record came from.
   function mill.origin()
      check_source(C.mill_origin(spec.control, origin), "origin")
      return messages.add_origin(spec.control, {
         source = ffi.string(origin.source.ptr, origin.source.len),
         file = origin.file.len > 0 and ffi.string(origin.file.ptr, origin.file.len) or nil,
         offset = origin.offset,
         batch = origin.batch > 0 and origin.batch or nil,
         line = origin.line > 0 and origin.line or nil,
         client = origin.client > 0 and origin.client or nil,
      })
   end

   return setmetatable(mill, {
      __index = function(_, name)
         options.fail("mill has no %q%s", tostring(name),
            require("tidemill.api.similar").advice(tostring(name), rooms.METHODS.mill))
      end,
   })
end

return M
