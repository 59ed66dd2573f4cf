--- Finds the server that the options of lookup name, and checks them. They become the settings that
--- engine/pipeline/client/lookup/asker.h reads.
local merged = require("tidemill.values.collections").merged
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local secrets = require "tidemill.api.secrets"
local url = require "tidemill.api.url"

local M = {}

local ANSWER_BYTES_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX

--- A kind of server. A room declares it as `code = { lookup = ... }`.
---@class tidemill.LookupServer
---@field name string of its `struct asker_ops`
---@field group string the group of its options
---@field form string how a script names it, for the message that lists all servers
---@field rank number that message begins with the lowest
---@field address string the option that says where it is: "url", or another one
---@field schemes table<string, true>? of its URLs
---@field known_by string[]? the options that choose it if the URL begins with a secret
---@field is_default boolean? it is chosen if such a URL comes without those of any server
---@field settings fun(what: string, checked: table): table
---@field meaning string[] the settings that decide what it answers, as a login or a timeout does
---   not. The cache is stored with a line for each, and dropped when they change. So a released
---   list must stay as it is, also its empty names

---@type tidemill.LookupServer[]
local SERVERS = rooms.code "lookup"
table.sort(SERVERS, function(a, b) return a.rank < b.rank end)

local OWN_OPTIONS = rooms.METHODS.Stream.lookup.options

---@param is_it fun(server: tidemill.LookupServer): any
---@return tidemill.LookupServer?
local function find(is_it)
   for _, server in ipairs(SERVERS) do
      if is_it(server) then return server end
   end
end

--- A URL that begins with a secret has no scheme, so the other options decide.
---@param given table
---@return tidemill.LookupServer?
local function server_of(given)
   local address = secrets.text(given.url) or given.url
   address = type(address) == "string" and address or ""
   local scheme = url.split(address).scheme
   local found = find(function(server) return server.schemes and server.schemes[scheme] end)
      or find(function(server) return server.address ~= "url" and given[server.address] ~= nil end)
   if found or not address:find("^%${secret:") then return found end
   return find(function(server)
      for _, name in ipairs(server.known_by or {}) do
         if given[name] then return true end
      end
   end) or find(function(server) return server.is_default end)
end

--- The address may be missing because its name is misspelt, so an unknown name is reported first.
---@param given table
local function fail_without_server(given)
   local names, forms = {}, {}
   for i, server in ipairs(SERVERS) do
      for name in pairs(rooms.group(server.group)) do names[name] = { type = "any" } end
      forms[i] = server.form
   end
   if not find(function(server) return given[server.address] end) then
      options.check("lookup", merged(names, OWN_OPTIONS), given)
   end
   if #forms > 1 then forms[#forms] = "or " .. forms[#forms] end
   options.fail("lookup: needs %s", table.concat(forms, ", "))
end

---@param given table? the options of lookup
---@return table settings
---@return table checked all options
function M.check(given)
   given = type(given) == "table" and given or {}
   local server = server_of(given) or fail_without_server(given)
   local checked = options.check("lookup", merged(rooms.group(server.group), OWN_OPTIONS), given)
   if checked.max_answer_bytes > ANSWER_BYTES_MAX then
      options.fail("lookup: max_answer_bytes must be at most 16MiB")
   end
   local settings = server.settings("lookup", checked)
   settings.server, settings.format = server.name, checked.format
   settings.answer_bytes_max = checked.max_answer_bytes
   local lines = {}
   for i, name in ipairs(server.meaning) do lines[i] = tostring(settings[name] or "") end
   settings.meaning = table.concat(lines, "\n")
   return settings, checked
end

return M
