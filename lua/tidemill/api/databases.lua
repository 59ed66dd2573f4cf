--- What the connectors of databases share: the checks of an address, and of the key in a lookup.
local options = require "tidemill.api.options"
local url = require "tidemill.api.url"

local M = {}

--- The URLs of one kind of database.
---@class tidemill.DatabaseUrls
---@field example string for messages
---@field schemes table<string, true>
---@field is_unescaped boolean? its client takes any byte in a password, also a slash

--- Check a text that C will read. @return the text
function M.check_text(what, name, text, meaning)
   if type(text) ~= "string" or text == "" or text:find("%z") then
      options.fail("%s: needs %s, %s", what, name, meaning)
   end
   return text
end

local function has_open_login(fields)
   return fields.password and not fields.user:find("/") and (fields.password .. "@"):find("[^%z]@")
end

--- Whether a URL has a password that is not a secret.
---@param urls tidemill.DatabaseUrls
---@param open string with a zero for each secret
local function has_open_password(urls, open)
   return open:find("password=[^%z]")
      or has_open_login(url.split(open, urls.is_unescaped)) -- as the server's client reads it
      or has_open_login(url.split(open:match("^[^?]*%??@?"), true)) -- a slash that is not escaped
end

--- Check the address and the login. The messages do not quote the URL, because the store keeps
--- them and the prompt shows them.
---@param what string
---@param urls tidemill.DatabaseUrls
---@param checked table the option `url`, and those of the group `database`
---@return table settings
function M.connection(what, urls, checked)
   local form = ("such as %q"):format(urls.example)
   local open = M.check_text(what, "a url", checked.url, form):gsub("%${secret:[%w_]+}", "\0")
   if not urls.schemes[url.split(open).scheme] and not open:find("^%z") then
      options.fail("%s: needs a url, %s", what, form)
   elseif has_open_password(urls, open)
      or checked.password and not checked.password:find("${secret:", 1, true) then
      options.fail('%s: the data directory would save this password; write password = '
         .. 'mill.secret("NAME"), and set the environment variable NAME', what)
   end
   return { url = checked.url, password = checked.password, timeout = checked.timeout }
end

--- Make an output's node, for api/outputs.lua. The target does not include the address, which may
--- change: the mark shows whether it is the same database.
function M.output(what, name, id, settings)
   options.check_id(what, id)
   local target = ("%s:%s%s"):format(what:match("^to_(.*)"), name, id and "/" .. id or "")
   return {
      target = target, format = "rows", settings = settings,
      owns = target, if_shared = "write to %s; give one of them an id",
   }
end

--- Check the places for a lookup's key in an option (engine/pipeline/client/lookup/key_text.h).
---@param what string
---@param option string its name
---@param text string its value
---@return integer? at where the first {key} or {key[N]} begins
function M.find_key_place(what, option, text)
   for place in text:gmatch("{key%[[^}]*}") do
      if not place:find("^{key%[[1-9]%]}$") then
         options.fail("%s: %s has %s; the parts of a key are {key[1]} to {key[9]}", what, option,
            place)
      end
   end
   return (text:gsub("{key%[%d%]}", "{key}"):find("{key}", 1, true))
end

--- Add a lookup's query to its settings. The database checks its parameters later.
---@param what string
---@param checked table the options `query` and `rows`
---@param settings table
---@param parameter string how messages write a parameter
---@param pattern string finds a parameter
---@return table settings
function M.add_lookup_query(what, checked, settings, parameter, pattern)
   local example = ('such as "SELECT risk FROM cards WHERE card = %s"'):format(parameter)
   settings.query = M.check_text(what, "a query", checked.query, example)
   if not settings.query:find(pattern) then
      options.fail("%s: the query needs %s where the key goes, %s", what, parameter, example)
   end
   settings.has_all_rows = checked.rows == "all"
   return settings
end

return M
