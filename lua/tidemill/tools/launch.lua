--- Brings a script into the engine: reads its file, runs it in the control state, makes the plan,
--- and gives C what it needs to run the job.
local engine = require "tidemill.engine"
local abi = require "tidemill.abi"
local beside = require "tidemill.api.beside"
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local mistakes = require "tidemill.tools.mistakes"
local options = require "tidemill.api.options"
local script_text = require "tidemill.api.script_text"
local description = require "tidemill.compile.description"
local script = require "tidemill.compile.script"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

local M = {}

local ENOENT, ENOTDIR = 2, 20

--- Write a whole file.
---@param mode string? of io.open
---@return string? err, boolean? was_opened: the file may have a part of the text
function M.write_file(path, text, mode)
   local file, err = io.open(path, mode or "wb")
   if not file then return err end
   local _, unwritten = file:write(text)
   local _, unclosed = file:close()
   err = unwritten or unclosed
   return err and ("%s: %s"):format(path, err), true
end

--- Read a whole script.
---@param is_binary boolean? its bytes stay as they are
---@return string? text, string? err, boolean? is_unreadable: the file may exist nevertheless
function M.read_file(path, is_binary)
   local file, err, code = io.open(path, "rb")
   if not file then return nil, err, code ~= ENOENT and code ~= ENOTDIR end
   local text, read_err = file:read("*a")
   file:close()
   if not text then return nil, ("%s: %s"):format(path, read_err or "cannot be read"), true end
   return is_binary and text or script_text.decode(text)
end

