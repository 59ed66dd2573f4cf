--- The functions of `tidemill attach` that return a job's figures, states and rejected records.
---
--- An entry that is only `state("x")` prints the first keys, which the job answers at once. Its
--- value is a *glance*, which becomes the stream when a later entry uses it.
local display = require "tidemill.tools.display"
local engine = require "tidemill.engine"
local literal = require "tidemill.tools.literal"
local overview = require "tidemill.tools.overview"
local printing = require "tidemill.tools.printing"
local reader_module = require "tidemill.tools.attached.reader"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local statements = require "tidemill.tools.attached.statements"
local states = require "tidemill.tools.states"
local stats = require "tidemill.tools.stats"
local step_names = require "tidemill.api.step_names"
local steps = require "tidemill.compile.steps"

local M = {}

local PRINTING = "__printing" -- the global that wraps statements

local function copy(value) return records.msgpack.decode(records.pack_request { value })[1] end

local function must(answer, err)
   if answer == nil then error(err, 0) end
   return answer
end

--- Read rows, and note in the answer how other Lua states make their stream.
---@param read fun(reader: AttachedReader): table, userdata
---@return table stream
local function fill(self, name, answer, read)
   if not answer.files then
      collectgarbage() -- removes the files of rows that nothing needs
      local ok, found, files = pcall(read, self.reader)
      if not ok then error(found == "stopped" and found or ("%s: %s"):format(name, found), 0) end
      answer.value, answer.files, answer.make = found, files, reader_module.STREAM
      self.world.attached.open[files] = true
   end
   return self.make(self.world.job, answer.value)
end

local function ask_stream(self, name, question, read)
   local answer = self.answers:find(name, question) or { question = question }
   local stream = fill(self, name, answer, read)
   self.answers:add(name, answer)
   return stream
end

--- @param operator string|table|nil a name, or a named stream of the script
--- @return string?
local function name_of(self, called, operator)
   if operator == nil or type(operator) == "string" then return operator end
   local node = self.world:is_stream(operator) and operator.node
   return node and (node.stands_for or node).name
      or error(('%s: write %s("total"), with the name of an operator'):format(called, called), 0)
end

--- @return string?
local function default_operator(self)
   for _, o in ipairs(engine.ask(self.data, "state", { operators = true }) or {}) do
      if o.is_default then return o.operator end
   end
end

-- Operators with changing rows whose stored values are these rows.
local STORES_ROWS = {}
for _, room in ipairs(rooms.ALL) do
   for _, kind in ipairs(room.stores_rows or {}) do STORES_ROWS[kind] = true end
end

--- @param name string?
--- @return table? step, table? last the node that gives the step's rows
local function find_step(self, name)
   for _, node in ipairs(name and self.world.job.nodes or {}) do
      if (node.name or node.stage and step_names.of_state(node)) == name:gsub("#%d+$", "") then
         return node, steps.last_node(self.world.job, node)
      end
   end
end

--- What an operator stores may differ from its results. Say so once for each operator.
---@param name string?
local function note_stored_form(self, name)
   if self.noted[name or ""] then return end
   self.noted[name or ""] = true
   name = name or default_operator(self)
   local step, last = find_step(self, name)
   if not step or self.reader:in_cluster() then return end
   -- Not through the log: with -q too, the form must not pass for the result.
   if step.distance and not last.changes then
      io.stderr:write(("(this is the stored form: only results of closed windows that a later one "
         .. "will look back at. state(%q):take(10) computes the results so far of the open "
         .. "windows, if there are any)\n"):format(name))
   elseif step.windowed or last.windowed then
      io.stderr:write(("(this is the stored form, without records that wait in earlier "
         .. "steps; state(%q):take(10) shows the windows' results so far)\n"):format(name))
   elseif last.changes and not STORES_ROWS[step.kind] then
      io.stderr:write(("(this is the stored form; state(%q):take(10) shows the current rows)\n")
         :format(name))
   end
end

local function print_state(self, name, limit)
   local code, text = states.state { data = self.data, operator = name, limit = limit or 10 }
   if code ~= 0 then error(text or "the job did not answer", 0) end
   if text then printing.line(text) end
   io.stdout:flush()
   note_stored_form(self, name)
end

local function print_stats(answer)
   if display.mode() == "json" then printing.json(answer) else stats.print(answer) end
end

