--- The options --http and --http-host of `tidemill run`, for engine/web/web.h.
local url = require "tidemill.api.url"

local M = {}

--- Read "127.0.0.1:8080", "[::1]:8080" or "8080". @return table? {address=, port=}, string? err
function M.address(text)
   local bare = text:gsub("^http://(.-)/?$", "%1"):gsub("^:?(%d+)$", "localhost:%1")
   local parts = url.split("http://" .. bare)
   local address, port = url.endpoint(parts)
   if not address or parts.path or port > 65535 then
      return nil, ("--http %s: write an IP address and a port, such as 127.0.0.1:8080")
         :format(url.without_password(text))
   end
   return { address = address, port = port }
end

--- @return string? name, string? err
function M.host(text)
   if text:find("^[%w._-]+$") then return text end
   return nil, ("--http-host %s: write only the name, without http:// or a port")
      :format(url.without_password(text))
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
