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

---@param session tidemill.ConnectorSession
---@param client table
---@param token string?
function M.note(session, client, token)
   local tokens = session.tokens
   if not token or #token < BYTES_MIN then return end
   session.oauth_client = client
   if token ~= tokens[CURRENT] then tokens[CURRENT], tokens[PREVIOUS] = token, tokens[CURRENT] end
end

---@param reference string
---@return boolean
function M.is_token(reference) return reference == CURRENT or reference == PREVIOUS end

--- The token that the next request will send.
---@param session tidemill.ConnectorSession
---@return string
function M.renew(session)
   if not session.o.oauth then return "" end -- the script no longer logs in that way
   local client = session.oauth_client or M.client_of(session.o)
   local token = session:must("net.http", "token", client)
   M.note(session, client, token)
   return token
end

return M
