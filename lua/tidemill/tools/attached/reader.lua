--- Writes a job's states, windows and rejected records into folders that streams of the prompt read
--- (docs/internals/attach.md). All come from one snapshot until `release` is called.
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local launch_module = require "tidemill.tools.launch"
local printing = require "tidemill.tools.printing"
local steps = require "tidemill.compile.steps"
local timing = require "tidemill.api.timing"

local counted = printing.counted

local M = {}

--- Lua text that makes the stream of such a folder, in each Lua state.
M.STREAM = [[
function(job, found)
   local mill = require "tidemill"
   local rows = found.is_empty and job:queue_stream { {} }
      or job:file_stream(found.folder, { format = "json" })
   local key, value, window = "key", found.has_changes and "new" or "value", "window"
   local function value_of(e) local v = e[value] if v == nil then return mill.null end return v end
   if found.shape == "windows" and not found.has_changes then key, value, window = 1, 2, 3 end
   if found.is_wrapped then rows = rows:map(function(e) return e["tidemill.row"] or e end) end
   if found.shape == "pairs" then
      return rows:map_to_pair(function(e) return e[key], value_of(e) end)
   elseif found.shape == "windows" then
      rows = rows:event_time(function(e) return e[window].start_ms end, { unit = "ms" })
         :key_by(function(e) return e[key] end):map_values(value_of)
      local node = rows.node
      node.windowed, node.window, node.last_stage = true, found.window, node.input
      function node.bounds_of(e) local w = e[window] return w.start_ms, w.end_ms end
      return rows
   elseif found.hidden then
      return rows:map(function(e)
         local shown = {}
         for _, name in ipairs(mill.fields(e)) do shown[name] = e[name] end
         shown[found.hidden] = nil
         return shown
      end)
   end
   return found.has_changes and rows:map(value_of) or rows
end]]

---@class AttachedReader
---@field data string the job's data directory
---@field folder string? the job's working folder, if the prompt has another
---@field is_instance boolean? nil until the job has been asked
---@field spec_of fun(version: table): table makes the spec of a stored script
---@field snapshot userdata?
---@field batch number? of the snapshot
---@field older table<string, boolean>? the files of dead letters from before the snapshot
local Reader = {}
Reader.__index = Reader

---@param fields table data, folder and spec_of
---@return AttachedReader
function M.new(fields) return setmetatable(fields, Reader) end

---@return boolean
function Reader:in_cluster()
   if self.is_instance == nil then
      local figures = engine.ask(self.data, "stats", {})
      self.is_instance = figures and figures.instance ~= nil
   end
   return self.is_instance == true
end

local NO_ROOM = '; free some space, or ask for single keys with state("name", key) and scan("name")'

--- Pass on the results of a function of the engine, or raise its message.
local function must(result, other)
   if result then return result, other end
   error(other .. ((other:find(" space") or other:find("disk")) and NO_ROOM or ""), 0)
end

--- The next question gets a new snapshot.
function Reader:release()
   if self.snapshot then self.snapshot:close() end
   self.snapshot = nil
end

--- @return userdata? snapshot, string? why there is none
local function try_snapshot(self)
   if self.snapshot then return self.snapshot end
   self.older = {}
   for _, file in ipairs(engine.names(self.data .. "/dead_letters")) do
      self.older[file] = true
   end
   local snapshot, batch = engine.snapshot(self.data)
   if not snapshot then return nil, batch end
   self.snapshot, self.batch = snapshot, batch
   return snapshot
end

local function open_snapshot(self)
   if self:in_cluster() then
      error("a cluster has no snapshot of all its keys, so its state is not a stream. "
         .. 'state("name", key) and scan("name", after, count) ask the whole cluster', 0)
   end
   must(try_snapshot(self))
end

--- Load the script of the snapshot's batch, which need not be the prompt's.
---@param step string? as compile/steps.lua takes it
local function load_script(self, step)
   local own = editions.current()
   -- On this stack, the nodes that the planner adds would get the line of the typed entry.
   local ok, launch, plan = coroutine.resume(coroutine.create(function()
      local spec = self.spec_of(must(self.snapshot:script()))
      spec.steps = step
      function spec.own_call(chunk, handler) -- the guard of the typed entry covers it
         getfenv(chunk).print = function() end
         return xpcall(chunk, handler)
      end
      return launch_module.prepare(spec)
   end))
   editions.use(own) -- the typed entry goes on
   if ok then return launch, plan end
   error(("%s. state_details() reads what is stored without the script"):format(launch), 0)
end

--- The node of an operator or a named step, if the script must compute its rows.
---@return table? node
local function find_computed(self, name)
   local launch, plan = load_script(self)
   local id = self.snapshot:node_of(launch, name)
   for _, operator in ipairs(plan.operators) do
      local step = operator.node
      if not step.derived_name and (step.id == id or step.name == name) then
         local last = steps.last_node(step.job, step)
         if last.changes or step.id == id and last.windowed then return step end
      end
   end
