--- What can be typed at the prompt of `tidemill attach`: looks into a running job, and changes of
--- its script. The prompt's Lua runs here; the job only answers requests, so nothing that is typed
--- can harm it.
local engine = require "tidemill.engine"
local json = require("tidemill.values.records").json
local looking = require "tidemill.tools.looking"
local reload = require "tidemill.tools.reload"

local M = {}

local HELP = {
   { "stats", "stats()", "what each operator does with its records, and the last batch" },
   { "errors", "errors()", "why records failed or were late" },
   { "why", "why()", "why windows stay open or batches are slow" },
   { "why", 'why("map")', "what happens to an operator's records" },
   { "peek", 'peek("map", 5)', "what a step gives for the latest records; peek() shows all" },
   { "trace", 'trace("a line")', "what each step gives for one record" },
   { "trace", 'trace("log", "a line")', "the same, for the source with this name" },
   { "state", 'state("total", "ann")',
      "the state of a key, as a value; without a key, the first states" },
   { "explain", "explain()", "the job's loops, and what LuaJIT compiles of them" },
   { "scan", 'scan("total", "ann", 5)', "the states after a key; scan() shows the first" },
   { "pause", "pause()", "stops taking input after the current batch" },
   { "resume", "resume()", "takes input again" },
   { "reload", "reload()", 'reloads the script; reload("other.lua") loads another one' },
   { "undo", "undo()", "goes back to the previous version of the script; undo(3) to version 3" },
   { "history", "history()", "the versions of the script" },
}

local Attached = {}
Attached.__index = Attached

--- Run a command that prints its answer. @return nothing, so that the prompt shows nothing more
local function print_answer(f, options, ...)
   local code, text = f(options, ...)
   if code and code ~= 0 then error(text or "the job did not answer", 0) end
   if text then io.stdout:write(text, "\n") end
end

--- The functions by their names.
local function make_functions(data)
   local function ask(method, request)
      local answer, err = engine.ask(data, method, request)
      if answer == nil then error(err, 0) end
      return answer
   end
   local f = {}
   for _, name in ipairs { "stats", "errors", "why", "pause", "resume" } do
      f[name] = function(operator)
         print_answer(looking[name], { data = data, operator = operator })
      end
   end
   function f.peek(step, limit)
      print_answer(looking.peek, { data = data, step = step, limit = limit or 10 })
   end
   --- trace(record), trace(record, number of its source), or trace(name of its source, record)
   function f.trace(record, source)
      if type(source) == "string" then record, source = source, record end
      print_answer(looking.trace, { data = data, record = tostring(record), source = source or 1 })
   end
   function f.state(operator, key, limit)
      if key == nil then
         return print_answer(looking.state, { data = data, operator = operator,
            limit = limit or 10 })
      end
      local found = ask("state", { operator = operator, key = key })
      return found[1] and found[1].value
   end
   function f.scan(operator, after, limit)
      print_answer(looking.state, { data = data, operator = operator,
         after = after ~= nil and json.encode(after) or nil, limit = limit or 10 })
   end
   --- It runs the script on a sample of its input in this process.
   function f.explain()
      local now, err = engine.ask(data, "history", { number = 1 })
      if not now then error(err, 0) end
      local allow = {}
      for _, name in ipairs(now.allow or {}) do allow[name] = true end
      print_answer(require("tidemill.tools.explain").show, { path = now.path, text = now.text,
         modules = now.modules, args = now.set or {}, overrides = now.option or {}, allow = allow,
         time_ms = os.time() * 1000 })
   end
   function f.reload(script) print_answer(reload.main, { data = data }, { script = script }) end
   function f.undo(number)
      print_answer(reload.main, { data = data }, { stored = number or 2 })
   end
   function f.history() print_answer(require("tidemill.tools.history").main, { data = data }) end
   return f
end

local LIBRARIES = { "assert", "error", "ipairs", "math", "next", "pairs", "pcall", "select",
   "string", "table", "tonumber", "tostring", "type", "unpack" }

--- @param data string the job's data directory
--- @return table the world of tools/prompt.lua
function M.new(data)
   local self = setmetatable({ name = "prompt", line = 1, env = {}, commands = {} }, Attached)
   for _, name in ipairs(LIBRARIES) do self.env[name] = _G[name] end
   self.env.print = print
   for name, f in pairs(make_functions(data)) do
      self.env[name], self.commands[f] = f, true
   end
   return self
end

function Attached.keep() end
function Attached.answer() return {} end
function Attached.is_stream() return false end

function Attached.line_of(_, number, current)
   for line in (current .. "\n"):gmatch("([^\n]*)\n") do
      number = number - 1
      if number == 0 then return line end
   end
end

--- The name of a function alone calls it: stats.
function Attached:show(value)
   if not self.commands[value] then return nil end
   value()
   return {}
end

function Attached.help(name)
   local lines = {}
   for _, topic in ipairs(HELP) do
      if name == nil or name == "" or name == topic[1] then
         lines[#lines + 1] = ("%-24s%s"):format(topic[2], topic[3])
      end
   end
   if #lines == 0 then return { ("there is no %s here; ? lists the commands"):format(name) } end
   return lines
end

--- The next five are for completion.lua.
function Attached.topics()
   local names = {}
   for i, topic in ipairs(HELP) do names[i] = topic[1] end
   return names
end

function Attached.paths() return {} end
function Attached.options() return {} end
function Attached.fields() return {} end

function Attached.methods(_, value)
   local names = {}
   for name in pairs(type(value) == "string" and string or {}) do names[#names + 1] = name end
   table.sort(names)
   return names
end

--- `tidemill attach JOB`
---@param options table data, execute, plain
---@return integer exit code, string? message
function M.main(options)
   local status, err, code = engine.ask(options.data, "status", {})
   if not status then return code, err end
   engine.log("info", ("%s runs %s, at batch %.0f. ? lists the commands"):format(status.job,
      status.script, status.epoch))
   return require("tidemill.tools.repl").converse(M.new(options.data), options)
end

return M
