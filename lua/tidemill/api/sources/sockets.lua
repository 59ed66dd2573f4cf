--- Peers on the network: socket_text_stream connects to a server, listen waits for clients.
local formats = require "tidemill.api.formats"
local options = require "tidemill.api.options"

local M = {}

local function check_port(what, port, min)
   local number = tonumber(port)
   if not number or number ~= math.floor(number) or number < min or number > 65535 then
      options.fail("%s: the port is a whole number from %d to 65535, not %s", what, min,
         options.show(port))
   end
   return number
end

local SOCKET_OPTIONS = {
   format = { type = "choice", default = "text", "text" },
   max_bytes_per_batch = formats.BYTES_MAX, max_records_per_batch = formats.RECORDS_MAX,
}

--- Lines that a TCP server sends.
function M.socket_text_stream(_, host, port, given)
   if type(host) ~= "string" or host == "" or host:find("[%z%s/]") then
      options.fail("socket_text_stream: the host is a name or an address, not %s",
         options.show(host))
   end
   port = check_port("socket_text_stream", port, 1)
   local shown = host:find(":", 1, true) and "[" .. host .. "]" or host
   return {
      source = "socket", target = ("%s:%d"):format(shown, port), is_received = true,
      options = options.check("socket_text_stream", SOCKET_OPTIONS, given),
      settings = { host = host, port = port },
   }
end

local LISTEN_OPTIONS = formats.schema {
   max_bytes_per_batch = formats.BYTES_MAX, max_records_per_batch = formats.RECORDS_MAX,
   clients = { type = "integer", default = 1024, min = 1, max = 65536 },
   token = { type = "secret" },
}

local PATH_BYTES_MAX = 107 -- a unix socket's address has no room for more

--- Host and port, or a path, of what listen() is given.
local function parse_url(url)
   local path = type(url) == "string" and url:match("^unix://(.+)$")
   if path then
      if #path > PATH_BYTES_MAX or path:find("%z") then
         options.fail("listen: the path of a unix socket has at most %d bytes, %s has %d",
            PATH_BYTES_MAX, options.show(path), #path)
      end
      return nil, 0, path
   end
   local host, port
   if type(url) == "string" then
      host, port = url:match("^tcp://%[([%x:.]+)%]:(%d+)$")
      if not host then host, port = url:match("^tcp://(%d+%.%d+%.%d+%.%d+):(%d+)$") end
      if not host then host, port = url:match("^tcp://(localhost):(%d+)$") end
   end
   if not host then
      options.fail('listen: write "tcp://127.0.0.1:9999" or "unix:///path/to.sock", not %s',
         options.show(url))
   end
   return host == "localhost" and "127.0.0.1" or host, check_port("listen", port, 0)
end

local function is_loopback(host)
   return host == "::1" or host:match("^127%.%d+%.%d+%.%d+$") ~= nil
end

--- Lines or records that clients send.
function M.listen(_, url, given)
   local host, port, path = parse_url(url)
   local checked = formats.check("listen", options.check("listen", LISTEN_OPTIONS, given), false)
   local token = checked.token
   if token and (token == "" or #token > 256 or token:find("[%z\r\n]")) then
      options.fail("listen: token is 1 to 256 bytes without a line end")
   elseif host and not is_loopback(host) and not token then
      options.fail('listen: %s can be reached from other machines; set token = "...", which each '
         .. "client must send as its first line, or listen on 127.0.0.1", host)
   end
   return {
      source = "listen", target = url, is_received = true, options = checked,
      settings = {
         host = host, port = port, path = path, clients = checked.clients, token = token,
      },
   }
end

return M