local function add_queue(launch, index, node)
   local b = ffi.cast("struct buffer *", launch:value())
   for n, batch in ipairs(node.batches) do
      C.mill_buffer_clear(b)
      C.mill_pack_array(b, #batch)
      for i = 1, #batch do
         local ok, err = pcall(values.pack, b, batch[i], 1)
         if not ok then
            error(("%s: batch %d, element %d: %s"):format(node.line, n, i, err), 0)
         end
      end
      if C.mill_buffer_failed(b) then
         error(("%s: batch %d is too large"):format(node.line, n), 0)
      end
      launch:add_batch(index)
   end
end

--- Give a stage its initial state, which is {key = value} or a list of {key, value}.
---@param node table {initial=, version=, line=}
function M.add_initial(launch, index, node)
   launch:begin_initial(index, node.version)
   local kb = ffi.cast("struct buffer *", launch:key())
   local vb = ffi.cast("struct buffer *", launch:value())
   local seen = {}
   local function add(k, v, element)
      C.mill_buffer_clear(vb)
      local ok, err = pcall(function()
         values.key(kb, k)
         values.pack(vb, v, 1)
      end)
      if not ok then error(("%s: initial: %s"):format(node.line, err), 0) end
      local key = launch:key_text()
      if seen[key] then
         error(("%s: initial: element %s has the key of element %s")
            :format(node.line, element, seen[key]), 0)
      end
      seen[key] = element
      launch:add_initial(index)
   end
   if values.list_length(node.initial) then
      for i, pair in ipairs(node.initial) do
         if type(pair) ~= "table" or values.list_length(pair) ~= 2 then
            error(("%s: initial: element %d is not {key, value}"):format(node.line, i), 0)
         end
         add(pair[1], pair[2], i)
      end
   else
      for k, v in pairs(node.initial) do add(k, v, options.show(k)) end
   end
end

--- Return the source text of a script's function. The store tells two operators apart by this text,
--- if they changed places in the script (flow/identity.h).
local function function_text(spec, f)
   if type(f) ~= "function" then return nil end
   local info = debug.getinfo(f, "S")
   local text = info.source == "@" .. spec.path and spec.text
   for _, module in pairs(spec.modules) do
      text = text or info.source == "@" .. module.path and module.text
   end
   local lines, number = {}, 0
   for line in (text or ""):gmatch("([^\n]*)\n?") do
      number = number + 1
      if number > info.lastlinedefined then break end
      if number >= info.linedefined then lines[#lines + 1] = line:match("^%s*(.-)%s*$") end
   end
   return lines[1] and table.concat(lines, "\n")
end

local function describe(spec, made)
   local described = description.of(made)
   for i, operator in ipairs(made.operators) do
      local node = operator.node
      if node.output or node.stage then
         described.operators[i].content = function_text(spec, node.fn)
      end
   end
   return described
end

--- What may be a mistake in a script that can run. @return list of texts
function M.warnings(plan, spec)
   local list, edition = {}, plan.job.edition
   local is_strict = editions.is_strict(edition) -- then M.plan has refused the mistakes
   for i, label in ipairs(is_strict and {} or plan.unused) do
      list[i] = ("%s leads to no output and is not run"):format(label)
   end
   for name in pairs(spec.args) do
      if not spec.asked[name] then
         list[#list + 1] = ("--set %s: the script does not use it"):format(name)
      end
   end
   for _, text in ipairs(doubts.notes_of(plan)) do
      if not (is_strict and edition.hints[text]) then list[#list + 1] = text end
   end
   if is_strict then return list end
   for _, mistake in ipairs(mistakes.find_all(plan, spec)) do list[#list + 1] = mistake.text end
   local lint = require "tidemill.tools.lint"
   for _, text in ipairs(lint.captured_warnings(plan)) do list[#list + 1] = text end
   return list
end

--- The message for a script that was copied without the files that come with it.
---@param only_tables boolean? the sources are not read, as in tests
---@return string? nil if no file is missing
function M.missing_files(plan, spec, only_tables)
   local lines = {}
   for _, needed in ipairs(beside.needed(spec, plan, only_tables)) do
      local is_there = needed.in_release and engine.real_path(needed.in_release)
      if not is_there and not engine.real_path(needed.path) and ffi.errno() == ENOENT then
         local given = needed.given
         local other_way = given.argument and ("  (or give --set %s=PATH%s)"):format(given.argument,
            given.path == needed.path and "" or " in place of " .. given.path)
         lines[#lines + 1] = "\n   " .. needed.path .. (other_way or "")
      end
   end
   return lines[1] and ("%s lacks files that belong beside it; copy them from where the script "
      .. "came, or create them:%s"):format(spec.path, table.concat(lines))
end

--- Programs are looked for beside the script.
local function set_folders(spec, made)
   for _, source in ipairs(made.sources) do
      local settings = source.node.settings
      if settings and settings.folder then
         settings.folder = (spec.canonical or spec.path):match("^(.*/)") or ""
      end
   end
end

--- Plan a script, and refuse it if its edition does. The prompt's input has an end, and its user
--- sees each result, so it warns instead (playground/runs.lua).
---@param spec table with `is_typed` if the prompt has made it of its entries
---@param is_moving boolean? find what v2 would refuse, whatever the edition is
---@return table plan
function M.plan(spec, is_moving)
   local made = script.plan(spec)
   if spec.is_typed or rawget(made.job, "prompt") then return made end
   if is_moving or editions.is_strict(made.job.edition) then
      require("tidemill.tools.lint").find_refusals(spec, made)
   end
   editions.check(made.job.edition)
   return made
end

local function prepare(spec)
   for _, field in ipairs { "modules", "args", "overrides" } do spec[field] = spec[field] or {} end
   spec.read_file = M.read_file
   spec.call = spec.own_call or engine.call_loader
   local made = M.plan(spec)
   if made.cluster then spec.allow = spec.allowed end -- what scripts of other instances may use
   spec.canonical = spec.read_from and engine.real_path(spec.read_from)
      or engine.real_path(spec.path)
   set_folders(spec, made)
   local ok, launch = pcall(engine.launch, spec, describe(spec, made))
   if not ok then error(("%s: %s"):format(spec.path, launch), 0) end
   for i, source in ipairs(made.sources) do
      if source.node.batches then add_queue(launch, i, source.node) end
   end
   for i, stage in ipairs(made.stages) do
      if stage.node.initial then M.add_initial(launch, i, stage.node) end
   end
   return launch, made
end

--- Load a script and make it ready to run.
---@param spec table see tidemill.compile.script; path and text at least
---@return userdata launch, table plan
function M.prepare(spec)
   -- Made in advance: a failure leaves no memory. The limit is CONTROL_BYTES_MAX of main.c.
   local too_large = ("%s: loading the script needs more than 1024 MiB of memory"):format(spec.path)
   local ok, launch, made = pcall(prepare, spec)
   if not ok then error(launch == "not enough memory" and too_large or launch, 0) end
   return launch, made
end

return M