end

--- The size and zone of a node's windows, as plain data.
---@return table?
local function describe_window(node)
   local window, plain = node.windowed and timing.window_of(node), {}
   if not window then return nil end
   for name, value in pairs(window) do
      if type(value) ~= "function" and type(value) ~= "table" then plain[name] = value end
   end
   plain.emit, plain.correct_for = "final", nil
   return plain
end

local function write_step(self, step, found)
   local node = steps.last_node(step.job, step)
   found.shape, found.has_changes = steps.shape_of(node), node.changes ~= nil
   local launch = load_script(self, steps.CURRENT .. "#" .. step.id)
   found.window = describe_window(node)
   return must(self.snapshot:write_step(found.folder, launch, node.windowed))
end

--- @return table counts, string the operator's name
local function write_state(self, name, has_details, found)
   local own, shows_rows = self.snapshot:find(name)
   local node = not has_details and not (own and shows_rows) and (own or name)
      and find_computed(self, own or name)
   if node then return write_step(self, node, found), own or name end
   found.shape = has_details and "records" or "pairs"
   return must(self.snapshot:write_keys(found.folder, name, has_details)), own
end

local function report(self, name, counts)
   engine.log("info", ("state %q: %s after batch %.0f"):format(name, counted(counts.rows, "row"),
      self.batch))
   if counts.only_held > 0 then
      engine.log("warn", ("left out: %s without a value, whose records wait for the watermark; see "
         .. "state_details(%q)"):format(counted(counts.only_held, "key"), name))
   end
   if counts.failed > 0 then
      engine.log("warn", ("left out: %s for which a function of the script failed; "
         .. "state_details(%q) has what is stored"):format(counted(counts.failed, "row"), name))
   end
end

--- @param name string? of an operator with state, or of a step with changing rows
--- @param has_details boolean? all that is stored of each key, in place of the rows
--- @return table found for M.STREAM
--- @return userdata files the folder exists until this is collected
function Reader:state(name, has_details)
   open_snapshot(self)
   local files, folder = must(engine.rows_folder(self.data))
   local found = { folder = folder }
   local ok, counts, own = pcall(finding.in_folder, self.folder, write_state, self, name,
      has_details, found)
   if not ok then
      files:close()
      error(counts, 0)
   end
   report(self, own, counts)
   if counts.rows == 0 and found.window and not found.has_changes then
      engine.log("info", ("only open windows give rows; state_details(%q) has what is stored")
         :format(own))
   end
   found.is_wrapped = counts.wrapped > 0
   found.is_empty = counts.rows == 0 -- an empty file gives no batch, and so no count of 0
   return found, files
end

--- Letters that were moved here from another job have that job's batch numbers.
local function is_in_snapshot(self, file)
   local batch = tonumber(file:match("^part%-%x+%-(%d+)%-")) or 0
   return file:find("^part%-") and (batch <= self.batch or self.older[file])
end

--- The job gives a batch's file its name only after the commit (pipeline/output/files/part.h). Do
--- that now for the links, so that none of the snapshot's batches is missing.
local function name_waiting_files(folder)
   for _, hidden in ipairs(engine.names(folder)) do
      local store = hidden:match("^%.tidemill%-(%x+)")
      for _, file in ipairs(store and engine.names(folder .. "/" .. hidden) or {}) do
         local batch = file:match("^epoch%-%d+%-(%d+)$")
         if batch then
            assert(os.rename(("%s/%s/%s"):format(folder, hidden, file),
               ("%s/part-%s-%s-0000.json"):format(folder, store, batch)))
         end
      end
   end
end

--- The files are linked, so a retry does not take them from the stream.
---@param name "dead_letters"|"late" a folder of the data directory
---@return table found, userdata files
function Reader:rejected(name)
   local path = self.data .. "/" .. name
   if self:in_cluster() then
      error(("each instance of a cluster keeps its own records. mill.file(%q) reads those of this "
         .. "instance; stats() counts those of all"):format(path), 0)
   end
   local function need(result, other)
      if result then return result, other end
      error(other == "stopped" and other
         or ("%s; mill.file(%q) reads the files without a snapshot"):format(other, path), 0)
   end
   need(try_snapshot(self))
   local files, folder = need(engine.rows_folder(self.data, path))
   name_waiting_files(folder)
   local is_empty = true
   for _, file in ipairs(engine.names(folder)) do
      if is_in_snapshot(self, file) then is_empty = false else os.remove(folder .. "/" .. file) end
   end
   return { folder = folder, hidden = "retry", is_empty = is_empty }, files
end

return M
