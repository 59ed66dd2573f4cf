--- How an output and a lookup reach Redis.
local databases = require "tidemill.api.databases"
local options = require "tidemill.api.options"
local tls = require "tidemill.api.tls"
local url = require "tidemill.api.url"

local M = {}

---@type tidemill.DatabaseUrls
local URLS = {
   example = "redis://HOST:6379", schemes = { redis = true, rediss = true, unix = true },
   is_unescaped = true,
}

---@param what string
---@param checked table the options
---@return table settings
function M.connection(what, checked)
   local settings = databases.connection(what, URLS, checked)
   local open = checked.url:gsub("%${secret:[%w_]+}", "\0")
   if tls.set_files(what, checked, settings)
      and url.split(open).scheme ~= "rediss" and not open:find("^%z") then
      options.fail('%s: ca_file and certificate_file need TLS; write url = "rediss://..."', what)
   end
   return settings
end

--- Without {key}, the options key and type mean what they mean to to_redis.
---@param what string
---@param checked table the options
---@return table settings
local function lookup_settings(what, checked)
   local settings = M.connection(what, checked)
   local key = databases.check_text(what, "a key", checked.key or "{key}", 'such as "card:{key}"')
   if databases.find_key_place(what, "key", key) then
      if checked.type == "zset" then
         options.fail('%s: type = "zset" needs key, the name of one sorted set, without {key}',
            what)
      end
      settings.command = checked.type == "hash" and "HGETALL" or "GET"
   elseif checked.type == "string" then
      key, settings.command = key .. "{key}", "GET"
   elseif checked.type then
      settings.command = checked.type == "hash" and "HGET" or "ZSCORE"
   else
      options.fail('%s: write key = %q for the strings whose names have that prefix, or add type = '
         .. '"hash" for the fields of the hash %q', what, key .. "{key}", key)
   end
   settings.redis_key = key
   return settings
end

---@type tidemill.LookupServer
M.lookup = {
   name = "redis", group = "lookup_redis", form = 'url = "redis://HOST"',
   rank = 4, address = "url", schemes = URLS.schemes, known_by = { "key", "type" },
   meaning = { "server", "", "url", "", "", "", "command", "redis_key", "format" },
   settings = lookup_settings,
}

return M
