--- OAuth in net.http. The engine gets the tokens; a session learns them only to hide them.
---
--- A position gets a reference in place of a token (hiding.lua), and comes back with the token that
--- is valid then.
local check_oauth = require("tidemill.api.http").check_oauth
local credentials = require "tidemill.connectors.lua.credentials"

local M = {}

local NAMES = { "token.endpoint.url", "client.id", "client.secret", "scope",
   "token.endpoint.ca.location" } -- in the order of engine/connectors/lua/net_http.c
local CURRENT, PREVIOUS = "the OAuth token", "the previous OAuth token" -- stored in positions
local BYTES_MIN = 8 -- a shorter one would hide other text

--- The options of net.http that decide which client of the engine sends a request.
---@param given table
---@return table client
function M.client_of(given)
   local literal, oauth = credentials.literal, check_oauth("net.http", given)
   local client = { ca_file = literal(given.ca_file), key_file = literal(given.key_file),
      certificate_file = literal(given.certificate_file), oauth = given.oauth and {} }
   for i, name in ipairs(given.oauth and NAMES or {}) do
      client.oauth[i] = literal(oauth[name]) or ""
   end
   return client
end

--- After a restart, only an option tells where to get a token: `oauth`, or the only other login.
---@param o table
---@return table? login
local function login_of(o)
   local logins = {}
   for name, value in pairs(o) do
      if type(value) == "table" and rawget(value, NAMES[1]) then
         if name == "oauth" then return value end
         logins[#logins + 1] = value
      end
   end
   return #logins == 1 and logins[1] or nil
end

---@param client table
---@param login table?
---@return boolean
local function is_of_login(client, login)
   if not login then return false end
   for i, name in ipairs(NAMES) do
      local value = type(login[name]) == "string" and credentials.literal(login[name]) or ""
      if client.oauth[i] ~= value then return false end
   end
   return true
end

---@param session tidemill.ConnectorSession
---@param client table
---@param token string?
function M.note(session, client, token)
   local tokens = session.tokens
   if not token or #token < BYTES_MIN then return end
   if is_of_login(client, login_of(session.o)) then
      session.oauth_client = client
   else
      session.has_other_login = true
   end
   if token ~= tokens[CURRENT] then tokens[CURRENT], tokens[PREVIOUS] = token, tokens[CURRENT] end
end

---@param reference string
---@return boolean
function M.is_token(reference) return reference == CURRENT or reference == PREVIOUS end

--- The token that the next request will send.
---@param session tidemill.ConnectorSession
---@return string
function M.renew(session)
   local o, login = assert(session.o), login_of(session.o)
   if not login then return "" end -- the script no longer logs in that way
   local client = session.oauth_client or M.client_of { oauth = login, ca_file = o.ca_file,
      certificate_file = o.certificate_file, key_file = o.key_file }
   local token = session:must("net.http", "token", client)
   M.note(session, client, token)
   return token
end

return M
