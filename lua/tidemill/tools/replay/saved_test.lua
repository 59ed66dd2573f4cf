--- Makes a test of a key's story, for `tidemill replay --save-test`.
---
--- The test has only the input of that key. So the test is tried first, and saved only if it gives
--- the rows and states of the story. The saved test expects the rows of that try.
local base64 = require("tidemill.api.text").base64
local decimals = require "tidemill.values.decimals"
local declared = require "tidemill.tools.declared"
local engine = require "tidemill.engine"
local exact_rows = require "tidemill.tools.exact_rows"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local launch_module = require "tidemill.tools.launch"
local literal = require "tidemill.tools.literal"
local printing = require "tidemill.tools.printing"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local tester = require "tidemill.tools.tester"
local units = require "tidemill.api.units"

local json = records.json

local M = {}

local SAMPLES = format_kinds.code("samples")

local EVENTS_MAX, BYTES_MAX = 20000, 16 * 2 ^ 20 -- of a story
local SILENCE_MAX = 20000 -- batches of a test that lets the time between its records pass

local function same_form(value) return json.encode(records.plain(value)) end

--- The operators and outputs of a plan, by their labels.
local function by_label(plan)
   local nodes = {}
   for _, operator in ipairs(plan.operators) do
      local node = operator.node
      local label = step_names.json_label(node) or operator.label
      local is_part = step_names.continues(node) or node.title and not node.stage
      if not (nodes[label] and is_part) then nodes[label] = node end
   end
   return nodes
end

local function state_name(node) return node.name or step_names.of_state(node) end

--- Whether t:state can give an operator its state, and t:expect_state shows it as the story does.
local function has_plain_state(node)
   return node and node.version and not node.window and not node.has_timers and not node.timeout
      and not node.is_by_time and node.stage and stages.of(node).takes_states
end

--- Several operators may get one record of a source. The frames of a message have one offset.
local function add_input(batch, event)
   local input = event.input
   local place = ("%d %s %.0f %s"):format(input.source, input.partition, input.offset,
      input.record_base64 or type(input.record) == "string" and input.record)
   if not batch.places[place] then
      local bytes = input.record_base64 and base64.decode(input.record_base64)
      batch.places[place] = { source = input.source, record = bytes or input.record,
         partition = input.partition, is_binary = bytes ~= nil }
      table.insert(batch.inputs, batch.places[place])
   end
   if event.kind == "late" then batch.places[place].is_late = true end
end

