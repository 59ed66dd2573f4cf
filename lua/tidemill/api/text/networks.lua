--- mill.network: whether an IP address is in one of some networks
--- (engine/pipeline/format/text/networks.c).
local abi = require "tidemill.abi"
local calls = require "tidemill.api.text.calls"
local options = require "tidemill.api.options"
local ffi, C = abi.ffi, abi.C

local type, concat, refuse = type, table.concat, calls.refuse

local M = {}

local SHOWN_BYTES = 60

local Network = {}
Network.__index = Network
M.metatable = Network

function Network:__tostring() return ("mill.network of %d"):format(self.count) end

--- True or false; nil if the text is not an address.
function Network:contains(address)
   if getmetatable(self) ~= Network then
      options.fail("mill.network: call contains with a colon: network:contains(address)")
   end
   if type(address) ~= "string" then refuse("network:contains", "the address", address) end
   local found = C.mill_networks_contain(self.ranges, address, #address)
   if found < 0 then return nil end
   return found == 1
end

local function make(list)
   local ranges, count = ffi.gc(C.mill_networks_create(), C.mill_networks_destroy), 0
   local hash = 0 -- tells it from other networks in a lineage (compile/computed.lua)
   for _, text in pairs(list) do
      if type(text) ~= "string" then refuse("mill.network", "a network", text) end
      if not C.mill_networks_add(ranges, text, #text, calls.buffer) then
         options.fail("mill.network: %q %s", text:sub(1, SHOWN_BYTES), calls.result("mill.network"))
      end
      count, hash = count + 1, (hash + C.mill_hash(text, #text) % 2 ^ 52) % 2 ^ 52
   end
   C.mill_networks_finish(ranges)
   return setmetatable({ ranges = ranges, count = count, hash = hash }, Network)
end

local of_text = calls.cached(function(text) return make { text } end)
local of_list = calls.cached(function(_, list) return make(list) end, true)

--- mill.network
---@param networks string|string[]
function M.new(networks, ...)
   if ... ~= nil then
      options.fail('mill.network: several networks must be in a list: { "10.0.0.0/8", "fc00::/7" }')
   end
   if type(networks) == "string" then return (of_text(networks)) end
   if type(networks) ~= "table" then
      options.fail("mill.network: needs a network or a list of them, not %s", type(networks))
   end
   local is_list, key = pcall(concat, networks, "\0")
   if not is_list or key == "" then return (make(networks)) end
   return (of_list(key, networks))
end

return M
