--- A script's tools for text: docs/reference/text.md.
local codings = require "tidemill.api.text.codings"
local collections = require "tidemill.values.collections"
local digests = require "tidemill.api.text.digests"
local networks = require "tidemill.api.text.networks"
local regex = require "tidemill.api.text.regex"
local utf8 = require "tidemill.api.text.utf8"

local M = { base64 = codings.base64, utf8 = utf8, regex = regex.new, network = networks.new }

M.key_of = digests.key_of

--- A regular expression or a network as text; nil for any other value.
function M.describe(value)
   local meta = getmetatable(value)
   local is_tool = rawequal(meta, regex.metatable) or rawequal(meta, networks.metatable)
   return is_tool and tostring(value) or nil
end

--- Add the tools to the `mill` of one run of a script.
---@param spec table see compile/script.lua
function M.add(mill, spec)
   mill.regex, mill.network, mill.sha256 = regex.new, networks.new, digests.sha256
   mill.network_of = networks.network_of
   for name, functions in pairs(codings) do mill[name] = collections.merged(functions) end
   function mill.hmac(key, ...) return (digests.hmac(spec, key, ...)) end
end

return M
