--- net.tcp: a socket, with what it has received and the connector has not read yet.
local arguments = require "tidemill.connectors.lua.arguments"
local credentials = require "tidemill.connectors.lua.credentials"
local options = require "tidemill.api.options"

local TYPES = { host = "string", port = "number or string", tls = "boolean or table",
   timeout = "string or number" }
local FILES = { ca_file = "string", certificate_file = "string", key_file = "string" }
local PORT = { type = "integer", min = 1, max = 65535 }
local READ_BYTES_MAX = 64 * 2 ^ 20 -- LIMIT_NET_ANSWER_BYTES

local Socket = { __metatable = false }
Socket.__index = Socket

--- By socket: the function that makes its calls. A script must not reach the session.
local callers = setmetatable({}, { __mode = "k" })

--- Whether there is something to read, within a time.
---@param duration string|number
---@return boolean
function Socket:wait(duration)
   if self.at <= #self.bytes then return true end
   self.bytes = callers[self]("receive", { timeout = arguments.duration("wait", duration) })
   self.at = 1
   return self.bytes ~= ""
end

---@param s table
local function fill(s)
   if not s:wait(s.timeout) then
      options.fail("%s: the server has not answered for %g s", s.name, s.timeout / 1000)
   end
end

---@param s table
---@param most number
---@return string
local function take(s, most)
   local text = s.bytes:sub(s.at, s.at + most - 1)
   s.at = s.at + #text
   return text
end

---@param size integer? nil: all that has come
---@return string
function Socket:read(size)
   if size == nil then
      fill(self)
      return (take(self, #self.bytes))
   elseif type(size) ~= "number" or size < 0 or size > READ_BYTES_MAX or size % 1 ~= 0 then
      options.fail("%s: read takes a size of up to 64 MiB, not %s", self.name, options.show(size))
   end
   if self.at + size - 1 <= #self.bytes then return (take(self, size)) end
   local parts = {}
   while size > 0 do
      fill(self)
      parts[#parts + 1] = take(self, size)
      size = size - #parts[#parts]
   end
   return (table.concat(parts))
end

--- Read up to a line end that has not come yet.
---@param s table
---@return string
local function await_line(s)
   local parts, size = {}, 0
   repeat
      if size > READ_BYTES_MAX then options.fail("%s: a line has more than 64 MiB", s.name) end
      fill(s)
      local stop = s.bytes:find("\n", s.at, true)
      parts[#parts + 1] = take(s, (stop or #s.bytes) - s.at + 1)
      size = size + #parts[#parts]
   until stop
   return (table.concat(parts))
end

---@return string line without its end
function Socket:line()
   local stop = self.bytes:find("\n", self.at, true)
   local line = stop and take(self, stop - self.at + 1) or await_line(self)
   return (line:sub(1, #line > 1 and line:byte(-2) == 13 and -3 or -2))
end

---@param text string
function Socket:write(text)
   if type(text) ~= "string" then options.fail("write: needs a string, not %s", type(text)) end
   callers[self]("write", { bytes = text })
end

function Socket:close()
   self.bytes, self.at = "", 1
   callers[self]("close", {})
end

--- After a failure the socket is closed, so nothing goes out in the clear.
---@param files table|true?
function Socket:start_tls(files)
   local ok, why = pcall(function()
      files = files ~= true and files or {}
      arguments.check("tls", FILES, files)
      if self.at <= #self.bytes then -- anybody on the way may have added it
         options.fail("%s: the server has sent more text before TLS began", self.name)
      end
      callers[self]("start_tls", { ca_file = files.ca_file, key_file = files.key_file,
         certificate_file = files.certificate_file })
   end)
   if ok then return end
   pcall(self.close, self)
   error(why, 0)
end

--- A secret stands for the contents of a file, which the engine takes only as a reference.
---@param request table
---@param secrets table<string, string>
local function name_files(request, secrets)
   for name in pairs(FILES) do
      local file = credentials.literal(request[name])
      for reference, value in pairs(secrets) do
         if value == file then request[name] = reference end
      end
   end
end

---@param session tidemill.ConnectorSession
---@param given table
---@return table socket
return function(session, given)
   arguments.check("net.tcp", TYPES, given)
   local port = options.check_value(PORT, given.port or 0)
   if not port or not (given.host or ""):find("^[^%c ]+$") then
      options.fail("net.tcp: needs a host, and a port from 1 to 65535")
   end
   local name, timeout = given.host .. ":" .. port, arguments.timeout("net.tcp", given.timeout)
   local number = session:must(name, "connect",
      { host = given.host:match("^%[(.*)%]$") or given.host, port = port, timeout = timeout })
   local s = setmetatable({ name = name, timeout = timeout, bytes = "", at = 1 }, Socket)
   local resets = session.resets
   callers[s] = function(call, request)
      request.socket = resets == session.resets and number
      if call == "close" then number = nil end
      if call == "start_tls" then name_files(request, session.secrets) end
      if request.socket then return (session:must(name, call, request)) end
      if call ~= "close" then
         options.fail("%s: the socket is closed; keep it in net.state, which is cleared after "
            .. "an error", name)
      end
   end
   if given.tls then s:start_tls(given.tls) end
   return s
end
