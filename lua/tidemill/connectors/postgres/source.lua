--- job:postgres: a database whose tables the job follows (engine/connectors/postgres/follow/).
local database = require "tidemill.connectors.postgres.database"
local formats = require "tidemill.api.formats"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local tables = require "tidemill.connectors.postgres.tables"

local OPTIONS = rooms.options("Job", "postgres")

local NAME_BYTES_MAX = 63

local Database = { table = tables.method }
Database.__index = Database

setmetatable(Database, {
   __index = function(_, name)
      if rooms.METHODS.Stream[name] then
         options.fail('%s: job:postgres gives a database; choose a table first, as in '
            .. ':table("orders"):%s(...)', name, name)
      end
   end,
})

--- The slot names the source, so its address may change.
---@param lines table the stream of the source's lines
---@return table database
local function open(lines)
   local node = lines.node
   local slot = node.settings.slot
      or ("tidemill_" .. lines.job.name:lower():gsub("%W", "_")):sub(1, NAME_BYTES_MAX)
   for _, other in ipairs(lines.job.nodes) do
      if other.source == node.source and other.target == slot then
         options.fail("postgres: the source at %s has the slot %q too. For tables of one database, "
            .. "call table() twice on one source; for another database, set the option slot",
            other.line, slot)
      end
   end
   node.target, node.settings.slot, node.settings.rereads = slot, slot, slot
   return setmetatable({ lines = lines, streams = {} }, Database)
end

---@param given table
---@return table node
return function(_, given)
   local checked = options.check("postgres", OPTIONS, given)
   local settings, slot = database.reader("postgres", checked), checked.slot
   if slot and (#slot > NAME_BYTES_MAX or not slot:find("^[a-z0-9_]+$")) then
      options.fail("postgres: slot must be 1 to 63 of a-z, 0-9 and _, not %s", options.show(slot))
   end
   settings.slot, settings.table_count, settings.has_transactions = slot, 0, true
   return {
      source = "postgres", is_received = true, settings = settings, wrap = open, test_inputs = {},
      options = formats.check("postgres", { format = "json" }, false), hashed = {},
   }
end
