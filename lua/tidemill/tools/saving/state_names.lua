--- Gives each state of a saved script a name, so that the state survives edits of the script. It
--- also finds the steps that work on one batch: at the prompt, that batch was the whole file.
local stages = require "tidemill.api.stages"
local tokens = require "tidemill.tools.tokens"

local M = {}

local KEY_PATTERNS = {
   "^:key_by%s*%(?%s*[\"']([%w_]+)[\"']", "^:key_by%s*%([^)]-%->%s*%w+%.([%w_]+)%s*%)",
   "^:key_by%s*%(%s*function%s*%b()%s*return%s+%w+%.([%w_]+)%s+end",
   "^:map_to_pair%s*%([^\n,]-return%s+%w+%.([%w_]+)%s*,",
}

--- A node knows only its line. So begin a line with each call of a method after an offset.
---@param text string
---@param offset integer
---@return string spread
---@return table<integer, integer> colons the token of the call on each line
local function spread_calls(text, offset)
   local list, colons, line, at = tokens.of(text), {}, 1, 1
   return tokens.replace(text, function(t, i)
      if t.from <= offset or not tokens.method_at(list, i) then return t.text end
      line, at = line + 1 + select(2, text:sub(at, t.from):gsub("\n", "")), t.from
      colons[line] = i
      return "\n:"
   end), colons
end

---@class tidemill.SavedScript
---@field text string
---@field list table[] its tokens
---@field colon_of fun(node: table): integer? the token of the call that made a node

--- The field by which the rows of a node are keyed, if the step before it says so plainly.
---@param script tidemill.SavedScript
---@param node table
---@return string?
local function key_field(script, node)
   local colon = node.input and script.colon_of(node.input)
   for _, pattern in ipairs(colon and KEY_PATTERNS or {}) do
      local field = script.text:match(pattern, script.list[colon].from)
      if field then return field end
   end
end

--- The variable that gets the result of a call, or else a name such as "sum_by_user".
---@param script tidemill.SavedScript
---@param node table
---@return string
local function name_for(script, node)
   local list, colon = script.list, script.colon_of(node)
   local _, last = tokens.method_at(list, colon)
   local ends_chain = list[colon].depth == 0 and (list[last + 1] or {}).text ~= ":"
   local variable = ends_chain and tokens.assigned(script.text:sub(1, list[colon].from))
   if variable and variable:find("^%a[%w_]*$") then return variable:sub(1, 50) end
   local method = list[colon + 1].text:gsub("^summarize$", "summary")
   local field = key_field(script, node)
   return (field and method:gsub("_by_key$", "") .. "_by_" .. field or method):sub(1, 50)
end

---@param name string
---@param taken table<string, boolean>
---@return string
local function unique(name, taken)
   local found, count = name, 1
   while taken[found] do
      count = count + 1
      found = name .. "_" .. count
   end
   taken[found] = true
   return found
end

--- The stages that were typed: those with state and no name, and the methods that work per batch.
---@param script tidemill.SavedScript
---@param plan table
---@return table[] unnamed nodes
---@return string[] per_batch
local function find_stages(script, plan)
   local unnamed, per_batch = {}, {}
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      local colon = not node.derived_name and not node.asks_server and script.colon_of(node)
      if colon and stages.of(node).describe(node, plan).has_state then
         unnamed[#unnamed + 1] = not node.name and node or nil
      elseif colon and not node.windowed then
         per_batch[#per_batch + 1] = script.list[colon + 1].text
      end
   end
   return unnamed, per_batch
end

--- In one batch no record is late, so the prompt did not show what disorder does.
---@param script tidemill.SavedScript
---@param plan table
---@return string? warning
local function check_delays(script, plan)
   for _, event in ipairs(plan.events) do
      if script.colon_of(event.node) and not script.text:find("max_delay", 1, true) then
         return "save: event_time has no max_delay, so in a job, records that arrive out of order "
            .. 'can be late; add an option such as { max_delay = "1m" }'
      end
   end
end

--- A call in a function or a loop may make several states, which cannot share a name.
---@param text string a script without its end
---@param offset integer the text up to here is of an existing script, and stays as it is
---@param plan_of fun(text: string): table
---@return string text with names
---@return string[] warnings
function M.add(text, offset, plan_of)
   local spread, colons = spread_calls(text, offset)
   local script = { text = text, list = tokens.of(text),
      colon_of = function(node) return colons[tonumber(node.line:match(":(%d+)$"))] end }
   local plan, taken, calls, warnings = plan_of(spread), {}, {}, {}
   for _, node in ipairs(plan.job.nodes) do taken[node.name or ""] = true end
   local function with_names()
      return tokens.replace(text, function(t, i) return t.text .. (calls[i] or "") end)
   end
   local unnamed, per_batch = find_stages(script, plan)
   for _, node in ipairs(unnamed) do
      local method, last = tokens.method_at(script.list, script.colon_of(node))
      if not calls[last] then
         calls[last] = (":named(%q)"):format(unique(name_for(script, node), taken))
         if not pcall(plan_of, with_names()) then
            calls[last] = ""
            warnings[#warnings + 1] = ('save: one call of %s makes several states, which have no '
               .. 'names; give each its own with :named("...")'):format(method)
         end
      end
   end
   if per_batch[1] then
      warnings[#warnings + 1] = ("save: in a job, %s works on each batch separately; at the "
         .. "prompt, all input was one batch. For a result over all batches, see ?%s")
         :format(per_batch[1], per_batch[1])
   end
   warnings[#warnings + 1] = check_delays(script, plan)
   return with_names(), warnings
end

return M