local function add_to_batch(story, event)
   local batch = story.batches[#story.batches]
   if not batch or batch.time ~= event.time then
      batch = { number = event.batch, time = event.time, inputs = {}, places = {} }
      table.insert(story.batches, batch)
   end
   if event.input then add_input(batch, event) end
   if event.kind == "row" then table.insert(story.rows, event) end
end

--- Collect what a test needs of the events from the index `from` on.
---@return table {given =, states =, batches =, rows =}; states are the last events by operator
local function gather(events, from)
   local story = { given = {}, states = {}, batches = {}, rows = {} }
   for i, event in ipairs(events) do
      local is_before = i < from or event.kind == "start"
      if event.kind == "start" or event.kind == "state" then
         story.states[event.operator] = event
         if is_before then story.given[event.operator] = event end
      end
      if not is_before and not event.text then add_to_batch(story, event) end
   end
   return story
end

--- In a format with a header, a batch begins with the names of the columns.
local function header_of(node, input, folder)
   local has_header = SAMPLES[node.options.format].has_header
   if not has_header or not has_header(node.options) then return nil end
   local path = input.partition or ""
   local file = io.open(path:find("^/") and path or folder .. "/" .. path, "rb")
   local header = file and file:read("*l")
   if file then file:close() end
   return header and (header:gsub("\r$", ""))
end

local function escape(byte) return ("\\x%02x"):format(byte:byte()) end

local function write_record(record, is_binary)
   if is_binary then return '"' .. record:gsub("[^%w ]", escape) .. '"' end
   local is_readable = type(record) == "string" and record:find('"')
      and not record:find("[%c\127-\255'\\]")
   return is_readable and "'" .. record .. "'" or literal.write(record)
end

local function write_inputs(lines, batch, plan, folder)
   local has_header = {}
   for _, input in ipairs(batch.inputs) do
      local node = plan.sources[input.source].node
      local call = #plan.sources == 1 and "t:input("
         or ("t:input_to(%s, "):format(literal.write(tester.name_of(node)))
      local header = not has_header[node] and header_of(node, input, folder)
      has_header[node] = true
      if header then lines[#lines + 1] = ("   %s%s)"):format(call, write_record(header)) end
      lines[#lines + 1] = ("   %s%s%s)"):format(input.is_late and "-- came late: " or "", call,
         write_record(formats.frame_input(node.options, input.record), input.is_binary))
   end
end

local function write_rows(lines, rows, output, plan)
   local to = #plan.outputs > 1 and (", %s"):format(literal.write(
      plan.outputs[output].node.name or output)) or ""
   local open, close = to == "" and " {" or "({", to == "" and "}" or "}" .. to .. ")"
   lines[#lines + 1] = "   t:expect" .. open .. (#rows == 0 and close or "")
   for _, row in ipairs(rows) do
      lines[#lines + 1] = ("      %s,"):format(literal.write(exact_rows.reduced(row), true))
   end
   if #rows > 0 then lines[#lines + 1] = "   " .. close end
end

--- Return how many batches the test runs for batch i of the story.
local function batches_until(how, i)
   local batch, after = how.story.batches[i], how.story.batches[i + 1]
   if not how.has_silence or not after then return 1 end
   return math.max(1, math.floor((after.time - batch.time) / how.plan.options.batch + 0.5))
end

--- The value of a state that a story shows as in engine/pipeline/data/json/json_exact.h.
---@param shown any
---@return any
local function exact_value(shown)
   if type(shown) ~= "table" or next(shown) == nil then return shown end
   if shown["$decimal"] then return decimals.make(shown["$decimal"]) end
   if shown["$bytes"] then return base64.decode(shown["$bytes"]) end
   if shown["$number"] then return tonumber(shown["$number"]) end
   local value = {}
   for name, inner in pairs(shown["$map"] or shown) do
      if shown["$map"] then name, inner = exact_value(inner[1]), inner[2] end
      value[name] = exact_value(inner)
   end
   return value
end

local function write_given(lines, how)
   for _, event in declared.sorted(how.story.given) do
      if event.after ~= nil and how.nodes[event.operator] then
         lines[#lines + 1] = ("   t:state(%s, { { %s, %s } })"):format(
            literal.write(state_name(how.nodes[event.operator])), literal.write(event.key),
            literal.write(exact_value(event.after), true))
      end
   end
end

local function write_states(lines, how)
   for _, event in declared.sorted(how.story.states) do
      local node = how.nodes[event.operator]
      if has_plain_state(node) then
         lines[#lines + 1] = ("   t:expect_state(%s, %s, %s)"):format(
            literal.write(state_name(node)), literal.write(event.key),
            literal.write(exact_value(event.after), true))
      end
   end
end

--- The text of the test.
---@param how table {key =, story =, plan =, nodes =, folder =, has_silence =}
---@param seen table? rows by batch and output. Without them, the test expects no rows yet
local function write(how, seen)
   local story, plan = how.story, how.plan
   local lines = { ("job:test(%s, function(t)"):format(literal.write("the story of " .. how.key)) }
   if how.has_silence then lines[#lines + 1] = "   t:live()" end
   write_given(lines, how)
   for i, batch in ipairs(story.batches) do
      lines[#lines + 1] = ("%s   -- batch %.0f, %s"):format(#lines > 1 and "\n" or "", batch.number,
         printing.time(batch.time))
      write_inputs(lines, batch, plan, how.folder)
      local count = batches_until(how, i)
      lines[#lines + 1] = ("   t:advance(%s)"):format(count == 1 and ""
         or literal.write(units.format_duration(count * plan.options.batch)))
      for output = 1, seen and #plan.outputs or 0 do
         write_rows(lines, seen[i][output] or {}, output, plan)
      end
   end
   write_states(lines, how)
   return table.concat(lines, "\n") .. "\nend)\n"
end

local function count_rows(seen)
   local left = {}
   for _, outputs in ipairs(seen) do
      for output, rows in pairs(outputs) do
         for _, row in ipairs(rows) do
            local text = output .. same_form(json.decode(row))
            left[text] = (left[text] or 0) + 1
         end
      end
   end
   return left
end

--- @return string? a row of the story that the test has not given
local function find_missing(how, seen)
   local left = count_rows(seen)
   for _, event in ipairs(how.story.rows) do
      local output = how.plan.output_of[how.nodes[event.to]]
      local text = output and output .. same_form(event.row)
      if text and (left[text] or 0) == 0 then return same_form(event.row) end
      if text then left[text] = left[text] - 1 end
   end
end

--- Run the test without expectations of rows. @return table? rows by batch and output, string? err
local function look(how, run)
   local seen = {}
   local err = run(write(how), function(steps)
      local at = 0
      for i = 1, #how.story.batches do
         at = at + batches_until(how, i) + 1
         table.insert(steps, at, { take = function(came) seen[i] = came end })
      end
   end)
   return not err and seen or nil, err
end

local function refuse(how)
   local inputs, batches = 0, 0
   for i, batch in ipairs(how.story.batches) do
      inputs, batches = inputs + #batch.inputs, batches + batches_until(how, i)
   end
   for _, event in declared.sorted(how.story.given) do
      local node = how.nodes[event.operator]
      if node and event.after ~= nil and not has_plain_state(node) then
         return ("%s had a state for the key before batch %.0f, and a test cannot begin with "
            .. "windows, timers or aggregates. Give a --since at which the key had none, such as "
            .. "all"):format(event.operator, how.story.batches[1] and how.story.batches[1].number
               or event.batch)
      end
   end
   if inputs == 0 then
      return "no record of a source has this key at its first keyed operator in these batches. "
         .. "Give an earlier --since, or a key of that operator"
   end
   if how.has_silence and batches > SILENCE_MAX then
      return "the story is too long for a test; give a later --since"
   end
end

local ALONE = "With only this key's input, %s. So the story depends on other keys, the time of "
   .. "day, a lookup, or an earlier script. --json has its records, for a test of your own"

--- @return string? text, string? why no test can be made
local function try(how, run)
   local err = refuse(how)
   if err then return nil, err end
   local seen
   seen, err = look(how, run)
   if not seen then return nil, ALONE:format("the test fails: " .. err) end
   local missing = find_missing(how, seen)
   if missing then return nil, ALONE:format("the script does not give the row " .. missing) end
   local text = write(how, seen)
   err = run(text)
   return not err and text or nil, err
end

--- The path of a file from a folder. Both are absolute.
local function path_from(folder, path)
   local up = ""
   folder = folder:gsub("/$", "") .. "/"
   while path:sub(1, #folder) ~= folder do folder, up = folder:match("^(.*/).+$"), up .. "../" end
   return up .. path:sub(#folder + 1)
end

--- Where a test may begin: at the first event, or after the last change from outside. An edit has
--- the states that it leaves in its own batch.
local function beginnings(events)
   for i = #events, 1, -1 do
      if events[i].text and events[i].kind ~= "retry" then
         local from = i + 1
         local batch = events[i].kind == "edit" and events[i].batch
         while events[from] and events[from].batch == batch do
            from = from + 1
         end
         return { 1, from }
      end
   end
   return { 1 }
end

local function make_text(key, events, script, folder, path)
   local function spec()
      return { path = script.path, text = script.text, modules = script.modules, args = script.args,
         allow = script.allow, overrides = tester.overrides_of(script.overrides, 1),
         is_tested = true, is_offline = true }
   end
   local function run(text, change_steps)
      local ok, err = pcall(function()
         return tester.run_test(spec(), tester.load_tests(path, text)[1], {},
            change_steps)
      end)
      return not ok and tostring(err) or err
   end
   local ok, err, plan = pcall(launch_module.prepare, spec())
   if not ok then return nil, tostring(err) end
   local first_err
   for _, from in ipairs(beginnings(events)) do
      for _, has_silence in ipairs { false, true } do
         local text
         text, err = try({ key = key, story = gather(events, from), plan = plan, folder = folder,
            nodes = by_label(plan), has_silence = has_silence }, run)
         if text then return text end
         first_err = first_err or err
      end
   end
   return nil, first_err
end

--- The file of the script that ran last.
local function script_file(span)
   for i = #span.entries, 1, -1 do
      if span.entries[i].kind == "script" then return span.entries[i].path end
   end
end

--- @return string? err
function M.write_file(path, text, mode)
   local err, was_opened = launch_module.write_file(path, text, mode)
   if err and was_opened then os.remove(path) end
   return err
end

---@param key string as it was typed
---@return table {add = function(event), save = function(path, script, span) -> string? err}
function M.new(key)
   local events, bytes = {}, 0
   local test = {}

   function test.add(event)
      if not events or event.kind == "call" then return end
      events[#events + 1] = event
      bytes = bytes + #json.encode(event)
      if #events > EVENTS_MAX or bytes > BYTES_MAX then events = nil end
   end

   --- @param folder string? the file's final folder; by default that of `path`
   function test.save(path, script, span, folder)
      if not events then return "the story is too long for a test; give a later --since" end
      local file = script_file(span)
      folder = folder or engine.real_path(path:match("^(.*/)") or ".")
      if not folder then return ("%s: its folder does not exist"):format(path) end
      engine.dismiss_doubts()
      local text, err = make_text(key, events, script, span.folder, path)
      if not text then return err end
      if launch_module.read_file(file) ~= script.text then
         engine.log("warn", ("%s is not the script that ran any more, so the test may fail with it")
            :format(printing.short_path(file)))
      end
      local head = tester.write_head(path_from(folder, file), script.args, script.overrides)
      return M.write_file(path, head .. "\n" .. text)
   end
   return test
end

return M
