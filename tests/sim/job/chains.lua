--- Chains of operators, from the examples of their declarations. So a new room takes part as soon
--- as it is declared. The engine's planner says what fits together, and what shape a stream has.
local declared = require "tidemill.tools.declared"
local editions = require "tidemill.api.editions"
local planner = require "tidemill.compile.script"
local rooms = require "tidemill.api.rooms"
local script = require "script"

local depends_on, goes_by_arrival = rooms.depends_on, rooms.goes_by_arrival

local M = {}

local random = math.random

local function pick(list) return list[random(#list)] end

--- What the examples leave out: other options, and functions that show the order of their calls.
local MORE = {
   { "drop_duplicates", 'events:drop_duplicates("id", { within = "1h" })' },
   { "drop_duplicates", 'events:drop_duplicates("id", { within = "5m", order = "time" })' },
   { "latest", "amounts:latest()" },
   { "latest", 'events:key_by("id"):latest()' },
   { "join", "amounts:join(others:latest())" },
   { "join_latest", 'amounts:join_latest(others:latest { ttl = "10m" })' },
   { "join_latest", 'amounts:join_latest(events:key_by("id"):latest():map_keys("user"))' },
   { "full_outer_join", 'amounts:full_outer_join(others, { within = { "10s", "2m" } })' },
   { "left_outer_join", "amounts:left_outer_join(others:latest())" },
   { "full_outer_join", "amounts:latest():full_outer_join(others:latest())" },
   { "join", 'amounts:tumbling("1m"):sum():join(others:tumbling("1m"):max())' },
   { "alert", 'amounts:alert { silent_after = "10m" }:map(function(a) return a.status end)' },
   { "fill", 'amounts:tumbling("1m", { fill = 0, fill_for = "5m" }):sum()' },
   { "with_previous", 'amounts:tumbling("10s", { correct_for = "10m" }):sum():with_previous()' },
   { "with_previous", 'amounts:sliding("1m", "20s"):sum():with_previous("1m")' },
   { "map_with_state", [[
amounts:map_with_state(function(user, amount, state)
   if state.timing_out then return { user, "gone" } end
   state:update(((state:get() or 0) * 7 + (amount or 0)) % 1009)
   return { user, state:get() }
end, { timeout = "10m" })]] },
   { "map_with_state", [[
amounts:map_with_state(function(user, amount, state)
   if state.woke_at then return { user, state:get() } end
   state:update(((state:get() or 0) * 7 + (amount or 0)) % 1009)
   state:wake_at(state.time + 20000)
end, { order = "time" })]] },
}

--- Functions of the forms that are optimized (docs/internals/compiler.md).
local OPTIMIZED = {
   { "map_with_state", [[
amounts:map_with_state(function(user, amount, state)
   local s = state:get() or { n = 0, last = {} }
   if (amount or 0) % 3 == 0 then return { user, s.n, #s.last } end
   s.n = (s.n * 7 + amount) % 1009
   table.insert(s.last, amount)
   if amount % 5 ~= 0 then state:update(s) end
   return { user, s.n }
end)]] },
   { "map_with_state", [[
events:map_to_pair(function(e) return e.user, { id = e.id, twice = 2 * e.temperature } end)
   :map_with_state(function(_, v, state)
      local before = state:get()
      state:update({ id = v.id })
      return { before and before.id or 0, v.twice }
   end)]] },
   { "map_with_state", [[
events:map(function(e) return mill.with(e, { odd = e.id % 2 }) end):key_by("user")
   :map_with_state(function(_, e) return { e.id, e.odd, e.url } end)]] },
   { "map_with_state", [[
events:key_by("user"):map_values(function(e) local t = mill.copy(e) t.url = nil return t end)
   :map_with_state(function(_, e) return mill.copy(e) end)]] },
   { "count", 'events:key_by(function(e) return { e.device, e.url } end):running():count()' },
   { "join", [[
events:key_by("user"):join(others:latest())
   :map(function(_, pair) return { id = pair.left.id, other = pair.right } end)]] },
}

local WINDOWS = {
   'tumbling("1m")', 'tumbling("10s")', 'sliding("1m", "20s")', 'session("20s")', "running()",
   'running { ttl = "1h" }', 'tumbling("1m", { emit = "update" })',
   'tumbling("1m", { correct_for = "10m" })',
}

--- How an example gets its stream from the source, and from any other stream.
local FROM_SOURCE = {
   events = "s",
   amounts = "s:map_to_pair(function(e) return e.user, e.amount or mill.null end)",
   lines = 's:map(function(e) return e.id .. " " .. e.url .. "=" .. e.temperature end)',
}
local FROM_ANY = {
   events = "s:map(function($) return event(mix($)) end)",
   amounts = "s:map_to_pair(function($) local e = event(mix($)) return e.user, e.amount end)",
   lines = 's:map(function($) local e = event(mix($)) return e.url .. " u=" .. e.id end)',
}

local RESULTS = { ["tidemill.Stream"] = true, ["tidemill.Windows"] = true,
   ["tidemill.Trailing"] = true }

local steps, batch_stages = {}, {}

local function add_method(method)
   local room = method.room or {}
   for name in pairs(room.stages or {}) do batch_stages[name] = room.depends_on == "batches" end
   local is_operator = RESULTS[method.result] and method.is ~= "source" and method.is ~= "output"
   if is_operator and not (method.can or {}).needs_server and depends_on(method) ~= "batches" then
      steps[#steps + 1] = { method.name, method.example }
   end
end

for _, method in ipairs(declared.methods()) do add_method(method) end
for _, step in ipairs(MORE) do
   for _ = 1, 3 do steps[#steps + 1] = step end
end
for _, step in ipairs(OPTIMIZED) do steps[#steps + 1] = step end

--- @return table? the plan; nil: the script is refused
local function plan(case, body)
   local text = script.text(setmetatable({ body = body }, { __index = case }),
      { machine = "m", job = "", a = "", b = "" })
   local spec = { path = "job.lua", text = text, modules = {}, args = {}, overrides = {} }
   local ok, made = coroutine.resume(coroutine.create(planner.plan), spec)
   local meta = debug.getmetatable("") -- a script leaves its mark on it
   meta.__index, meta.__metatable = string, nil
   return ok and pcall(editions.check, made.job.edition) and made or nil
end

local function leads_to(node, test)
   if test(node) then return true end
   for _, input in ipairs(node.inputs or { node.input }) do
      if leads_to(input, test) then return true end
   end
   return false
end

local function is_of_source(name)
   return function(node) return node.source and node.name == name end
end

--- Whether the rows before a node come as the records of one source do.
local function has_input_order(node)
   return not leads_to(node.input or node, function(before)
      return before.inputs or before.stage and (before.changes or not goes_by_arrival(before))
   end)
end

--- Rows that the laws do not promise, though no method of theirs depends on batches.
local EXEMPT = {
   function(node) -- the first edition joins the windows that close in one batch
      return batch_stages[node.stage or ""]
   end,
   function(node) -- a row has one version in each batch, and an alert judges versions
      return node.alert and (node.input.changes or node.input.stage == "shown")
   end,
   function(node) -- without event time, its rows tell when it has seen a record
      return node.alert and node.alert.when and not node.is_by_time
   end,
   function(node) -- events meet the rows of their batch, unless those are complete before
      local rows = node.awaited_side and node.inputs[node.awaited_side]
      return rows and (leads_to(rows, is_of_source "a")
         or leads_to(node.inputs[node.events_side], is_of_source "b"))
   end,
   function(node) -- the first edition takes each version of a row for an event
      local inputs = node.inputs or { node.input }
      local gets_changes = inputs[1].changes or inputs[#inputs].changes
      return gets_changes and not (node.reads_changes or node.changes)
   end,
   function(node) -- the first edition keeps the row of a key that has changed last
      return node.kind == "latest" and node.input.changes and node.input.changes.shares_keys
   end,
   function(node) -- a row may change when its window is no longer corrected
      return node.reads_changes and node.window and node.window.correct_for
   end,
   function(node) -- what has no order of its own
      return goes_by_arrival(node) and not has_input_order(node)
   end,
}

--- After a long downtime, the input has a record of each key only for the first stage on "a".
local function minds_downtime(node, is_first)
   local expires = node.ttl or node.timeout or node.alert
   return node.within ~= nil or expires and not (is_first and leads_to(node, is_of_source "a"))
end

--- @return table? needs what a history must keep to; nil: there is no such history
local function judge(made, is_first)
   local needs = {}
   for _, stage in ipairs(made.stages) do
      local node = stage.node
      for _, is_exempt in ipairs(EXEMPT) do
         if is_exempt(node) then return nil end
      end
      needs.one_lane = needs.one_lane or goes_by_arrival(node)
      needs.fixed_table = needs.fixed_table or node.awaited_side ~= nil
      needs.short_downtime = needs.short_downtime or minds_downtime(node, is_first)
   end
   needs.reads_b = #made.sources > 1
   return needs
end

--- @return string the statements that give a step its stream, in a block that stays open
--- @return string the variable of that stream
local function begin_step(chain, step)
   local receiver = step:match("^(%l+):") or "amounts"
   local names = chain.shape and script.parameters(chain.shape)
   local before = names and FROM_ANY[receiver]:gsub("%$", names) or FROM_SOURCE[receiver]
   if step:find(":reduce(", 1, true) then before = before:gsub("mill%.null", "0") end
   return ("%sdo\nlocal %s = %s\n"):format(chain.body, receiver, before), receiver
end

--- @return table? chain with one more step; nil: it does not fit
local function extend(case, chain, step)
   local body = ("%ss = %s\nend\n"):format(begin_step(chain, step), step)
   local made = plan(case, body .. "s:to_stdout()")
   local needs = made and judge(made, not chain.shape)
   if not needs then return nil end
   if body:find(":event_time(", 1, true) then -- a history keeps only the field t within the laws
      needs.one_lane, needs.short_downtime = true, true
   end
   local last = made.outputs[1].node.input
   while last.stage == "shown" and not last.is_producer do last = last.input end
   return { body = body, needs = needs, shape = last }
end

--- Make the script's body of a case's steps. @return table? needs
function M.finish(case)
   local chain = { body = "" }
   for _, step in ipairs(case.steps) do chain = chain and extend(case, chain, step) end
   case.body = chain and chain.body .. script.output(chain.shape, case.edition)
   return case.body and plan(case, case.body) and chain.needs or nil
end

--- The places between the calls of a step, as the lengths of the text before them.
local function places_in(step)
   local places = { #step:match("^%l*") }
   while true do
      local at = places[#places] + 1
      local _, last = step:find("^%s*:[%w_]+%b()", at)
      last = last or select(2, step:find("^%s*:[%w_]+ %b{}", at))
      if not last then return places end
      places[#places + 1] = last
   end
end

local TO_STREAM = 's:to_files("$machine/out", { format = "stream" })'

local function has_stage(made, field)
   for _, stage in ipairs(made.stages) do
      if stage.node[field] then return true end
   end
   return false
end

--- At the end of the input, a meter's last reading holds up to the job's latest record. For a
--- reader that is the end of the writer's last window, and for the whole job a record in it.
local function ends_later(writer, reader)
   return has_stage(writer, "window") and has_stage(reader, "series")
end

--- Cut a case's job in two, at a place in one of its steps.
--- @return table? cut the writer's body, and the reader's with its `holds`; nil: one is refused
--- @return table? needs of the reader
local function cut_at(case, number, place)
   local chain, step = { body = "" }, case.steps[number]
   for i = 1, number - 1 do chain = extend(case, chain, case.steps[i]) end
   local head = ("%ss = %s\nend\n"):format(begin_step(chain, step), step:sub(1, place))
   local whole = extend(case, chain, step).body
   local cut = { writer = head .. TO_STREAM,
      reader = ("s = s%s\n%s"):format(step:sub(place + 1), case.body:sub(#whole + 1)) }
   local writer = plan(case, cut.writer)
   cut.holds = writer and writer.outputs[1].node.settings.note_begins:match('"holds":"(.*)"')
   local reader = cut.holds
      and plan(setmetatable({ holds = cut.holds }, { __index = case }), cut.reader)
   local needs = reader and not ends_later(writer, reader) and judge(reader, false) or nil
   return needs and cut, needs
end

--- After a second join in time, the order of ties is fixed only for one script.
local function has_hashed_ties(case)
   local joins = 0
   for _, stage in ipairs(plan(case, case.body).stages) do
      joins = joins + (stage.node.pairs_in_time and 1 or 0)
   end
   return joins > 1
end

--- Give a case a `cut` at a random place. @return table? needs of both halves; nil: none fits
function M.cut(case, needs)
   local number = random(#case.steps)
   local cut, more = cut_at(case, number, pick(places_in(case.steps[number])))
   if not cut or has_hashed_ties(case) then return nil end
   case.cut = cut
   for need, is_needed in pairs(more) do needs[need] = needs[need] or is_needed end
   return needs
end

--- Give a case up to five steps. @return table needs
function M.make(case)
   local chain, count = { body = "" }, random(5)
   case.steps = {}
   for _ = 1, 20 * count do
      local step = pick(steps)[2]:gsub("^windows:", function()
         return "amounts:" .. pick(WINDOWS) .. ":"
      end)
      local longer = extend(case, chain, step)
      local body = longer and longer.body .. script.output(longer.shape, case.edition)
      if body and plan(case, body) then
         chain, case.body, case.steps[#case.steps + 1] = longer, body, step
      end
      if #case.steps == count then break end
   end
   return chain.needs or M.make(case)
end

return M
