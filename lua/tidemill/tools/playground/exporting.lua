--- stream:export(path): writes all rows of a stream to one file.
---
--- The session only ever runs with its rows captured, so that it leaves no trace at its sources.
--- Its rows go to a draft. A second job reads the draft and writes the file with to_files, which
--- syncs it. Both happen in a hidden folder beside the file, so that a rename publishes it.
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local format_kinds = require "tidemill.api.format_kinds"
local found_format = require "tidemill.tools.found_format"
local json = require("tidemill.values.records").json
local launch_module = require "tidemill.tools.launch"
local literal = require "tidemill.tools.literal"
local options = require "tidemill.api.options"
local sample = require "tidemill.tools.sample"

local M = {}

local DRAFT_FORMAT = "json" -- in which the engine captures rows

local WRITER = [[
local job = require(%q).job("export", { batch_bytes = %q, keep = false, on_error = "fail" })
job:file_stream(%s, { format = %q, files = "draft" }):to_files(%s, %s)
return job]]

local SPLITTING = { "partition_by", "roll", "remote" } -- options for several files

---@param format string
local function fail(format, ...) error("export: " .. format:format(...), 0) end

---@param path string
---@param given table
---@return table options of to_files
local function choose_options(path, given)
   local chosen, ending = collections.merged(given), (path:match("%.(%w+)$") or ""):lower()
   for _, name in ipairs(SPLITTING) do
      if chosen[name] then fail("writes one file, so it has no option %s", name) end
   end
   chosen.replace = nil
   chosen.format = chosen.format or found_format.of_ending(ending) or ending
   if ending == "tsv" and not given.format then
      chosen.format, chosen.separator = found_format.of_ending("csv"), chosen.separator or "\t"
   end
   if chosen.format ~= DRAFT_FORMAT and not format_kinds.TABLES[chosen.format] then
      fail("the name must end in .json, .jsonl, .csv, .tsv or .parquet, and %s does not",
         options.show(path))
   end
   return chosen
end

---@param path string
---@param given table
local function check_free(path, given)
   if not engine.real_path(path) then return end
   if not engine.is_regular_file(path) then fail("%s is not a regular file", path) end
   if given.replace ~= true then
      fail("%s exists; export(%q, { replace = true }) replaces it", path, path)
   end
end

---@param folder string
---@param chosen table
---@return userdata launch
local function prepare_writer(folder, chosen)
   local ok, launch = pcall(launch_module.prepare, { path = "export", text = WRITER:format(
      editions.MODULES[editions.current().number or 1], sample.WHOLE_BATCH, literal.write(folder),
      DRAFT_FORMAT, literal.write(folder .. "/out"), literal.write(chosen)) })
   if not ok then fail("%s", (launch:gsub("^export:%d+: to_files: ", ""))) end
   return launch
end

--- Write the rows to the draft. The session may run more than once, and each run begins it again.
---@param folder string
---@param is_table boolean
---@param run function
---@return table found
local function write_draft(folder, is_table, run)
   local file, count
   local function check(ok, err) return ok or fail("cannot write the rows: %s", err) end
   local function open()
      if file then file:close() end
      file, count = check(io.open(folder .. "/draft", "wb")), 0
      return function(text)
         check(file:write(text))
         count = count + sample.count_lines(text)
      end
   end
   local ok, found = pcall(run, { "export", is_table }, { open_sink = open })
   local is_closed, err = true, nil
   if file then is_closed, err = file:close() end
   if not ok then error(found, 0) end
   check(is_closed, err)
   found.count = count
   local lost = tonumber(found.others.count[1] or 0) - count
   if lost > found.failed then fail("%d rows could not be read back from TMPDIR", lost) end
   return found
end

--- Give a table the columns that were found, with the types that the user has chosen.
---@param chosen table
---@param found table
local function set_columns(chosen, found)
   local columns, types = json.decode(found.others.columns[1]), chosen.types or {}
   local is_time = { window_start = found.has_window, window_end = found.has_window }
   for name in pairs(chosen.units or {}) do is_time[name] = true end
   local is_known = {}
   for _, column in ipairs(columns) do
      is_known[column[1]] = true
      column[2] = types[column[1]] or is_time[column[1]] and "time" or column[2]
   end
   for name in pairs(types) do
      if not is_known[name] then fail("types: no row has the field %s", options.show(name)) end
   end
   chosen.columns, chosen.types = columns, nil
end

---@param folder string
---@param chosen table
---@return string path of the file
local function convert(folder, chosen)
   local code, message, was_stopped = prepare_writer(folder, chosen):run {
      mode = "once", data = folder .. "/data", show_status = true, is_export = true,
   }
   if was_stopped then error("stopped", 0) end
   if code ~= 0 then fail("%s; nothing was written", message) end
   local names = {}
   for _, name in ipairs(engine.names(folder .. "/out")) do
      names[#names + 1] = found_format.is_seen(name) and name or nil
   end
   if #names ~= 1 then fail("the rows do not fit into one file; give each column a type") end
   return folder .. "/out/" .. names[1]
end

---@param folder string
---@param path string
---@param given table
---@param run function
---@return integer count
local function write(folder, path, given, run)
   local chosen = choose_options(path, given)
   prepare_writer(folder, chosen) -- checks the options before the input is read
   local needs_columns = format_kinds.TABLES[chosen.format] ~= nil and not chosen.columns
   local found = write_draft(folder, needs_columns, run)
   if found.count == 0 and not format_kinds.INPUTS[chosen.format] then
      fail("there are no rows, and so no columns; %s was not written", path)
   end
   if found.count > 0 and needs_columns then set_columns(chosen, found) end
   local written = found.count == 0 and folder .. "/draft" or convert(folder, chosen)
   check_free(path, given)
   local ok, err = os.rename(written, path)
   if not ok then fail("%s", err) end
   return found.count
end

---@param path string
---@return string folder an absolute path
local function make_folder_beside(path)
   local parent = path:match("^(.*/)") or "."
   local real = engine.real_path(parent) or fail("there is no folder %s", parent)
   for number = 1, math.huge do
      local folder = ("%s/.tidemill-export-%d"):format(real, number)
      local ok, err = engine.make_folder(folder)
      if ok then return folder end
      if not engine.real_path(folder) then fail("%s: %s", path, err:match(".*: (.*)")) end
   end
end

---@param path any
---@param given any options, or true for { replace = true }
---@param run fun(ending: any[], wanted: SampleWish): table runs the session
function M.export(path, given, run)
   given = given == true and { replace = true } or given or {}
   if type(path) ~= "string" or path == "" or path:find("%z") or type(given) ~= "table" then
      fail('write export("rows.csv"), or export("rows.csv", { replace = true })')
   end
   check_free(path, given)
   local folder = make_folder_beside(path)
   local ok, count = pcall(write, folder, path, given, run)
   engine.remove_temporary_folder(folder)
   if not ok then error(count, 0) end
   io.stdout:flush()
   engine.log("info", ("wrote %d row%s to %s"):format(count, count == 1 and "" or "s", path))
end

return M
