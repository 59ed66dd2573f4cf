--- The client protocol of NATS, and requests to the API of JetStream.
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local PORT = 4222

---@class tidemill.NatsMessage
---@field subject string
---@field reply string
---@field headers string as they came
---@field status string? such as "404 No Messages", if it is a notice of the server
---@field payload string

---@class tidemill.NatsClient
---@field net table
---@field socket table
---@field inbox string the prefix of the subjects at which answers come
---@field max_payload integer
local Client = {}
Client.__index = Client

---@param url string
---@return string host
---@return integer port
---@return boolean is_tls
local function split_url(url)
   local scheme, address = url:match("^(%a+)://([^/@,]+)/?$")
   if scheme ~= "nats" and scheme ~= "tls" then
      error('the url must be "nats://HOST:PORT" or "tls://HOST:PORT", without a login', 0)
   end
   local host = address:gsub(":%d+$", "")
   return host:match("^%[(.*)%]$") or host, tonumber(address:match(":(%d+)$")) or PORT,
      scheme == "tls"
end

--- Check the options of the connection, when the script loads.
---@param o table
function M.check(o)
   if not o.url:find("^%${secret:") then split_url(o.url) end
   if not o.stream:find("^[^%c .*>/\\]+$") then
      error(("%q is not the name of a stream"):format(o.stream), 0)
   end
   if o.password and not o.user then error("password needs user", 0) end
   if o.token and o.user then error("give token or user, not both", 0) end
   if not (o.password or o.token or "${secret:"):find("${secret:", 1, true) then
      error('the data directory would save this password or token; write mill.secret("NAME")', 0)
   end
end

---@param o table
---@param net table
---@return tidemill.NatsClient
function M.connect(o, net)
   local host, port, is_tls = split_url(o.url)
   local socket = net.tcp { host = host, port = port, timeout = o.timeout }
   local info = mill.json.decode(socket:line():match("^INFO (.*)")
      or net.fail("the server does not speak NATS; check the port"))
   if is_tls or o.ca_file or o.certificate_file or info.tls_required then
      if not (info.tls_required or info.tls_available) then net.fail("the server has no TLS") end
      socket:start_tls {
         ca_file = o.ca_file, certificate_file = o.certificate_file, key_file = o.key_file,
      }
   end
   local inbox = ("_INBOX.%s."):format(mill.sha256(info.server_id .. info.client_id):sub(1, 20))
   socket:write(("CONNECT %s\r\nSUB %s* 1\r\n"):format(mill.json.encode {
      name = "tidemill " .. net.job, verbose = false, headers = true, no_responders = true,
      user = o.user, pass = o.password, auth_token = o.token,
   }, inbox))
   return setmetatable({
      net = net, socket = socket, inbox = inbox, max_payload = info.max_payload,
   }, Client)
end

---@param may_be_denied boolean? a forbidden subject is not an error
---@return tidemill.NatsMessage? message
---@return string? denied the subject that we may not publish to, in place of a message
function Client:receive(may_be_denied)
   while true do
      local line = self.socket:line()
      local head, subject, reply, size = 0, line:match("^MSG (%S+) 1 (%S-) ?%f[%S](%d+)$")
      if not subject then
         subject, reply, head, size = line:match("^HMSG (%S+) 1 (%S-) ?%f[%S](%d+) (%d+)$")
      end
      if subject then
         local bytes = self.socket:read(size + 2)
         local headers = bytes:sub(1, head)
         return {
            subject = subject, reply = reply, headers = headers, payload = bytes:sub(head + 1, -3),
            status = reply == "" and headers:match("^NATS/1.0 (%d[^\r]*)") or nil,
         }
      elseif line == "PING" then
         self.socket:write("PONG\r\n")
      elseif not line:find("^INFO ") then
         local denied = line:match("^%-ERR 'Permissions Violation for Publish to \"(.*)\"")
         if denied and may_be_denied then return nil, (denied:gsub('\\(["\\])', "%1")) end
         local said = "the server answers " .. line:sub(1, 200)
         if line:find("Violation") then self.net.fail(said .. "; check the login and rights") end
         error(said, 0)
      end
   end
end

--- Send a request, and do not wait for its answer.
---@param what string the subject after $JS.API.
---@param body table?
---@param reply string the answer's subject after the inbox
function Client:request(what, body, reply)
   local text = body and mill.json.encode(body) or ""
   self.socket:write(("PUB $JS.API.%s %s %d\r\n%s\r\n")
      :format(what, self.inbox .. reply, #text, text))
end

---@param what string the subject after $JS.API.
---@param body table?
---@param expected integer? the code of an error for which it returns nil
---@return table answer
function Client:ask(what, body, expected)
   self:request(what, body, "api")
   local message
   repeat message = self:receive() until message.subject == self.inbox .. "api"
   if message.status then error("JetStream does not answer; the server needs --jetstream", 0) end
   local answer = mill.json.decode(message.payload)
   if not answer.error then return answer end
   if answer.error.err_code == expected then return nil end
   error(("%s: %s"):format(what, answer.error.description), 0)
end

return M
