--- `tidemill history JOB` lists the versions of a job's script and what has happened in its past,
--- shows what changed in the text, and checks that the past is repeatable.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local attachments = require "tidemill.api.attachments"
local finding = require "tidemill.tools.finding"
local diff = require "tidemill.tools.diff"
local printing = require "tidemill.tools.printing"

local M = {}

local COLOURS = { ["-"] = 31, ["+"] = 32, ["@"] = 36 }

-- The list

local function sorted_names(a, b) return collections.sorted_keys(collections.merged(a, b)) end

--- What changed in --set or --option since the version before, as a user would write it.
local function print_values(option, values, before)
   for _, name in ipairs(sorted_names(values, before)) do
      local new, old = values[name], before[name]
      if new and old and new ~= old then
         printing.line(("   %s %s=%s (before: %s)"):format(option, name, new, old))
      elseif new and not old then
         printing.line(("   %s %s=%s"):format(option, name, new))
      elseif old and not new then
         printing.line(("   no %s %s (before: %s)"):format(option, name, old))
      end
   end
end

local function print_allowed(allow, before)
   local now, old = table.concat(allow, ", "), table.concat(before, ", ")
   if now ~= old then
      printing.line(now == "" and ("   no --allow (before: %s)"):format(old)
         or "   --allow " .. now)
   end
end

local function print_version(number, version, before)
   local time = version.time and printing.time(version.time)
   local epoch = version.epoch and "from batch " .. version.epoch
   printing.line(("%-2d  %s  %s  %s"):format(number, time or "time not known     ",
      epoch or "batch not known", printing.short_path(version.path)))
   if not version.set then return end
   print_values("--set", version.set, before.set or {})
   print_values("--option", version.option, before.option or {})
   print_allowed(version.allow, before.allow or {})
   if version.values_before then
      printing.line(("   it has these values from batch %d on"):format(
         version.values_before.replaced_in))
   end
end

