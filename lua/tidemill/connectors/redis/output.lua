--- to_redis: rows become fields of a hash, items of a list, and the like (engine/connectors/redis).
local backlog = require "tidemill.api.outputs.backlog"
local database = require "tidemill.connectors.redis.database"
local databases = require "tidemill.api.databases"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local OPTIONS = rooms.options("Stream", "to_redis")

local BY_KEY = { hash = true, string = true, zset = true }

--- Whether rows could overwrite a mark or the refused rows. With a prefix, records choose the rest
--- of each name.
local function could_be_ours(key, is_prefix)
   for _, ours in ipairs { "tidemill_marks:", "tidemill_refused" } do
      if key:sub(1, #ours) == ours or is_prefix and ours:sub(1, #key) == key then return true end
   end
   return false
end

return function(given)
   local checked = options.check("to_redis", OPTIONS, given)
   local settings = backlog.settings(database.connection("to_redis", checked), checked)
   settings.key = databases.check_text("to_redis", "a key", checked.key, "the name in Redis")
   settings.type, settings.ttl = checked.type, checked.ttl
   if could_be_ours(checked.key, checked.type == "string") then
      options.fail("to_redis: key = %q could overwrite tidemill's own keys", checked.key)
   end
   local node = databases.output("to_redis", checked.key, checked.id, settings)
   node.needs_pairs = BY_KEY[checked.type] and ("type = %q"):format(checked.type)
   node.owns_target = checked.owns
   function node.target_of(input)
      if BY_KEY[checked.type or input.keyed and "hash"] then
         return { by_window = "start_ms", compares_texts = true }
      end
   end
   return node
end
