--- What a test of a script gets as `t`. Its methods only note steps, which run afterwards:
---
---     {batch = records by source}                  one batch
---     {restart = true}                             the job stops, and starts on its store
---     {take = function(came)}                      gets the rows so far, by output
---     {expect = "expect", rows, output, ...}       rows of an output; or "expect_in_order", or
---                                                  "expect_table" for its current rows
---     {state = operator, key, value, ...}          the state of a key
---     {letters = "dead" or "late", list, ...}      records that were left out
---
--- The last three have the `line` of the script, and may have a `tolerance`.
local caller = require "tidemill.api.caller"
local collections = require "tidemill.values.collections"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local output_table = require "tidemill.tools.tester.output_table"
local plans = require "tidemill.compile.plan"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local similar = require "tidemill.api.similar"
local units = require "tidemill.api.units"

local M = {}

local Test = {}

local here = caller.line

local function is_empty(batch)
   for _, list in ipairs(batch) do
      if #list > 0 then return false end
   end
   return true
end

--- The name by which a test calls a source or an output.
local function name_of(node)
   return node.name or node.target ~= "" and node.target or node.messages and node.detail
      or node.kind
end

M.name_of = name_of

local function names_of(list)
   local names = {}
   for i, member in ipairs(list) do
      local own = {}
      for name in pairs(member.node.test_inputs or { [name_of(member.node)] = true }) do
         own[#own + 1] = options.show(name)
      end
      table.sort(own)
      names[i] = table.concat(own, ", ")
   end
   return table.concat(names, ", ")
end

---@param node table of a source
---@param name string
---@return boolean
local function is_called(node, name)
   return node.name == name or node.target == name or node.written == name or name_of(node) == name
      or (node.test_inputs or {})[name] ~= nil
end

--- The number of the source with a name; without a name, of the only source.
local function find_source(plan, name)
   local source
   for i, s in ipairs(plan.sources) do
      if name == nil or is_called(s.node, name) then source = source or i end
   end
   if name == nil and #plan.sources > 1 then
      options.fail("t:input: the job has %d sources; say which with t:input_to(\"name\", ...): %s",
         #plan.sources, names_of(plan.sources))
   elseif not source then
      options.fail("t:input_to: the job has no source %s; it has %s", options.show(name),
         names_of(plan.sources))
   elseif plan.sources[source].node.no_input then
      options.fail("t:input: %s", plan.sources[source].node.no_input)
   end
   return source
end

--- A line of a source of text.
local function line_of(node, record)
   if type(record) == "string" then return record end
   if format_kinds.can(node.options.format).lines_are_json and type(record) == "table" then
      return formats.encode_input(node.options, record) or records.json.encode(record)
   end
   if type(record) ~= "table" then
      options.fail("t:input: a line must be a string, not %s", options.show(record))
   end
   local encoded = formats.encode_input(node.options, record)
   if encoded then return encoded end
   options.fail("t:input: a line must be a string, not a table; %s", #record > 0
      and 'pass several lines as separate arguments: t:input("first", "second")'
      or "write it as the source has it")
end

--- The fields of t:message, and by a source's kind the room's own form of messages. A room declares
--- that with `code = { test_messages = MODULE }`, whose module has:
---
---     source                 the kind of the source
---     called                 what an error calls such a message
---     fields                 what t:message takes for this source alone, as for options.check
---     convert(node, fields)  returns the message for values/messages.lua
---     split(node, message)   returns a list with a message for each of its records
local MESSAGE = collections.merged(rooms.METHODS.Test.message.room.classes.Message.fields)
local FORMS = {}
for _, form in ipairs(rooms.code "test_messages") do
   FORMS[form.source] = form
   for name, spec in pairs(form.fields) do MESSAGE[name] = spec end
end

local Message = {}

--- A record for t:input with all that a message of Kafka has, or a request to a webhook. Without a
--- value, a message is a tombstone.
function Test:message(fields) -- luacheck: ignore self
   return setmetatable(options.check("t:message", MESSAGE, fields), Message)
end

local function copy_message(record, into)
   if record.query then options.fail("t:input: a message of Kafka has no query") end
   if record.subject then options.fail("t:input: a message of Kafka has no subject") end
   for name, value in pairs(record) do into[name] = value end
end

--- A message with the bytes of its key and value. A source of pairs takes {key, value}.
local function message_of(node, record)
   local message = {}
   if getmetatable(record) == Message then
      copy_message(record, message)
   elseif not node.keyed then
      message.value = record
   elseif type(record) == "table" and (record[1] ~= nil or record[2] ~= nil) then
      message.key, message.value = record[1], record[2]
   else
      options.fail('t:input: the source gives pairs; write t:input({ "key", "value" })')
   end
   if message.key ~= nil and node.messages.key == "json" then
      message.key = records.json.encode(message.key)
   elseif message.key ~= nil and type(message.key) ~= "string" then
      options.fail("t:input: the key must be a string, not %s", options.show(message.key))
   end
   if message.value ~= nil then message.value = line_of(node, message.value) end
   return message
end

local function texts_of(what, given, spell)
   local texts = {}
   for name, value in pairs(given or {}) do
      if type(name) ~= "string" or type(value) ~= "string" then
         options.fail("t:input: the names and values of %s must be strings", what)
      end
      texts[spell(name)] = value
   end
   return texts
end

--- A line of a webhook, or {value =, headers =, query =}.
local function request_of(node, record)
   if getmetatable(record) ~= Message then return line_of(node, record) end
   if record.value == nil or record.key or record.timestamp or record.topic or record.partition then
      options.fail("t:input: a webhook takes t:message { value =, headers =, query = }")
   end
   local value, request = line_of(node, record.value), {
      query = texts_of("a query", record.query, tostring),
      headers = texts_of("headers", record.headers, string.lower), subject = record.subject,
   }
   if node.options.framing then return { value = value, headers = request } end -- as a message
   request.value = value
   return request
end

--- A message in the form of its source's room.
---@param node table
---@param record any
---@return table
local function own_message_of(node, record)
   local fields = getmetatable(record) == Message and collections.merged(record)
      or { value = record }
   if fields.value ~= nil then fields.value = line_of(node, fields.value) end
   return FORMS[node.source].convert(node, fields)
end

--- Refuse the fields of t:message that only other kinds of sources have.
---@param node table
---@param record any
local function refuse_foreign_fields(node, record)
   local own = FORMS[node.source] and FORMS[node.source].fields or {}
   for name in pairs(getmetatable(record) == Message and record or {}) do
      for _, form in pairs(own[name] and {} or FORMS) do
         if form.fields[name] then options.fail("t:input: only %s has %s", form.called, name) end
      end
   end
end

--- How records become lines for a source with `test_inputs`. Its only part needs no name.
---@param source table of the plan
---@param name string?
---@return fun(node: table, record: any): string
local function line_of_part(source, name)
   local parts = source.node.test_inputs
   local first, only = next(parts)
   local convert = parts[name] or next(parts, first) == nil and only
      or options.fail('t:input: say which input with t:input_to("name", ...): %s',
         names_of { source })
   return function(_, record) return convert(record) end
end

---@param source table of the plan
---@param name string?
---@return fun(node: table, record: any): any
local function converter_of(source, name)
   local node = source.node
   if node.test_inputs then return line_of_part(source, name) end
   if FORMS[node.source] then return own_message_of end
   return node.messages and message_of or node.has_requests and request_of or line_of
end

--- Add records to the next batch of a source; input() is for jobs with one source.
function Test:input_to(name, ...)
   local source = find_source(self.plan, name)
   local is_text = plans.is_text(self.plan.sources[source])
   local node = self.plan.sources[source].node
   local convert = converter_of(self.plan.sources[source], name)
   for i = 1, select("#", ...) do
      local record = (select(i, ...))
      if record == nil then options.fail("t:input: record %d is nil", i) end
      refuse_foreign_fields(node, record)
      if is_text then record = convert(node, record) end
      local form = FORMS[node.source]
      for _, one in ipairs(form and form.split(node, record) or { record }) do
         table.insert(self.waiting[source], one)
      end
   end
   self.unread_line = here()
end

function Test:input(...)
   self:input_to(nil, ...)
end

local function refuse_state(plan, name)
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.stage_steps and (name == nil or node.name == name or node.kind == name) then
         options.fail("t:state: open matches cannot be given; give their records with t:input")
      end
   end
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.changes and (name == nil or node.name == name or node.kind == name) then
         options.fail("t:state: the state of changing rows cannot be given; give the records that "
            .. "make them with t:input")
      end
   end
   options.fail("t:state: no operator %s has states", options.show(name))
end

--- The stage with a name, or with a kind that the job has once. Without a name, the first one.
function M.find_state(plan, name)
   local found
   for i, stage in ipairs(plan.stages) do
      local node = stage.node
      -- Only a stage with a version and without windows begins with the states that a script gives.
      local begins = node.version and not node.window
      if begins and (name == nil or node.name == name or node.kind == name) then
         if found and name then
            options.fail("t:state: name the operator; there are several %s", name)
         end
         found = found or i
      end
   end
   if not found then refuse_state(plan, name) end
   return found
end

--- Give an operator its states before the first batch, instead of those in the script.
---@param states table as the operator's option `initial`
---@param version integer? of their form; by default that of the script
function Test:state(name, states, version)
   local stage = M.find_state(self.plan, name)
   if type(states) ~= "table" then options.fail("t:state: the states must be a table") end
   version = version or self.plan.stages[stage].node.version
   table.insert(self.states, {
      stage = stage, initial = states, version = migration.check_version("t:state", version),
      line = here(),
   })
end

--- The node of the lookup with a name; without a name, of the only one.
local function find_lookup(plan, name)
   local all, found = {}, {}
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.takes_answers then
         all[#all + 1] = stage
         if name == nil or name_of(node) == name then found[#found + 1] = node end
      end
   end
   if #found > 1 then
      options.fail("t:answers: the job has several lookups; give each a name with named(), and "
         .. 'write t:answers("NAME", { ... })')
   elseif #found == 0 then
      options.fail("t:answers: the job has no lookup%s", #all == 0 and ""
         or (" %s; it has %s"):format(options.show(name), names_of(all)))
   end
   return found[1]
end

--- What the server of a lookup answers from the next batch on, by key.
---@param name string? of the lookup; it may be left out if there is only one
function Test:answers(name, answers)
   if answers == nil then name, answers = nil, name end
   if type(answers) ~= "table" then
      options.fail("t:answers: the answers must be a table: { KEY = ANSWER }")
   end
   local node, batches = find_lookup(self.plan, name), 0
   for _, step in ipairs(self.steps) do batches = batches + (step.batch and 1 or 0) end
   self.given_answers[node.id] = (self.given_answers[node.id] or "")
      .. node.takes_answers.encode("t:answers", answers, batches * self.interval)
end

--- Let time pass. Each interval runs one batch; the first one gets the waiting input.
function Test:advance(duration)
   local ms, err = units.duration(duration or units.format_duration(self.interval))
   if not ms then options.fail("t:advance: %s", err) end
   for _ = 1, math.max(1, math.floor(ms / self.interval)) do
      local batch = self.waiting
      self.waiting = plans.new_batch(self.plan)
      self.silent_ms = is_empty(batch) and self.silent_ms + self.interval or 0
      table.insert(self.steps, { batch = batch })
   end
   self.unread_line = false
end

--- Stop the job and start it on its store, as if the program had been started again.
function Test:restart()
   table.insert(self.steps, { restart = true })
end

--- Run like a job without --once: the clock moves event time in silence, and the input has no end.
function Test:live()
   self.is_live = true
end

--- Let the functions of reduce and similar operators break their rules (compile/rules.lua), for a
--- job that accepts any of the possible results.
function Test:allow_broken_rules()
   self.breaks_rules = true
end

--- Whether the clock would have moved event time by now, if the test were live.
local function lacks_clock(self)
   for _, event in ipairs(self.is_live and {} or self.plan.events) do
      if self.silent_ms >= event.node.options.idle then return true end
   end
end

local function expect(self, step)
   step.line, step.unread_line, step.lacks_clock = here(), self.unread_line, lacks_clock(self)
   table.insert(self.steps, step)
end

--- @param output string its number, name or folder
local function find_output(plan, kind, output)
   for i, o in ipairs(plan.outputs) do
      local node = o.node
      if output == tostring(i) or output == node.name or output == node.target then return i end
   end
   options.fail("t:%s: the job has no output %s; it has %s", kind, output,
      #plan.outputs == 1 and "only one" or ("1 to %d: %s"):format(#plan.outputs,
      names_of(plan.outputs)))
end

local function expect_rows(self, kind, rows, given)
   if type(rows) ~= "table" then
      options.fail("t:%s: the rows must be a list", kind)
   elseif #rows == 0 and next(rows) ~= nil then
      options.fail("t:%s: the rows must be a list, without names; a pair is { key, value }", kind)
   end
   local wanted = {}
   for name, value in pairs(type(given) == "table" and given or { output = given }) do
      wanted[name] = name == "output" and tostring(value) or value
   end
   wanted = options.check("t:" .. kind, rooms.options("Test", kind), wanted)
   local output = find_output(self.plan, kind, wanted.output or "1")
   local refusal = kind == "expect_table" and output_table.refusal(self.plan.outputs[output].node)
   if refusal then options.fail("t:expect_table: %s", refusal) end
   expect(self, { expect = kind, rows = rows, tolerance = wanted.tolerance, output = output })
end

--- The rows that an output gave since the last expect, in any order. A pair is {key, value}.
---@param rows table list of rows
---@param given integer|string|table|nil the output, or {output =, tolerance =}
function Test:expect(rows, given)
   expect_rows(self, "expect", rows, given)
end

--- Like expect, but the rows must come in this order.
function Test:expect_in_order(rows, given)
   expect_rows(self, "expect_in_order", rows, given)
end

--- The current rows of an output, after all batches so far.
---@param rows table list of rows
---@param given integer|string|table|nil as for expect
function Test:expect_table(rows, given)
   expect_rows(self, "expect_table", rows, given)
end

--- The state that an operator has for a key now.
---@param name string? the operator's name, or its kind if it has no name; nil: the only operator
---@param value any nil: the key has no state
---@param given table? {tolerance =}
function Test:expect_state(name, key, value, given)
   if key == nil then
      options.fail('t:expect_state: needs a key: t:expect_state("operator", key, state)')
   end
   local wanted = options.check("t:expect_state", rooms.options("Test", "expect_state"), given)
   expect(self, { state = name or "", key = key, value = value, tolerance = wanted.tolerance })
end

local function expect_letters(self, kind, letters, list)
   if type(list) ~= "table" or #list == 0 and next(list) ~= nil then
      options.fail("t:%s: needs a list of records, such as { \"x\" } or { { reason = \"x\" } }",
         kind)
   end
   expect(self, { letters = letters, list = list })
end

--- The records that failed since the last time this was asked, in any order.
---@param list table of records, or of {record =, key =, operator =, reason =} with some of these
function Test:expect_dead_letters(list)
   expect_letters(self, "expect_dead_letters", "dead", list)
end

--- Like expect_dead_letters, for records that came too late.
function Test:expect_late(list)
   expect_letters(self, "expect_late", "late", list)
end

--- A room's method has a `code`: function(plan, ...), which checks the arguments and returns a
--- check. That runs before the job, gets a tidemill.TestTools, and returns what is wrong, or nil.
for name, method in pairs(rooms.METHODS.Test) do
   if method.code then
      Test[name] = function(self, ...)
         table.insert(self.checks, { run = rooms.code_of(method)(self.plan, ...), line = here() })
      end
   end
end

local names = {}
for name, method in pairs(Test) do
   names[#names + 1] = name
   Test[name] = function(self, ...)
      if getmetatable(self) ~= Test then
         options.fail("t.%s: write a colon, t:%s(...)", name, name)
      end
      return method(self, ...)
   end
end
table.sort(names)

function Test.__index(_, name)
   if Test[name] or type(name) ~= "string" then return Test[name] end
   local meant = similar.find(name, names)
   options.fail("a test has no %q; %s", name, meant and ("did you mean t:%s?"):format(meant)
      or "there are " .. table.concat(names, ", "))
end

--- @param interval integer ms of a batch
function M.new(plan, interval)
   -- Fields without a value are false, since reading a missing field raises an error.
   return setmetatable({
      plan = plan, steps = {}, states = {}, interval = interval, waiting = plans.new_batch(plan),
      unread_line = false, breaks_rules = false, given_answers = {}, is_live = false,
      silent_ms = 0, checks = {},
   }, Test)
end

return M