--- Whether the job itself can list the first keys. Of a step without state, it cannot.
local function can_glance(self, name)
   return name == nil or engine.ask(self.data, "state", { operator = name, limit = 0 }) ~= nil
      or self.reader:in_cluster()
end

--- @return table? found
local function ask_key(self, name, key)
   local list, err = engine.ask(self.data, "state", { operator = name, key = key })
   if list then return list[1] end
   local _, last = find_step(self, name)
   if last and last.changes and err:find("^name an operator") and not self.reader:in_cluster() then
      err = ("state: the step %q stores no keys. To find one among its rows, write "
         .. "state(%q):filter(function(key) return key == %s end)")
         :format(name, name, type(key) == "table" and "..." or literal.write(key))
   end
   error(err, 0)
end

local function new_glance(self, name, limit, read)
   local answer = { question = name or "" }
   self.answers:add("state", answer)
   self.glance = setmetatable({}, {
      print = function() print_state(self, name, limit) end,
      __index = function(glance, field)
         local stream = fill(self, "state", answer, read)
         for key, value in next, stream do glance[key] = value end
         return setmetatable(glance, getmetatable(stream))[field]
      end,
   })
   self.glances[self.glance] = true
   return self.glance
end

local function add_functions(self, f)
   function f.state(operator, key, limit)
      local name = name_of(self, "state", operator)
      if key ~= nil then
         local found = ask_key(self, name, key)
         self.answers:add("state", { value = copy(found and found.value) })
         note_stored_form(self, name)
         return found and found.value
      end
      local function read(reader) return reader:state(name) end
      if self.is_only_state and not display.is_for_programs() and can_glance(self, name) then
         return new_glance(self, name, limit, read)
      end
      return ask_stream(self, "state", name or "", read)
   end
   function f.state_details(operator)
      local name = name_of(self, "state_details", operator)
      return ask_stream(self, "state_details", name or "",
         function(reader) return reader:state(name, true) end)
   end
   for name, folder in pairs { dead_letters = "dead_letters", late_records = "late" } do
      f[name] = function(extra)
         if extra ~= nil then
            error(("%s: it takes no arguments; add :filter(...) to choose some"):format(name), 0)
         end
         return ask_stream(self, name, "", function(reader) return reader:rejected(folder) end)
      end
   end
   function f.stats()
      local answer = must(overview.ask(self.data, "stats"))
      self.figures[answer] = copy(answer)
      self.answers:add("stats", { value = self.figures[answer] })
      return answer
   end
end

--- @return table<function, function> for a function, what a statement calls in its place
local function printing_forms(self, f)
   return {
      [f.state] = function(operator, key, limit)
         if key ~= nil then return f.state(operator, key) end
         self.answers:add("state", {})
         print_state(self, name_of(self, "state", operator), limit)
      end,
      [f.stats] = function()
         self.answers:add("stats", {})
         print_stats(must(overview.ask(self.data, "stats")))
      end,
   }
end

local function extend_world(self, world, forms)
   local show, is_stream = world.show, world.is_stream
   world.env[PRINTING] = function(called) return forms[called] or called end
   function world.rewrite(_, text)
      engine.give_way(true)
      self.glance, self.is_only_state = nil, statements.is_only_call(text, "state")
      return statements.wrap(text, { state = true, stats = true }, PRINTING)
   end
   function world.end_text()
      self.reader:release()
      engine.give_way(false)
   end
   function world.is_stream(_, value)
      if not self.glances[value] then return is_stream(world, value) end
      return value == self.glance or value.node ~= nil
   end
   function world.show(_, value, ...)
      if forms[value] then
         forms[value]()
      elseif self.figures[value] then
         print_stats(copy(self.figures[value]))
      elseif value ~= nil and rawequal(value, self.glance) then
         getmetatable(value).print()
      else
         return show(world, value, ...)
      end
      return {}
   end
end

--- Add state, state_details, dead_letters, late_records and stats to the prompt's functions.
---@param f table<string, function>
---@param world table of tools/playground.lua
---@param data string the data directory, as messages name it
---@param reader AttachedReader
function M.add(f, world, data, reader)
   local self = {
      world = world, data = data, reader = reader, answers = world.attached.answers, noted = {},
      glances = setmetatable({}, { __mode = "k" }), figures = setmetatable({}, { __mode = "k" }),
      make = assert(load("return " .. reader_module.STREAM, "=state", "t", world.env))(),
   }
   add_functions(self, f)
   extend_world(self, world, printing_forms(self, f))
end

return M
