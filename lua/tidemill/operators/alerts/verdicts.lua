--- The loop that calls an alert's functions for stored or new values. It leaves their results in
--- each group, as engine/operators/alerts/alert_judge.h takes them.
local abi = require "tidemill.abi"
local answers = require "tidemill.operators.alerts.answers"
local clock = require "tidemill.api.clock"
local conditions = require "tidemill.api.conditions"
local field_names = require "tidemill.api.field_names"
local groups = require "tidemill.api.stages.groups"
local unseen_fields = require "tidemill.api.unseen_fields"

local M = {}

local GOOD, BETWEEN, BAD = 1, 2, 3 -- enum alert_verdict
local IS_AWAITED, HOLD, SINCE, SILENT, WAKE = 1, 2, 3, 4, 5 -- the cells after the value
local CELLS = abi.ffi.typeof("struct mill_cell *")

--- The options that may be functions.
local OPTIONS = { "when", "clear", "hold", "since", "silent_after" }

--- Those of some options that are functions.
---@param checked table the options of alert
---@param first integer? of OPTIONS; by default 1
---@return function[]
function M.functions_of(checked, first)
   local list = {}
   for i = first or 1, #OPTIONS do
      local f = checked[OPTIONS[i]]
      if type(f) == "function" then list[#list + 1] = f end
   end
   return list
end

---@param node table
---@return boolean whether its functions give more than the verdict
local function has_answers(node)
   return M.functions_of(node.alert, 3)[1] ~= nil or node.may_wake == true
end

--- Write the call of an option's function, if it is one.
---@param w table
---@param node table
---@param name string of the option
---@param cell integer
---@param ... any for the option's function in answers.lua
local function write_answer(w, node, name, cell, ...)
   local f = node.alert[name]
   if type(f) ~= "function" then return end
   local read = answers[name](conditions.place(node, name), ...)
   w:add("told[%d].num = %s((%s(%s)))", cell, w:constant("read_" .. name .. node.id, read),
      w:constant(name .. node.id, f), w:value_arguments(f))
end

---@param w table
---@param node table
local function write_conditions(w, node)
   local clear, since = node.alert.clear, node.alert.since
   unseen_fields.write(w, node, node.fn, "v", "when", "so `when` is false")
   unseen_fields.write(w, node, clear, "v", "clear", "so `clear` is false")
   local function ask(f, name, role)
      return conditions.write(w, node, f, ("%s(%s)"):format(name, w:value_arguments(f)),
         { record = "v", role = role, is_state = true })
   end
   w:add("if %s then verdict = %d", ask(node.fn, w:function_of(node), "when"), BAD)
   unseen_fields.write(w, node, since, "v", "since", "so hold counts from the first bad record")
   write_answer(w, node, "hold", HOLD)
   write_answer(w, node, "since", SINCE, field_names.only(since) ~= nil)
   if clear then
      w:add("else")
      w:add("verdict = %s and %d or %d", ask(clear, w:constant("clear" .. node.id, clear), "clear"),
         GOOD, BETWEEN)
   end
   w:add("end")
end

--- The verdict in `g.left` stays 0 if a function fails.
---@param w table
---@param node table
local function write(w, node)
   groups.read_value(w)
   w:unmark("v")
   w.key = w.key or "nil"
   if node.input.windowed then w.window = { first = "g.start_ms", last = "g.end_ms" } end
   w.may_fill = node.input.may_be_filled
   w:enter(node)
   w:add("local verdict = %d", GOOD)
   if has_answers(node) then
      w:add("local told = %s(%s, cells + g.first)", w:constant("cast", abi.ffi.cast),
         w:constant("cells_type", CELLS))
   end
   local due = node.may_wake and w:constant("clock_due", clock.due)
   if due then w:add("%s[0] = 1 / 0", due) end
   if node.fn then
      local may_await = type(node.alert.silent_after) == "function"
      w:add(may_await and ("if told[%d].num == 0 then"):format(IS_AWAITED) or "do")
      write_conditions(w, node)
      w:add("end")
   end
   write_answer(w, node, "silent_after", SILENT, node.alert.forget_after, node.results_every)
   if due then w:add("told[%d].num = %s[0]", WAKE, due) end
   w:add("g.left = verdict")
end

---@param f function
---@return boolean
local function takes_key(f)
   local info = debug.getinfo(f, "u")
   return info.isvararg or info.nparams > 1
end

--- The `keep` of the stage's head (api/stages.lua).
---@param node table
---@return table?
function M.head(node)
   local functions, ignores_key = M.functions_of(node.alert), true
   for _, f in ipairs(functions) do ignores_key = ignores_key and not takes_key(f) end
   return functions[1] and { calls = true, ignores_key = ignores_key, write = write }
end

--- Add the stage's settings for the options that may be functions.
---@param node table
---@param settings table
---@return table settings
function M.add_settings(node, settings)
   local checked = node.alert
   local function ms_of(given) return type(given) == "number" and given or nil end
   settings.has_functions = M.functions_of(checked)[1] ~= nil
   settings.has_answers = has_answers(node) or nil
   settings.hold_ms, settings.silent_ms = ms_of(checked.hold), ms_of(checked.silent_after)
   settings.asks_hold = type(checked.hold) == "function" or nil
   settings.asks_silence = type(checked.silent_after) == "function" or nil
   settings.asks_since = checked.since and true
   return settings
end

return M
