--- net.http.
local arguments = require "tidemill.connectors.lua.arguments"
local codings = require "tidemill.api.text.codings"
local hiding = require "tidemill.connectors.lua.hiding"
local json = require("tidemill.values.records").json
local null = require("tidemill.values.marks").null
local oauth = require "tidemill.connectors.lua.oauth"
local options = require "tidemill.api.options"

local TYPES = {
   url = "string", method = "string", query = "table", headers = "table", body = "string",
   json = "any", token = "string", user = "string", password = "string", ca_file = "string",
   certificate_file = "string", key_file = "string", timeout = "string or number",
   accept = "table or boolean", oauth = "table",
}
local EXCERPT_BYTES = 300
local REDIRECTS = { [301] = true, [302] = true, [303] = true, [307] = true, [308] = true }
local ENCODED_TWICE = "net.http: each row is JSON text already, and `json` would send it as "
   .. "a string; declare encode = function(o, row) return row end to get tables, or use `body`"
local NOT_FOLLOWED = "only a GET follows redirects, at most 10, and never from https to http; "
   .. "use the new URL"

--- tostring would round a long id.
---@param value any
---@return string
local function text_of(value) return type(value) == "string" and value or json.encode(value) end

---@param given table
---@return string
local function url_of(given)
   local url, parts = given.url or "", {}
   if not url:lower():find("^https?://") or url:find("[%c ]") then
      options.fail('net.http: url must begin with "http://" or "https://", and have no blanks')
   end
   for name, value in pairs(given.query or {}) do
      if rawequal(value, null) then
         options.fail("net.http: query.%s is null; JSON's null counts as true in Lua, so compare "
            .. "with mill.null", name)
      end
      parts[#parts + 1] = codings.url.encode(name) .. "=" .. codings.url.encode(text_of(value))
   end
   if #parts == 0 then return url end
   table.sort(parts)
   url = url:match("^[^#]*")
   return url .. (url:find("?", 1, true) and "&" or "?") .. table.concat(parts, "&")
end

---@param given table
---@return string[]
local function headers_of(given)
   local by_name, list = {}, {}
   local function set(name, value)
      if type(name) ~= "string" or not name:find("^[%w_.-]+$") or value:find("[%z\r\n]") then
         options.fail("net.http: the header %s needs a plain name, and one line of text",
            options.show(name))
      end
      by_name[name:lower()] = name .. ": " .. value
   end
   if given.body then set("Content-Type", "text/plain; charset=utf-8") end
   if given.json ~= nil then set("Content-Type", "application/json") end
   if given.token then set("Authorization", "Bearer " .. given.token) end
   if given.user then
      local login = given.user .. ":" .. (given.password or "")
      set("Authorization", "Basic " .. codings.base64.encode(login))
   end
   for name, value in pairs(given.headers or {}) do set(name, text_of(value)) end
   for _, line in pairs(by_name) do list[#list + 1] = line end
   table.sort(list)
   return list
end

---@param status integer
---@param accept integer[]|boolean?
---@return boolean
local function is_accepted(status, accept)
   if accept == true or status >= 200 and status < 300 then return true end
   for _, other in ipairs(accept or {}) do
      if other == status then return true end
   end
   return false
end

---@param accept integer[]|boolean?
---@return boolean
local function wants_redirects(accept)
   for _, status in ipairs(type(accept) == "table" and accept or {}) do
      if REDIRECTS[status] then return true end
   end
   return false
end

---@param given table
---@return table request
local function request_of(given)
   arguments.check("net.http", TYPES, given)
   if given.method and not given.method:find("^%u+$") then
      options.fail('net.http: method must be a word such as "PUT"')
   elseif given.body and given.json ~= nil then
      options.fail("net.http: give body or json, not both")
   end
   local body = given.json ~= nil and json.encode(given.json) or given.body
   local request = oauth.client_of(given)
   request.url, request.method = url_of(given), given.method or body and "POST" or "GET"
   request.headers, request.body = headers_of(given), body
   request.timeout = arguments.timeout("net.http", given.timeout)
   return request
end

---@param session tidemill.ConnectorSession
---@param body string
local function check_json(session, body)
   local row = session.batch and not session.connector.encode and session.first_row
   if row and row:find("^[{[]") and body:find(json.encode(row), 1, true) then
      session.net.fail(ENCODED_TWICE)
   end
end

--- A connector may quote a part of a refusal, in which half a token could no longer be found.
--- The secrets of the options stay: one may be an id or a word that the connector looks for.
---@param session tidemill.ConnectorSession
---@param request table
---@param response table
local function take_tokens_out(session, request, response)
   oauth.note(session, request, response.token)
   response.token = nil
   if response.status >= 400 and request.oauth then
      response.body = hiding.mask_whole(response.body, session.tokens)
   end
end

---@param session tidemill.ConnectorSession
---@param given table
---@return table response
return function(session, given)
   local request = request_of(given)
   if given.json then check_json(session, request.body) end
   if request.method == "GET" and not request.body then
      request.follows = not wants_redirects(given.accept) and "all" or nil
   elseif session.batch and session.connector.put_mark then
      request.is_sent_once = true -- only the mark can tell whether a repeat is due
   end
   local response = session:must("net.http", "http", request)
   take_tokens_out(session, request, response)
   session.retry_after_ms = response.retry_after_ms
   if is_accepted(response.status, given.accept) then return response end
   local said = session:mask(response.body):sub(1, EXCERPT_BYTES):gsub("%c+", " "):gsub(" $", "")
   if REDIRECTS[response.status] then said = NOT_FOLLOWED end
   return (options.fail("HTTP status %d%s", response.status, said ~= "" and ": " .. said or ""))
end
