--- The Link header (RFC 8288), and the URLs of pages.
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local PORTS = { http = ":80", https = ":443" }

---@param url string
---@return string server with its scheme and login
---@return string path with the query
function M.split(url)
   local server, path = url:match("^(%a+://[^/?#]*)/?([^#]*)")
   return assert(server, "the url must begin with http:// or https://"), "/" .. path
end

---@param url string
---@return string?
local function origin_of(url)
   local scheme, host = url:lower():match("^(https?)://([^/?#]*)")
   return scheme and scheme .. "://" .. host:gsub("^.*@", ""):gsub(PORTS[scheme] .. "$", "")
end

--- Where a link leads. Only a path is returned, so no link can send the login elsewhere.
---@param base string the URL of the page that has the link
---@param link string
---@return string? path nil if the link has another scheme, host or port
function M.follow(base, link)
   local _, path = M.split(base)
   link = link:match("^[^#]*"):gsub("[^!-~]", mill.url.encode)
   if link:find("^//") then link = base:match("^%a+:") .. link end
   if link:find("^%a[%w+.-]*:") then
      return origin_of(link) == origin_of(base) and select(2, M.split(link)) or nil
   end
   if link == "" then return path end
   if link:find("^/") then return link end
   return path:match(link:find("^%?") and "^[^?]*" or "^[^?]*/") .. link
end

---@param header string
---@return string? link the one with rel="next"
function M.next(header)
   local plain = header:gsub("\\.", ""):gsub('"[^"]*"', function(quoted)
      return (quoted:gsub('[<>;,"]', " "))
   end)
   for link, parameters in plain:gmatch("<([^<>]*)>([^<]*)") do
      for relation in (parameters:lower():match(";%s*rel%s*=([^;,]*)") or ""):gmatch("%S+") do
         if relation == "next" then return link end
      end
   end
   return nil
end

---@param path string
---@param name string
---@param value string replaces the value that the path has
---@return string
function M.with_parameter(path, name, value)
   local file, query = path:match("^([^?]*)%??(.*)$")
   local kept = {}
   for pair in query:gmatch("[^&]+") do
      if mill.url.decode(pair:match("^[^=]*")) ~= name then kept[#kept + 1] = pair end
   end
   kept[#kept + 1] = mill.url.encode(name) .. "=" .. mill.url.encode(value)
   return file .. "?" .. table.concat(kept, "&")
end

return M
