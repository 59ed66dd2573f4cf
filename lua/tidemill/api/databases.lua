--- The options that say where a database is, for outputs and for mill.table.
local options = require "tidemill.api.options"
local tls = require "tidemill.api.tls"
local url = require "tidemill.api.url"

local M = {}

M.PASSWORD = { type = "secret" }
M.TIMEOUT = { type = "duration", default = "1m" }

local URLS = {
   postgres = { example = "postgres://USER@HOST/DATABASE", postgres = true, postgresql = true },
   redis = { example = "redis://HOST:6379", redis = true, rediss = true, unix = true },
}

--- Check a text that C will read. @return the text
function M.check_text(what, name, text, meaning)
   if type(text) ~= "string" or text == "" or text:find("%z") then
      options.fail("%s: needs %s, %s", what, name, meaning)
   end
   return text
end

local function has_open_login(parts)
   return parts.password and not parts.user:find("/") and (parts.password .. "@"):find("[^%z]@")
end

--- Whether a URL has a password that is not a secret.
---@param open string with a zero for each secret
local function has_open_password(server, open)
   return open:find("password=[^%z]")
      or has_open_login(url.split(open, server == "redis")) -- as the server's client reads it
      or has_open_login(url.split(open:match("^[^?]*%??@?"), true)) -- a slash that is not escaped
end

--- The store keeps scripts and settings, and the prompt shows them. So these messages do not quote
--- the URL.
---@param server string "postgres" or "redis"
---@param checked table {url=, password=, timeout=}; for Redis also the files of TLS
---@return table settings
function M.connection(what, server, checked)
   local form = ("such as %q"):format(URLS[server].example)
   local open = M.check_text(what, "a url", checked.url, form):gsub("%${secret:[%w_]+}", "\0")
   local scheme = url.split(open).scheme
   if URLS[server][scheme] ~= true and not open:find("^%z") then
      options.fail("%s: needs a url, %s", what, form)
   elseif has_open_password(server, open)
      or checked.password and not checked.password:find("${secret:", 1, true) then
      options.fail('%s: the data directory would save this password; write password = '
         .. 'mill.secret("NAME"), and set the environment variable NAME', what)
   end
   local settings = { url = checked.url, password = checked.password, timeout = checked.timeout }
   if server == "redis" and tls.set_files(what, checked, settings)
      and scheme ~= "rediss" and not open:find("^%z") then
      options.fail('%s: ca_file and certificate_file need TLS; write url = "rediss://..."', what)
   end
   return settings
end

--- An output, as api/outputs.lua wants it. The address is not a part of the target: it may change,
--- and the mark shows a wrong database.
function M.output(what, name, id, settings)
   if id and not options.is_name(id) then
      options.fail("%s: id = %q is not allowed; it is %s", what, id, options.NAME_RULE)
   end
   local target = ("%s:%s%s"):format(what:match("^to_(.*)"), name, id and "/" .. id or "")
   return {
      target = target, format = "rows", settings = settings,
      owns = target, if_shared = "write to %s; give one of them an id",
   }
end

return M
