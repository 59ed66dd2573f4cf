--- The options --http and --http-host of `tidemill run`, for engine/web/web.h.
local M = {}

--- Read "127.0.0.1:8080", "[::1]:8080" or "8080". @return table? {address=, port=}, string? err
function M.address(text)
   local host, port = text:gsub("^http://(.-)/?$", "%1"):gsub("^%d+$", ":%0"):match("^(.*):(%d+)$")
   if host == "" or host == "localhost" then host = "127.0.0.1" end
   local address = host and (host:match("^%[([%x:.]+)%]$") or host:match("^%d+%.%d+%.%d+%.%d+$"))
   if not address or tonumber(port) > 65535 then
      return nil, ("--http %s: write an IP address and a port, such as 127.0.0.1:8080"):format(text)
   end
   return { address = address, port = tonumber(port) }
end

--- @return string? name, string? err
function M.host(text)
   if text:find("^[%w._-]+$") then return text end
   return nil, ("--http-host %s: write only the name, without http:// or a port"):format(text)
end

--- What the engine needs to serve. @param options table of the command line
function M.settings(options)
   return {
      address = options.http.address, port = options.http.port,
      hosts = options.http_host[1] and table.concat(options.http_host, ","),
      page = require "tidemill.page",
   }
end

return M
