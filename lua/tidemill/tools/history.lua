--- `tidemill history JOB` lists the versions of a job's script, and shows what changed in the text.
local engine = require "tidemill.engine"
local diff = require "tidemill.tools.diff"
local printing = require "tidemill.tools.printing"

local M = {}

local COLOURS = { ["-"] = 31, ["+"] = 32, ["@"] = 36 }

-- The list

local function sorted_names(...)
   local names, seen = {}, {}
   for i = 1, select("#", ...) do
      for name in pairs((select(i, ...))) do
         if not seen[name] then names[#names + 1] = name end
         seen[name] = true
      end
   end
   table.sort(names)
   return names
end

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
end

local function list(data, options)
   local versions, err, code = engine.ask(data, "history", {})
   if not versions then return code, err end
   for number, version in ipairs(versions) do
      table.sort(version.allow or {})
      version.number = number
   end
   for number, version in ipairs(versions) do
      if options.json then
         printing.json(version)
      else
         print_version(number, version, versions[number + 1] or {})
      end
   end
end

-- The difference

--- The path of a module from the folder of the script that requires it.
local function module_path(name, path)
   local file = name:gsub("%.", "/") .. ".lua"
   return path:sub(-#file) == file and file or file:gsub("%.lua$", "/init.lua")
end

--- The texts of a version by their paths from the script's folder.
local function texts_of(version)
   local texts = { [version.path:match("[^/]*$")] = version.text }
   for name, module in pairs(version.modules) do
      texts[module_path(name, module.path)] = module.text
   end
   return texts
end

--- Add the lines of a file's difference. @param old, new its texts; nil: there is none
local function add_file(lines, path, old, new, number)
   local hunks = diff.unified(old or "", new or "")
   if #hunks == 0 and old and new then return end
   lines[#lines + 1] = old and ("--- %s\tversion %d"):format(path, number + 1) or "--- /dev/null"
   lines[#lines + 1] = new and ("+++ %s\tversion %d"):format(path, number) or "+++ /dev/null"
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

local function show_difference(data, options)
   local number, lines = options.diff, {}
   local new, err, code = engine.ask(data, "history", { number = number })
   if not new then return code, err end
   local old
   old, err, code = engine.ask(data, "history", { number = number + 1 })
   if not old then return code, ("nothing to compare version %d with: %s"):format(number, err) end
   local old_texts, new_texts = texts_of(old), texts_of(new)
   for _, path in ipairs(sorted_names(old_texts, new_texts)) do
      add_file(lines, path, old_texts[path], new_texts[path], number)
   end
   if options.json then
      lines[#lines + 1] = lines[1] and "" -- it ends with a newline
      printing.json { number = number, diff = table.concat(lines, "\n") }
   else
      print_lines(lines)
   end
end

--- @param options table data, and diff = N or nil, json
--- @return integer? exit code, string? message
function M.main(options)
   return (options.diff and show_difference or list)(options.data, options)
end

return M
