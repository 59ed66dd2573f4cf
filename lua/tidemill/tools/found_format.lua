--- Finds the format of a file from its name and its first lines, as mill.file needs it.
--- How a file is packed and encoded is the engine's to find (format/coding/file_format.h).
local abi = require "tidemill.abi"
local format_kinds = require "tidemill.api.format_kinds"
local C = abi.C

local M = {}

local SAMPLES = format_kinds.code("samples")

local FORMATS = {} -- by the ending of a file's name
for name, can in pairs(format_kinds.INPUTS) do
   for _, ending in ipairs(can.file_endings or {}) do FORMATS[ending] = name end
end

---@param ending string such as "jsonl"
---@return string? format
function M.of_ending(ending) return FORMATS[ending] end

local WILDCARDS = { ["*"] = ".*", ["?"] = ".", ["["] = "[", ["]"] = "]" }

--- Whether the option `files` chooses a name.
local function is_chosen(name, files)
   for _, glob in ipairs(type(files) == "table" and files or { files }) do
      local pattern = tostring(glob):gsub("%p", function(c) return WILDCARDS[c] or "%" .. c end)
      pattern = pattern:gsub("%b[]", function(set)
         return (set:gsub("^%[%%[!^]", "[^"):gsub("%%%-", "-"))
      end)
      local ok, at = pcall(string.find, name, "^" .. pattern .. "$")
      if ok and at then return true end
   end
   return files == nil
end

local function is_seen(name) return not name:find("^[._]") and not name:find("%.tmp$") end
M.is_seen = is_seen

--- @return string ending such as "csv": in small letters, and without that of a packed file
--- @return string? tail such as ".CSV.gz": both endings, as they are written
local function ending_of(name)
   local unpacked = name:sub(1, tonumber(C.mill_file_unpacked_name(name, #name)))
   local at, ending = unpacked:match("()%.(%w+)$")
   return (ending or ""):lower(), at and name:sub(at)
end

local function chosen_names(names, files)
   local list = {}
   for _, name in ipairs(names) do
      if is_seen(name) and is_chosen(name, files) then list[#list + 1] = name end
   end
   table.sort(list)
   return list
end

--- The format of a folder is that of its first file, and all files of that format are read. Any
--- file can be read as text.
---@param names table list of the names of its files
---@param given table? options of file_stream
---@return table options of file_stream
---@return integer? how many files have another format; nil for zero
function M.find_in_folder(folder, names, given)
   local seen = chosen_names(names, given and given.files)
   local found = M.find(folder .. "/" .. (seen[1] or ""), given)
   if found.format == "text" then return found end
   local patterns, has_tail, left_out = {}, {}, nil
   for _, name in ipairs(seen) do
      local ending, tail = ending_of(name)
      if FORMATS[ending] ~= found.format then
         left_out = (left_out or 0) + 1
      elseif not has_tail[tail] then
         has_tail[tail], patterns[#patterns + 1] = true, "*" .. tail
      end
   end
   table.sort(patterns)
   found.files = patterns[2] and patterns or patterns[1]
   return found, left_out
end

--- Whether a name is that of data, and not of a script. A script is never packed.
function M.is_data(name)
   local ending = ending_of(name)
   return FORMATS[ending] ~= nil or ending == "txt" or ending == "log"
      or C.mill_file_unpacked_name(name, #name) < #name
end

--- @param path string of the file; it is read if its format can guess types
--- @param given table? options of file_stream
--- @return table options of file_stream
function M.find(path, given)
   given = given or {}
   local format = FORMATS[ending_of(path)] or "text"
   local guess_types = SAMPLES[given.format or format].guess_types
   return { format = format, types = guess_types and guess_types(path, given) or nil }
end

return M
