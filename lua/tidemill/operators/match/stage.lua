--- match: finds records of a key that follow each other. C keeps the open matches, and tells the
--- loop which steps to try on a record (engine/operators/match/matcher.h). The loop calls the
--- functions of these steps, and makes tables of the rows.
local abi = require "tidemill.abi"
local conditions = require "tidemill.api.conditions"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local marshal = require "tidemill.values.marshal"
local new_table = require "table.new"
local options = require "tidemill.api.options"
local packed = require "tidemill.values.packed"
local pattern_steps = require "tidemill.operators.match.steps"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local summary = require "tidemill.analysis.summary"
local time_order = require "tidemill.operators.state.time_order"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local copy, null, type, error = records.copy, values.null, type, error
local unpack_cell, table_at, PACKED = marshal.unpack_cell, views.table_at, abi.PACKED

local M = {}

local OPTIONS = rooms.options("Stream", "match")

local UNBOUNDED = 2 ^ 32 - 1

--- Makes what a function gets as `m.name` of a step with `times`. A table would cost as much as the
--- list is long, in each call.
local function make_list(call, value_of, step)
   local function at(_, index)
      if type(index) ~= "number" then
         error(("this step has times, so it is a list, and has no field %s; its last record is "
            .. "list[#list]"):format(options.show(index)), 2)
      end
      if index < 1 or index % 1 ~= 0 or index > C.mill_match_count(call.match, step) then
         return nil
      end
      local value = value_of(C.mill_match_record(call.match, step, index - 1))
      if value == nil then return null end
      return value
   end
   local function go_on(list, index)
      local value = at(list, index + 1)
      if value ~= nil then return index + 1, value end
   end
   return ffi.metatype(ffi.typeof("struct { char tidemill_list_; }"), {
      __index = at,
      __len = function() return (C.mill_match_count(call.match, step)) end,
      __ipairs = function(list) return go_on, list, 0 end,
      __newindex = function() error("the records of a match cannot be changed", 2) end,
   })()
end

--- Makes `m`, which stands for whichever match C is asking about.
local function make_m(linker, node)
   local call, value_of = linker.input.call, linker.runtime.value_of
   local numbers, lists = {}, {}
   for i, step in ipairs(node.steps) do
      numbers[step.name] = i - 1
      lists[step.name] = step.times and make_list(call, value_of, i - 1) or false
   end
   local m = setmetatable({}, {
      __index = function(_, name)
         local step = numbers[name] or error(pattern_steps.no_step(name, node.step_names), 2)
         if C.mill_match_count(call.match, step) == 0 then return nil end
         local value = lists[name] or value_of(C.mill_match_record(call.match, step, 0))
         return value
      end,
      __newindex = function() error("m has the records of a match, and cannot be changed", 2) end,
   })
   return { m = m }
end

--- Whether the rows go only to a function that does not look at their key.
local function ignores_key(plan, node)
   local readers = 0
   for _, segment in ipairs(plan.segments) do
      local first, second = segment.operators[1], segment.operators[2]
      if first and first.node.stands_for == node then
         local is_map = second and (second.node.kind == "map" or second.node.kind == "map_to_pair")
         local names = is_map and summary.to_optimize(second.node):argument(1).fields
         if not names or names.key then return false end
         readers = readers + 1
      end
   end
   return readers > 0
end

