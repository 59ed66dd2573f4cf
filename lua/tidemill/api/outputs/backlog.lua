--- The options backlog and when_full. The engine reads them, not an output's own C half.
local options = require "tidemill.api.options"

local M = {}

local OPTIONS = {
   backlog = { type = "size", default = "1GiB" }, -- LIMIT_BACKLOG_BYTES
   when_full = { type = "choice", "pause", "drop_oldest", default = "pause" },
}

--- The outputs that can be down, and which of their arguments has the options.
local OPTIONS_AT = {
   for_each_batch = 2, to_http = 1, to_kafka = 1, to_postgres = 1, to_redis = 1, to_sqlite = 1,
}

--- Call an output's method without these options, and add them to the settings that it returns.
--- An output that was given neither has no settings for them.
---@param name string the method's
---@param describe function see api/outputs.lua
function M.describe(name, describe, ...)
   local arguments, at = { ... }, OPTIONS_AT[name]
   local given = arguments[at]
   if type(given) ~= "table" or (given.backlog == nil and given.when_full == nil) then
      return describe(...)
   end
   local own, others = {}, {}
   for key, value in pairs(given) do
      (OPTIONS[key] and own or others)[key] = value
   end
   local checked = options.check(name, OPTIONS, own)
   arguments[at] = others
   local node = describe(unpack(arguments, 1, select("#", ...)))
   node.settings.backlog_bytes = checked.backlog
   node.settings.drops_oldest = checked.when_full == "drop_oldest"
   return node
end

return M
