--- job:from and stream:to (engine/connectors/lua).
local abi = require "tidemill.abi"
local backlog = require "tidemill.api.outputs.backlog"
local definition = require "tidemill.connectors.lua.definition"
local options = require "tidemill.api.options"
local positions = require "tidemill.api.positions"
local rows = require "tidemill.connectors.lua.rows"

local M = {}

---@param text string
---@return number
local function hash(text) return abi.C.mill_hash(text, #text) % 2 ^ 52 end

--- The names and values of nested tables, in the form that compile/computed.lua hashes.
---@param value any
---@param seen table<table, boolean>
---@return any
local function as_list(value, seen)
   if type(value) ~= "table" then return type(value) ~= "userdata" and value end
   if seen[value] then return false end
   seen[value] = true
   local list = {}
   for name, inner in next, value do list[#list + 1] = { tostring(name), inner } end
   table.sort(list, function(a, b) return a[1] < b[1] end)
   for _, entry in ipairs(list) do entry[2] = as_list(entry[2], seen) end
   return list
end

--- The connector's Lua state finds its node by the setting `connector`.
---@param use tidemill.ConnectorUse
---@return table
local function settings_of(use)
   return {
      connector = hash(use.role .. use.target),
      secrets = table.concat(use.secrets),
   }
end

---@param verb string
---@param use tidemill.ConnectorUse
---@return string? title for messages; a shipped connector has its method's name
local function title_of(verb, use)
   return not use.method and verb .. " " .. use.definition.name or nil
end

---@param nodes table[]
---@param connector table
---@param given table?
---@return table node
function M.from(nodes, connector, given)
   local use, common = definition.use(connector, "source", given)
   local settings = settings_of(use)
   settings.marks_decimals = true -- in the raw rows of net.query
   settings.rereads = use.target == connector.name and use.target
      or connector.name .. "\n" .. use.target
   settings.acknowledges = connector.ack ~= nil or nil
   settings.chooses_start = use.options.start == "latest" or nil
   positions.follow(settings, (use.method and use.method.name or "from") .. ":" .. connector.name)
   for _, other in ipairs(nodes) do
      if other.connector and other.settings.connector == settings.connector then
         options.fail('the source at %s reads %s too; give one of them an id, such as id = "b"',
            other.line, use.target)
      end
   end
   return {
      source = "from", target = use.target, is_received = true, options = common,
      settings = settings, connector = use, title = title_of("from", use),
      hashed = { code = as_list({ connector, use.options }, {}) },
   }
end

---@param connector table
---@param given table?
---@return table node
function M.to(connector, given)
   local use = definition.use(connector, "output", given)
   local o, settings = use.options, settings_of(use)
   settings.rows_max, settings.has_marks = o.max_rows, connector.put_mark ~= nil
   settings.has_open, settings.is_shipped = connector.open ~= nil, use.method ~= nil
   settings.effect = connector.effect or connector.key and "replaces" or "appends"
   local address = o.url or o.file or o.host -- for remote_address()
   settings.url = type(address) == "string" and ("%.0f"):format(hash(address)) or nil
   return {
      runs_as = "to", target = use.target, connector = use, detail = "",
      title = title_of("to", use),
      format = connector.encode and "message" or "json", -- rows of "json" are made UTF-8
      settings = backlog.settings(settings, o),
      owns = use.target, if_shared = 'write to %s; give one of them an id, such as id = "b"',
      make_writer = function(tools) return rows.writer(use, tools) end,
      target_of = function(input) return rows.target_of(use, input, as_list(o, {})) end,
      way_to_key = not use.method and "give the connector a function key" or nil,
   }
end

return M