--- Makes the function that gives the rows of a call, as operators/emitted.lua takes them.
local function make_rows(linker, node)
   local call, value_of, steps = linker.input.call, linker.runtime.value_of, node.steps
   local key_of, has_key = linker.runtime.key_of, not ignores_key(linker.plan, node)
   local size = math.min(#steps + 3, 8)

   local function record_of(step, index)
      local c = C.mill_match_record(call.match, step - 1, index - 1)
      local value
      if c.kind == PACKED then value = unpack_cell(c, table_at) else value = copy(value_of(c)) end
      if value == nil then return null end
      return value
   end

   local function row_of(g, number)
      local row, reached = new_table(0, size), nil
      if has_key then row.key = key_of(g) end
      local is_timed_out = C.mill_match_row(call.match, number - 1)
      for i = 1, #steps do
         local step, count = steps[i], C.mill_match_count(call.match, i - 1)
         if count > 0 and step.times then
            local list = {}
            for index = 1, count do list[index] = record_of(i, index) end
            row[step.name], reached = list, step.name
         elseif count > 0 then
            row[step.name], reached = record_of(i, 1), step.name
         end
      end
      if node.pattern.partial then row.timed_out, row.reached = is_timed_out, reached end
      return row
   end

   local function rows(g, count)
      local list = { { row_of(g, 1) } }
      for number = 2, count do list[number] = { row_of(g, number) } end
      return list
   end
   return { rows = rows }
end

--- A record that cannot be copied must fail when it comes, and not in a later row.
local function check_readable(r)
   if views.is_view(r) and not views.is_readable(r) then views.to_table(r) end
end

local function ask(w, node, i)
   local step = node.steps[i]
   local f = w:constant(("step%d_%d"):format(node.id, i), step.f)
   local bit = 2 ^ (i - 1)
   unseen_fields.write(w, node, step.f, "r", "step" .. i,
      ("so no record fits the step %q (a text there names a field that is true, not a value)")
         :format(step.name))
   local function fits(arguments)
      return conditions.write(w, node, step.f, ("%s(%s)"):format(f, arguments),
         { record = "r", role = "step " .. step.name })
   end
   if pattern_steps.ignores_match(step) and summary.may_optimize(node) then
      w:add("if band(wanted, %d) ~= 0 then", bit)
      w:add("if %s then fits, is_taken = fits + %d, true end end", fits("r"), bit)
   else
      w:add("if band(wanted, %d) ~= 0 then while C.mill_match_next(call.match, %d) do", bit, i - 1)
      w:add("if %s then C.mill_match_fit(call.match) is_taken = true end",
         fits("r, " .. w:made("m" .. node.id .. "_match", node, make_m, "m")))
      w:add("end end")
   end
end

--- Whether each step looks at a record once, and only reads its fields.
local function only_reads(node)
   for _, step in ipairs(node.steps) do
      local use = summary.to_optimize(node, step.f):argument(1).use
      if not pattern_steps.ignores_match(step) or use == "any" then return false end
   end
   return true
end

local function make_reader(linker) return { read = packed.reader(linker.runtime.value_of) } end

local HEAD = {
   calls = true,
   may_repeat = true, -- C gives each group once, so there is one loop for all readers
   next_group = time_order.next_group,
   write = function(w, node)
      w:constant("band", bit.band)
      w:constant("check_readable", check_readable)
      w:enter(node)
      w:add("local count if g.count == 0 then count = C.mill_match_row_count(call.match) else")
      w:add("local c = cells[g.first] local r = c.num if c.kind ~= 1 then r = %s(c) end",
         only_reads(node) and w:made("read", node, make_reader, "read") or "value_of")
      w:unmark("r")
      w:add("local wanted, fits, is_taken = call.wanted, 0, false")
      for i in ipairs(node.steps) do ask(w, node, i) end
      w:add("if is_taken then check_readable(r) end")
      w:add("count = C.mill_match_apply(call.match, fits) end")
      groups.drop_if(w, "count == 0")
      w:add("local v, tm = %s(g, count), call.time_ms", w:made("rows", node, make_rows, "rows"))
      w.time = "tm"
   end,
}

--- @return string? why the pattern gives rows only when a match times out; nil if it does not
local function needs_end(checked, last)
   if checked.partial then return "partial gives the matches that time out" end
   if last.never and not last.next then
      return ("the last step, %q, has never = true, so a match is complete when its time is over")
         :format(last.name)
   end
   if checked.one_at_a_time and (last.optional or last.least < last.most and not last.next) then
      return ("with one_at_a_time, the last step, %q, takes all it can until the time is over")
         :format(last.name)
   end
end

--- @return number? ms; nil: for ever
local function check_within(checked, last)
   if not checked.within then
      options.fail('match: needs the option within, as in { within = "30m" }: how long a match may '
         .. 'stay open. With "forever", each key keeps its open matches without end')
   end
   local within = options.finite(checked.within)
   local need = not within and needs_end(checked, last)
   if need then
      options.fail('match: %s; within must be a duration, not "forever"', need)
   end
   return within
end

M.methods = {}

function M.methods.match(stream, given_steps, given)
   inputs.check_pairs("match", stream.node)
   time_order.refuse_updates("match", stream.node)
   local steps, names = pattern_steps.check(given_steps)
   local checked = options.check("match", OPTIONS, given)
   if checked.overlap and checked.one_at_a_time then
      options.fail("match: with one_at_a_time no two matches overlap; leave out one of the options")
   end
   checked.within = check_within(checked, steps[#steps])
   local others = {}
   for i = 2, #steps do others[i - 1] = steps[i].f end
   return time_order.add_order("match", {
      steps = steps, step_names = names, pattern = checked, fn = steps[1].f, needs_output = true,
      other_fns = others, emits = true, has_timers = checked.within ~= nil,
      stage_steps = true,
   }, stream.node, "time")
end

--- What the stored matches depend on.
local function detail_of(node)
   local texts, pattern = {}, node.pattern
   for i, step in ipairs(node.steps) do texts[i] = pattern_steps.text(step) end
   return ("%s with %s%s"):format(table.concat(texts, ", "), pattern.one_at_a_time
      and "one_at_a_time" or "overlap = " .. tostring(pattern.overlap),
      pattern.within and "" or ' and within = "forever"')
end

--- Whether the end of a match's time may give a row. If not, the clock need not bring it about, and
--- a feed that stalls loses nothing. Without overlap, a complete match may wait for an earlier one,
--- unless the earlier ones are always complete first.
local function gives_at_end(node)
   local may_overtake = false
   for _, step in ipairs(node.steps) do
      may_overtake = may_overtake or step.optional or step.next or step.never
         or not pattern_steps.ignores_match(step)
   end
   local pattern = node.pattern
   return needs_end(pattern, node.steps[#node.steps]) ~= nil
      or may_overtake and not pattern.overlap and not pattern.one_at_a_time
end

--- Add a step to the settings: struct pattern.
local function describe_step(settings, steps, i)
   local step = steps[i]
   local sign = step.times and "*" or step.never and "!" or " "
   settings.legend = settings.legend .. step.name .. sign
   settings["least" .. i], settings["most" .. i] = step.least, math.min(step.most, UNBOUNDED)
   local sets = {
      optional = step.optional or false, next = step.next or false, never = step.never or false,
      unread = pattern_steps.is_unread(steps, i),
   }
   for name, has in pairs(sets) do
      settings[name] = (settings[name] or 0) + (has and 2 ^ (i - 1) or 0)
   end
end

function M.describe(node)
   local pattern = node.pattern
   local settings = {
      is_by_time = true, has_timers = node.has_timers, ends_with_timers = node.has_timers,
      only_frees = not gives_at_end(node), legend = "", takes_values = true,
      steps = #node.steps, within_ms = pattern.within or 0, max_open = pattern.max_open,
      partial = pattern.partial, overlap = pattern.overlap, one_at_a_time = pattern.one_at_a_time,
      memory_ms = pattern.within and 2 * pattern.within,
   }
   for i in ipairs(node.steps) do describe_step(settings, node.steps, i) end
   return { has_state = true, detail = detail_of(node), settings = settings,
      bound = { ms = settings.memory_ms, option = "within", advice = "give within a duration" } }
end

--- The conditions of the steps only rule new records.
function M.lineage(t, node, row)
   local fields, origin = { key = row.key }, t.result("match", row.key, row.origin,
      t.terms.constant(detail_of(node)))
   t:keeps_key(row)
   t:keeps_value(row.value)
   t:rule("within", node.pattern.within)
   for _, step in ipairs(node.steps) do
      t:rule(t.call(step.f, row.value, t.terms.symbol("m"))[1])
      fields[step.name] = step.times and t.result("list", row.value) or row.value
   end
   return t.with(row, { key = t.terms.NIL, value = t.terms.table(fields, origin), origin = origin })
end

M.has_calls = true
M.gives_changes = true

M.parsed = "reads"
M.gather, M.takes_bytes = time_order.gather, time_order.takes_bytes

function M.head() return HEAD end

return M