local function describe_script(entry)
   local words = { entry.version and "version " .. entry.version
      or "a version that is no longer stored", printing.short_path(entry.path) }
   for _, name in ipairs(sorted_names(entry.set)) do
      words[#words + 1] = ("--set %s=%s"):format(name, entry.set[name])
   end
   return table.concat(words, "  ")
end

local function describe_batches(entry)
   if entry.kind == "script" and not entry.to then return ("from batch %d"):format(entry.batch) end
   return entry.to and entry.to > entry.batch and ("batches %d to %d"):format(entry.batch, entry.to)
      or ("batch %d"):format(entry.batch)
end

local function print_past(past)
   printing.line("")
   printing.line(("The past goes back to %s, %s:"):format(printing.time(past.time),
      past.is_whole and "the job's first batch" or ("batch %d"):format(past.batch)))
   local rows = {}
   for i, entry in ipairs(past.entries) do
      rows[i] = { "  ", printing.time(entry.time), describe_batches(entry),
         entry.text or describe_script(entry) }
   end
   printing.columns(rows)
   if past.gone then printing.line("Earlier batches cannot be run again: " .. past.gone) end
end

--- Attach the past to the newest version, and number each entry with the version that ran.
--- @return table? past, string? why not
local function read_past(data, versions)
   local past, err = engine.past(data)
   local numbers = {}
   for number, version in ipairs(versions) do
      numbers[version.hash or ""], version.hash = number, nil
   end
   for _, entry in ipairs(past and past.entries or {}) do entry.version = numbers[entry.hash] end
   if versions[1] then versions[1].past = past end
   return past, err
end

local function list(data, options)
   local versions, err, code = engine.ask(data, "history", {})
   if not versions then return code, err end
   for number, version in ipairs(versions) do
      table.sort(version.allow or {})
      version.number = number
   end
   local past, why_not = read_past(data, versions)
   for number, version in ipairs(versions) do
      if options.json then
         printing.json(version)
      else
         print_version(number, version, versions[number + 1] or {})
      end
   end
   if options.json then return end
   if past then print_past(past) end
   if why_not then engine.log("info", why_not) end
end

-- The check

local function check(data, options)
   local done, err, code = engine.check_past(data, options.since, options.run_unsafe)
   if not done then return code, err end
   if options.json then return printing.json(done) end
   printing.line(("The past is repeatable from %s, batch %d, on: %.0f records give the same %.0f "
      .. "rows."):format(printing.time(done.time), done.batch, done.records, done.rows))
end

-- The difference

--- The path of a module from the folder of the script that requires it.
local function module_path(name, path)
   local file = name:gsub("%.", "/") .. ".lua"
   return path:sub(-#file) == file and file or file:gsub("%.lua$", "/init.lua")
end

--- A line that stands for a binary file in a difference.
---@param bytes string
---@return string
local function summary_of(bytes)
   local hash = require("tidemill.abi").C.mill_hash(bytes, #bytes)
   return ("(%d bytes, with the hash %x)\n"):format(#bytes, hash)
end

--- The texts of a version by their paths from the script's folder.
local function texts_of(version)
   local texts = { [version.path:match("[^/]*$")] = version.text }
   for name, module in pairs(version.modules) do
      local file, text = attachments.file_of(name), module.text
      texts[file or module_path(name, module.path)] = file and text and summary_of(text) or text
   end
   return texts
end

local function name_of(number) return number == 0 and "the file" or "version " .. number end

--- Add the lines of a file's difference. @param old, new its texts; nil if the file is absent
local function add_file(lines, path, old, new, number)
   local hunks = diff.unified(old or "", new or "")
   if #hunks == 0 and old and new then return end
   lines[#lines + 1] = old and ("--- %s\tversion %d"):format(path, number + 1) or "--- /dev/null"
   lines[#lines + 1] = new and ("+++ %s\t%s"):format(path, name_of(number)) or "+++ /dev/null"
   for _, line in ipairs(hunks) do lines[#lines + 1] = line end
end

--- Print a difference as text.
local function print_lines(lines)
   local is_coloured = engine.is_terminal() and not os.getenv("NO_COLOR")
   for _, line in ipairs(lines) do
      printing.coloured("stdout", is_coloured and COLOURS[line:sub(1, 1)], printing.visible(line))
      io.stdout:write("\n")
   end
end

--- Read version 0: the newest version's files as they are now, which a reload would read.
local function read_files(data)
   local version, err, code = engine.ask(data, "history", { number = 1 })
   if not version then return nil, err, code end
   local folder = finding.notes(data).folder or (engine.ask(data, "status", {}) or {}).folder
   local function read(path)
      local is_from_job = folder and folder ~= "" and not path:find("^/")
      path = is_from_job and folder .. "/" .. path or path
      if not engine.is_regular_file(path) then return nil end
      return (require("tidemill.tools.launch").read_file(path))
   end
   local path = finding.script_of(data, version.path)
   local files = { path = version.path, text = read(path), modules = {} }
   if not files.text then return nil, ("cannot read %s"):format(path), 2 end
   for name, module in pairs(version.modules) do
      files.modules[name] = { path = module.path, text = read(module.path) }
   end
   return files
end

local function show_difference(data, options)
   local number, lines = options.diff, {}
   local new, err, code
   if number == 0 then
      new, err, code = read_files(data)
   else
      new, err, code = engine.ask(data, "history", { number = number })
   end
   if not new then return code, err end
   local old
   old, err, code = engine.ask(data, "history", { number = number + 1 })
   if not old then return code, ("nothing to compare version %d with: %s"):format(number, err) end
   local old_texts, new_texts = texts_of(old), texts_of(new)
   for _, path in ipairs(sorted_names(old_texts, new_texts)) do
      add_file(lines, path, old_texts[path], new_texts[path], number)
   end
   if options.json then
      lines[#lines + 1] = lines[1] and "" -- the diff ends with a newline
      printing.json { number = number, diff = table.concat(lines, "\n") }
   else
      print_lines(lines)
   end
end

--- @param options table data, and diff = N or nil, check, since, run_unsafe, json
--- @return integer? exit code, string? message
function M.main(options)
   if options.check and options.diff then return 2, "history: give --check or --diff, not both" end
   if not options.check and (options.since or options.run_unsafe) then
      return 2, "history: --since and --run-unsafe go with --check"
   end
   local command = options.check and check or options.diff and show_difference or list
   return command(options.data, options)
end

return M
