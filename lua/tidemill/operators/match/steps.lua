--- The steps of match: checks them, and finds out which steps' records a function looks at.
local field_names = require "tidemill.api.field_names"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local similar = require "tidemill.api.similar"
local summary = require "tidemill.analysis.summary"

local M = {}

local STEPS_MAX = 30 -- MATCH_STEPS_MAX
local TIMES_MAX = 1e6
local FORM = '{ "cart", function(e, m) return e.kind == "cart" end }'
local OF_ROWS = { key = true, timed_out = true, reached = true }

local OPTIONS = rooms.group("step")

local function is_count(n, least)
   return type(n) == "number" and n >= least and n <= TIMES_MAX and n % 1 == 0
end

--- @return number least, number most
local function check_times(what, times)
   if is_count(times, 1) then return times, times end
   local is_range = type(times) == "table" and #times == 2 and is_count(times[1], 0)
      and (times[2] == math.huge or is_count(times[2], math.max(1, times[1])))
   if not is_range then
      options.fail("%s: times must be a whole number from 1 to %d, or a minimum and a maximum, "
         .. "such as {2, 5} or {1, math.huge}", what, TIMES_MAX)
   end
   return times[1], times[2]
end

local function check_name(number, name, steps)
   if not options.is_name(name) then
      options.fail("match: step %d needs a name first, as in %s, not %s; a name must be %s",
         number, FORM, options.show(name), options.NAME_RULE)
   elseif OF_ROWS[name] then
      options.fail("match: a step cannot be named %q, because rows have such a field", name)
   end
   for _, other in ipairs(steps) do
      if other.name == name then
         options.fail("match: two steps are named %q; to repeat a step, give it times = 2", name)
      end
   end
end

local function check_step(number, given, steps)
   if type(given) ~= "table" then
      options.fail("match: step %d is %s; the steps must be a list of tables such as %s",
         number, options.show(given), FORM)
   end
   check_name(number, given[1], steps)
   local what, named = ("match: step %q"):format(given[1]), {}
   for name, value in pairs(given) do
      if name ~= 1 and name ~= 2 then named[name] = value end
   end
   local step = options.check(what, OPTIONS, named)
   step.name, step.f = given[1], field_names.check_condition(what, given[2])
   step.reads, step.least, step.most = summary.of(step.f):argument(2).fields, 1, 1
   if step.times ~= nil then
      step.least, step.most = check_times(what, step.times)
      if step.least == 0 then step.least, step.optional = 1, true end
   end
   return step
end

local function has_required(steps, from)
   for i = from, #steps do
      if not steps[i].optional then return true end
   end
   return false
end

--- @return string? why a step that is `never` cannot stand where it does
local function fault_of_never(steps, i)
   local before = steps[i - 1]
   if not before then
      return "a match begins with a record, so the first step cannot have never = true; to find "
         .. "keys that send nothing, use alert with silent_after"
   elseif steps[i].times or steps[i].optional then
      return "a step with never = true takes no record, so it cannot have times or optional"
   elseif before.never then
      return "the step before it has never = true too; combine both into one step with `or`"
   elseif before.optional then
      return ("a step with never = true cannot follow the optional step %q, since it would have no "
         .. "clear beginning; write one match with that step and one without"):format(before.name)
   elseif i < #steps and not has_required(steps, i + 1) then
      return "all steps after it are optional, so a match would be complete before it could "
         .. "count; make it the last step, or make a later one required"
   end
end

local function check_reads(step, names)
   local unknown = {}
   for name in pairs(step.reads or {}) do unknown[name] = true end
   for _, name in ipairs(names) do unknown[name] = nil end
   local name = next(unknown)
   if name then options.fail("match: step %q: %s", step.name, M.no_step(name, names)) end
end

--- The message for a name in `m` that no step has.
function M.no_step(name, names)
   local found = type(name) == "string" and similar.find(name, names)
   return ("m has no step %s; %s"):format(options.show(name), found
      and ("did you mean %q?"):format(found) or "the steps are " .. table.concat(names, ", "))
end

local function check_list(given)
   if type(given) ~= "table" or #given == 0 then
      options.fail("match: needs a list of steps, each such as %s", FORM)
   elseif #given > STEPS_MAX then
      options.fail("match: has %d steps, and the limit is %d; times repeats a step", #given,
         STEPS_MAX)
   end
   for name in pairs(given) do
      if type(name) ~= "number" or name > #given then
         options.fail("match: %s is in the list of steps; options are the second argument, as in "
            .. 'match({ ... }, { within = "30m" })', options.show(name))
      end
   end
end

--- Check the steps that a script gave.
---@return table steps list of {name=, f=, least=, most=, reads=}, each with its options
---@return string[] names
function M.check(given)
   check_list(given)
   local steps, names = {}, {}
   for i = 1, #given do
      steps[i] = check_step(i, given[i], steps)
      names[i] = steps[i].name
   end
   for i, step in ipairs(steps) do
      local fault = step.never and fault_of_never(steps, i)
      if fault then options.fail("match: step %q: %s", step.name, fault) end
      check_reads(step, names)
   end
   if steps[1].next and not steps[1].times then
      options.fail("match: step %q: no record comes before the first step, so the option next has "
         .. "no effect; put it on the step that must follow at once", steps[1].name)
   elseif not has_required(steps, 1) then
      options.fail("match: all steps are optional; a match needs one that is not")
   end
   return steps, names
end

--- Whether a step's function gives the same for all matches, so that it is asked once for a record.
function M.ignores_match(step)
   return step.reads ~= nil and next(step.reads) == nil
end

--- Whether no function of a later step looks at the records of a step.
function M.is_unread(steps, at)
   for i = at + 1, #steps do
      if not steps[i].reads or steps[i].reads[steps[at].name] then return false end
   end
   return true
end

--- A step without its function, for people: "cart (times = {1, math.huge}, next)".
function M.text(step)
   local texts = {}
   if step.times then
      texts[1] = step.least == step.most and ("times = %d"):format(step.least)
         or ("times = {%d, %s}"):format(step.least,
            step.most == math.huge and "math.huge" or step.most)
   end
   for _, option in ipairs { "optional", "next", "never" } do
      if step[option] then texts[#texts + 1] = option end
   end
   return texts[1] and ("%s (%s)"):format(step.name, table.concat(texts, ", ")) or step.name
end

return M
