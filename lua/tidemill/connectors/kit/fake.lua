--- A server that a test has written in Lua. It answers the calls of a session in place of the
--- network (connectors/lua/host.lua). An error that is raised here is the test's own.
local json = require("tidemill.values.records").json
local mill = require("tidemill.connectors.lua.shipped").mill
local url = require "tidemill.api.url"

local M = {}

local ANSWER = { status = true, headers = true, body = true, json = true }
local CLOSED = "the server has closed the connection"

--- The server's end of a connection. Its function is a coroutine, which yields while it waits.
---@class tidemill.FakeConnection
---@field input string what the server has not read yet
---@field output string what the connector has not read yet
---@field thread thread
---@field is_closed boolean?
---@field has_tls boolean?
local Connection = {}
Connection.__index = Connection

---@param size integer? by default all that has come
---@return string? bytes nil at the end of the connection
function Connection:read(size)
   while #self.input < (size or 1) do
      if self.is_closed then return nil end
      coroutine.yield()
   end
   local bytes = self.input:sub(1, size)
   self.input = self.input:sub(#bytes + 1)
   return bytes
end

---@return string? line nil at the end of the connection
function Connection:line()
   while not self.input:find("\n", 1, true) do
      if self.is_closed then return nil end
      coroutine.yield()
   end
   return (self:read((self.input:find("\n", 1, true))):gsub("\r?\n$", ""))
end

---@return fun(): string?
function Connection:lines()
   return function() return self:line() end
end

---@param bytes string
function Connection:write(bytes) self.output = self.output .. bytes end

--- Let the server's function run until it waits or ends.
---@param connection tidemill.FakeConnection
local function serve(connection)
   if coroutine.status(connection.thread) == "dead" then return end
   local ok, err = coroutine.resume(connection.thread, connection)
   if not ok then error(err, 0) end
   if coroutine.status(connection.thread) == "dead" then connection.is_closed = true end
end

---@param server table
---@param name "http"|"tcp"|"query"
---@return any
local function handler_of(server, name)
   return server[name]
      or error(("the connector calls net.%s, but the fake server has no %s"):format(name, name), 0)
end

---@param handler function|table<string, any> a table has recorded answers
---@param request table
---@return any answer
local function ask(handler, request)
   local fields, headers = url.split(request.url), {}
   local path = request.url:match("^[^/]*//[^/?]*(/[^?]*)") or "/"
   if type(handler) == "table" then
      local target = path .. (fields.query and "?" .. fields.query or "")
      return handler[target] or error(("http has no answer for %q"):format(target), 0)
   end
   for _, line in ipairs(request.headers or {}) do
      local name, value = line:match("^([^:;]+). *(.*)$")
      headers[name:lower()] = value
   end
   return handler { method = request.method, url = request.url, path = path, headers = headers,
      query = mill.url.query("?" .. (fields.query or "")), body = request.body or "" }
end

---@type table<string, fun(server: table, request: table, connections: table): any, string?>
local CALLS = {}

function CALLS.http(server, request)
   local answer = ask(handler_of(server, "http"), request) or {}
   if type(answer) ~= "table" then answer = { body = tostring(answer) } end
   for name in pairs(answer) do
      if not ANSWER[name] then
         error(("an answer has status, headers, and body or json, but no %q; write { json = ... }")
            :format(name), 0)
      end
   end
   local headers = {}
   for name, value in pairs(answer.headers or {}) do headers[name:lower()] = tostring(value) end
   return { status = answer.status or 200, headers = headers,
      body = answer.json ~= nil and json.encode(answer.json) or answer.body or "" }
end

function CALLS.query(server, request)
   local lines = {}
   local rows, err = handler_of(server, "query") { sql = request.sql,
      params = json.decode(request.params or "[]") }
   if err then return nil, err end
   for i, row in ipairs(rows or {}) do lines[i] = json.encode(row) .. "\n" end
   return table.concat(lines)
end

function CALLS.connect(server, _, connections)
   connections[#connections + 1] = setmetatable({ input = "", output = "",
      thread = coroutine.create(handler_of(server, "tcp")) }, Connection)
   serve(connections[#connections])
   return #connections
end

function CALLS.start_tls(_, request, connections)
   connections[request.socket].has_tls = true
   return true
end

function CALLS.write(_, request, connections)
   local connection = connections[request.socket]
   if connection.is_closed then return nil, CLOSED end
   connection.input = connection.input .. request.bytes
   serve(connection)
   return true
end

function CALLS.receive(_, request, connections)
   local connection = connections[request.socket]
   local bytes = connection.output
   if bytes == "" and connection.is_closed then return nil, CLOSED end
   connection.output = ""
   return bytes
end

function CALLS.close(_, request, connections)
   local connection = connections[request.socket]
   connection.is_closed = true
   serve(connection)
   connection.output = ""
   return true
end

function CALLS.reset(server, _, connections)
   for socket in ipairs(connections) do CALLS.close(server, { socket = socket }, connections) end
   if server.disconnected then server.disconnected() end
   return true
end

--- A secret is its own name, so a test needs no real one.
function CALLS.secret(_, request) return (request.text:gsub("%${secret:([%w_]+)}", "%1")) end

---@param server table what the test's `server` has returned
---@return function? call nil if the server is a real one
function M.open(server)
   if not (server.http or server.tcp or server.query) then return nil end
   local connections = {}
   return function(name, request) return CALLS[name](server, request, connections) end
end

return M
