--- Stands in for "tidemill.engine", which only the program has: notes what the Lua half tells it,
--- and answers as a spec says. Require it before the modules that need an engine.
local half = require "half"

local M = { version = "1.2.3", launches = {}, answers = {} }

local Launch = {}
Launch.__index = Launch

function Launch:key() return self.key_buffer.pointer end
function Launch:value() return self.value_buffer.pointer end
function Launch:key_text() return self.key_buffer.text() end
function Launch:value_text() return self.value_buffer.text() end

function Launch:add_batch(source)
   table.insert(self.batches, { source, self.value_buffer.text() })
end

function Launch:begin_initial(_, version)
   self.initials, self.version = {}, version
end

function Launch:add_initial(stage)
   table.insert(self.initials, { stage, self.key_buffer.text(), self.value_buffer.text() })
end

--- answers.run = {exit code, message}
function Launch:run(options)
   self.options = options
   return unpack(M.answers.run or { 0 })
end

--- answers.open = what is wrong
function Launch:open(options)
   self.options = options
   if M.answers.open then error(M.answers.open, 0) end
end

--- answers.steps = list of rows by output, or of messages; the job ends after them
function Launch:step(reader)
   self.step_count = self.step_count + 1
   local answer = (M.answers.steps or {})[self.step_count] or {}
   if type(answer) == "string" then return nil, answer end
   for output, text in ipairs(reader and answer or {}) do reader(output, text) end
   local is_over = self.step_count > #(M.answers.steps or {})
   return answer, 1000 * self.step_count, answer.ended or is_over and "finished" or nil
end

function Launch.finish() end

function Launch:restart() self.restarts = (self.restarts or 0) + 1 end

--- answers.state = function(request), which gives a list of {key = JSON text, value =}, or nil and
--- a message
function Launch:state()
   require("tidemill.values.values").unpack = require "msgpack_reader"
   local msgpack = require("tidemill.values.records").msgpack
   local found, err = M.answers.state(msgpack.decode(self.value_buffer.text()))
   return found and msgpack.encode(found), err
end

function Launch:trace_report() return M.answers.trace_report or "" end

function Launch:close() self.is_closed = true end

function M.launch(spec, description)
   local launch = setmetatable({
      spec = spec, description = description, batches = {}, initials = {}, step_count = 0,
      key_buffer = half.buffer(half.limit("LIMIT_KEY_BYTES_MAX")), value_buffer = half.buffer(),
   }, Launch)
   table.insert(M.launches, launch)
   return launch
end

function M.is_regular_file(path) return path ~= "/dev/zero" end
function M.real_path(path) return "/real/" .. path end
function M.services() return "/services" end
function M.running_jobs() return M.answers.running or {}, {} end
function M.act_as_owner() return false end
function M.stay_owner() end
function M.leave_owner() end
function M.with_reach(_, f, ...) return f(...) end
function M.set_variable() end

--- answers.places = {[data] = what engine.look_at gives}
function M.look_at(data) return (M.answers.places or {})[data] end

function M.past() return M.answers.past end

local PREFIX = { error = "", warn = "warning: ", info = "", debug = "debug: " }
local RANK = { error = 1, warn = 2, info = 3, debug = 4 }

--- answers.jobs = list
function M.jobs(root)
   M.root = root
   return M.answers.jobs or {}
end

--- answers.is_folder
function M.is_folder() return M.answers.is_folder or false end

--- answers.run_folder = {exit code, message}
function M.run_folder(path, arguments, http)
   M.folder = { path = path, arguments = arguments, http = http }
   return unpack(M.answers.run_folder or { 0 })
end

function M.supervise(parent, folder) M.supervisor = { parent, folder } end

function M.log_as(level, format, script)
   M.level, M.format, M.script = level, format, script
end

function M.dismiss_doubts() end
function M.keep_log() end
function M.take_log() return {} end

function M.log(level, text)
   if RANK[level] > RANK[M.level or "info"] then return end
   io.stderr:write("tidemill: ", PREFIX[level], text, "\n")
end

--- answers.stop = {exit code, message}
function M.stop(data)
   M.stopped = data
   return unpack(M.answers.stop or { 0 })
end

function M.now_ms() return 1500 end

--- answers.saves = how often the script is saved
function M.wait_for_save(paths)
   M.awaited = paths
   M.answers.saves = (M.answers.saves or 0) - 1
   return M.answers.saves >= 0
end

--- answers.history = {[number] = a version}, [0] the list; others are not kept
local function find_version(number)
   local version = (M.answers.history or {})[number]
   if version then return version end
   return nil, ("there is no version %d"):format(number), 2
end

--- answers.ask = {what engine.ask gives}, or answers.by_verb = {[verb] = answer};
--- answers.progress = list of texts
function M.ask(data, verb, fields, on_progress)
   M.asked = { data = data, verb = verb, fields = fields }
   if verb == "history" then return find_version(fields.number or 0) end
   for _, text in ipairs(M.answers.progress or {}) do on_progress(text) end
   if M.answers.by_verb then return M.answers.by_verb[verb] end
   return unpack(M.answers.ask or { 7 })
end

--- answers.stored = {what engine.stored gives}
function M.stored(data, number)
   M.asked_stored = { data, number }
   return unpack(M.answers.stored)
end

--- answers.backup
function M.backup(options)
   M.copied = { options.data, options.folder }
   return M.answers.backup
      or { path = options.folder, batch = 7, shared = 0, removed = 0, others = 0, findings = {} }
end

--- answers.names
function M.names() return M.answers.names or {} end

--- Ctrl-C stops nothing here.
function M.call_typed(f, handler) return xpcall(f, handler) end

M.call_loader = xpcall

--- It stands still.
function M.clock() return 0 end

--- answers.width
function M.terminal_width() return M.answers.width or 80 end

--- answers.lines = what is typed, in turn; nil at the end
function M.line_editor(history, complete)
   M.history, M.complete, M.remembered = history, complete, {}
   return {
      read = function(_, prompt)
         io.stdout:write(prompt)
         return table.remove(M.answers.lines, 1)
      end,
      remember = function(_, entry) table.insert(M.remembered, entry) end,
   }
end

function M.is_interactive() return M.answers.lines ~= nil end

function M.set_colour(stream, code) io[stream]:write(("\27[%dm"):format(code)) end

function M.is_terminal() return M.answers.is_terminal or false end

function M.failpoints() return M.answers.failpoints or {} end

package.loaded["tidemill.engine"] = M

function M.is_running() return true end

return M
