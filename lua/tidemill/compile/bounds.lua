--- What bounds the state of each stage, for the engine's watch on growth. A kind of stage declares
--- it as `bound` in its description (api/stages.lua). This module turns that into settings.
local inputs = require "tidemill.api.inputs"
local step_names = require "tidemill.api.step_names"

local M = {}

--- A limit of this length or more stands for "forever".
local ENDLESS_MS = 36500 * 24 * 3600 * 1000

local WAITS = "its keys should expire, so their values grow, or the watermark does not move: see "
   .. "`tidemill why`"

---@class tidemill.Bound
---@field ms number? how long an entry is kept; nil: without a limit
---@field option string? sets that limit
---@field advice string? what to do without a limit; by default, to set the option
---@field follows table? a node: the state has what the stages up to there have, for `ms` longer
---@field of table? the node of the stage that has the option, if that is another one

---@param node table
---@return tidemill.Bound
local function default_of(node)
   local window = node.window
   if not window or window.is_endless then return { follows = node } end
   local ms = window.size + (window.correct_for or 0)
   return ms >= ENDLESS_MS and node.reads_changes and { follows = node }
      or { ms = ms, option = "correct_for", advice = "give correct_for a duration" }
end

--- The bounds of the nearest states that lead to a node.
---@param node table
---@param last table the node that the state follows
---@param find fun(node: table): tidemill.Bound?
---@return tidemill.Bound[]
local function bounds_before(node, last, find)
   local list = {}
   for _, one in ipairs((inputs.up_to(last, function(n) return n ~= node and find(n) end))) do
      local bound = one ~= node and find(one)
      if bound then
         list[#list + 1] = setmetatable({ of = bound.of or one }, { __index = bound })
      end
   end
   return list
end

--- The widest of the bounds that a state follows.
---@param own tidemill.Bound
---@param before tidemill.Bound[]
---@return tidemill.Bound
local function inherit(own, before)
   local widest = before[1]
   if not widest then return { advice = own.advice or "it keeps each key: use fewer keys" } end
   for _, one in ipairs(before) do
      if widest.ms and (not one.ms or one.ms > widest.ms) then widest = one end
   end
   return { ms = widest.ms and widest.ms + (own.ms or 0), option = widest.option,
      advice = widest.advice, of = widest.of }
end

---@param bound tidemill.Bound
---@return string
local function advice_of(bound)
   if bound.ms then return WAITS end
   local advice = bound.advice or ("set the option %s"):format(bound.option)
   return bound.of and ("it follows %s; there, %s"):format(step_names.label(bound.of), advice)
      or advice
end

--- Add the settings bound_ms, bound_option and bound_advice to each stage with state.
---@param stages { node: table }[] of the plan
---@param described table[] the description of each
function M.describe(stages, described)
   local declared, found = {}, {}
   for i, stage in ipairs(stages) do
      if described[i].has_state then
         declared[stage.node] = described[i].bound or default_of(stage.node)
      end
   end
   local function find(node)
      local own = declared[node]
      if not own or found[node] then return found[node] end
      found[node] = own.follows and inherit(own, bounds_before(node, own.follows, find))
         or { ms = own.ms and own.ms < ENDLESS_MS and own.ms or nil, option = own.option,
            advice = own.advice, of = own.of }
      return found[node]
   end
   for i, stage in ipairs(stages) do
      local bound = find(stage.node)
      for _, one in ipairs { described[i], described[i].former } do
         one.bound = nil
         if bound then
            one.settings.bound_ms = bound.ms and math.max(math.ceil(bound.ms), 1)
            one.settings.bound_option, one.settings.bound_advice = bound.option, advice_of(bound)
         end
      end
   end
end

return M
