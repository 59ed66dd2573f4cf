--- mill.network: whether an IP address is in one of some networks; and mill.network_of
--- (engine/pipeline/format/text/networks.c).
local abi = require "tidemill.abi"
local calls = require "tidemill.api.text.calls"
local options = require "tidemill.api.options"
local tables = require "tidemill.api.tables"
local ffi, C = abi.ffi, abi.C

local type, concat, refuse = type, table.concat, calls.refuse

local M = {}

local SHOWN_BYTES = 60

local Network = {}
Network.__index = Network
M.metatable = Network

function Network:__tostring() return ("mill.network of %s"):format(self.count or "a table") end

--- True or false; nil if the text is not an address.
function Network:contains(address)
   if getmetatable(self) ~= Network then
      options.fail("mill.network: call contains with a colon: network:contains(address)")
   end
   if type(address) ~= "string" then refuse("network:contains", "the address", address) end
   local found = self.ranges and C.mill_networks_contain(self.ranges, address, #address)
      or tables.find_address(self.table, address)
   if found < 0 then return nil end
   return found > 0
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

--- The set follows the table's rows. `name` tells it from other sets in a lineage.
local of_table = calls.cached(function(t)
   return setmetatable({ table = t, name = tables.use_as_networks(t) }, Network)
end)

--- mill.network
---@param networks string|string[]|ffi.cdata*
function M.new(networks, ...)
   if ... ~= nil then
      options.fail('mill.network: several networks must be in a list: { "10.0.0.0/8", "fc00::/7" }')
   end
   if type(networks) == "string" then return (of_text(networks)) end
   if tables.number_of(networks) > 0 then return (of_table(networks)) end
   if type(networks) ~= "table" then
      options.fail("mill.network: needs a network, a list of them or a mill.table, not %s",
         type(networks))
   end
   local is_list, key = pcall(concat, networks, "\0")
   if not is_list or key == "" then return (make(networks)) end
   return (of_list(key, networks))
end

---@param bits any
---@param most integer
---@param family string
local function check_bits(bits, most, family)
   if type(bits) ~= "number" or not (bits >= 0 and bits <= most) or bits % 1 ~= 0 then
      options.fail("mill.network_of: the prefix for %s must be a whole number from 0 to %d, not %s",
         family, most, options.show(bits))
   end
end

--- mill.network_of
---@param address string
---@param v4_bits integer?
---@param v6_bits integer?
---@return string? nil if the text is not an address
function M.network_of(address, v4_bits, v6_bits)
   if type(address) ~= "string" then refuse("mill.network_of", "the address", address) end
   v4_bits, v6_bits = v4_bits or 24, v6_bits or 64
   check_bits(v4_bits, 32, "IPv4")
   check_bits(v6_bits, 128, "IPv6")
   if not C.mill_network_of(address, #address, v4_bits, v6_bits, calls.buffer) then return nil end
   local network = calls.result("mill.network_of")
   return network
end

return M
