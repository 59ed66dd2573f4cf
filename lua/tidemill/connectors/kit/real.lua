--- The real network, for a test. The job's own options are the default of a test, so a forgotten
--- fake would write to the production server. Hence only this machine is reached without consent.
local host = require "tidemill.connectors.lua.host"
local url = require "tidemill.api.url"

local M = {}

local REACHES_SERVER = { http = true, token = true, connect = true, query = true }

--- The hosts that a call would reach. PostgreSQL's URLs may have several, also in their query.
---@param name string
---@param request table
---@return string[]
local function hosts_of(name, request)
   if name == "connect" then return { request.host } end
   local address, list = request.url or "", {}
   local names = (address:match("^[^/]*//([^/?#]*)") or ""):gsub("^.*@", "")
   for more in (name == "query" and address or ""):gmatch("%f[%w]host%a*=([^& ]*)") do
      names = names .. "," .. more
   end
   local endpoint = request.oauth and request.oauth[1]:match("^[^/]*//([^/?#]*)")
   if endpoint then names = names .. "," .. endpoint:gsub("^.*@", "") end
   for one in names:gmatch("[^,]+") do list[#list + 1] = one:gsub(":%d*$", "") end
   return list
end

--- Why a test may not make a call.
---@param name string
---@param request table
---@param others string[] the hosts that the test names
---@return string?
function M.refusal(name, request, others)
   for _, one in ipairs(hosts_of(name, request)) do
      local is_allowed = url.is_loopback(url.address(one) or one) or one:find("^/")
         or one:find("^%%2[Ff]")
      for _, other in ipairs(others) do is_allowed = is_allowed or other == one end
      if not is_allowed then
         return ("the test would reach %s; give `server` a fake one or other options, or write "
            .. "hosts = { %q }"):format(one, one)
      end
   end
end

--- Like host.open. A call that is not allowed raises an error.
---@param is_allowed boolean? the job may use the network
---@param others string[]
---@return function call
function M.open(is_allowed, others)
   local call
   return function(name, request)
      if name == "reset" and not call then return true end
      if REACHES_SERVER[name] then
         local refusal = is_allowed and M.refusal(name, request, others)
            or not is_allowed and 'a real server needs allow = {"net"} in mill.job, or --allow net'
         if refusal then error(refusal, 0) end
         request.follows = request.follows and "origin"
      end
      call = call or host.open()
      return call(name, request)
   end
end

return M
