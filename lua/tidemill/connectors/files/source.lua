--- The files in a folder, or the objects under a prefix of S3: text_file_stream, file_stream.
local folders = require "tidemill.connectors.files.folders"
local formats = require "tidemill.api.formats"
local joining = require "tidemill.api.joining"
local options = require "tidemill.api.options"
local positions = require "tidemill.api.positions"
local rooms = require "tidemill.api.rooms"

local M = {}

--- Check the folder and the options. Only a bucket takes the options of S3.
---@param what string the method
---@param dir any
---@param given table?
---@return table checked
---@return boolean is_bucket
local function check(what, dir, given)
   local is_bucket, schema = folders.check(what, dir), rooms.options("Job", what)
   if not is_bucket then
      for name in pairs(rooms.group "s3_source") do schema[name] = nil end
   end
   return options.check(what, schema, given), is_bucket
end

--- Whether a text can be one pattern of several: two slashes separate them.
---@param pattern any
---@return boolean
local function is_alternative(pattern)
   return type(pattern) == "string" and pattern:find("^[^%z]+$") ~= nil
      and not ("/" .. pattern .. "/"):find("//", 1, true)
end

--- The option files as one text, for engine/pipeline/source/files/file_pattern.h.
local function join_patterns(what, given)
   if given == nil or type(given) == "string" then return given end
   local is_list = type(given) == "table" and given[1] ~= nil
   for key, pattern in pairs(is_list and given or {}) do
      is_list = is_list and type(key) == "number" and is_alternative(pattern)
   end
   if not is_list then
      options.fail('%s: files must be a string such as "*.csv", or a list of them', what)
   end
   return table.concat(given, "//")
end

--- Split a folder such as "logs/**/*.json" before its first part with a star.
---@param dir string
---@return string folder
---@return string? rest nil if no part is `**`
local function split_folder(dir)
   local folder, rest = ("/" .. dir):match("^(.-)/([^/]*%*.*)$")
   if not (rest and ("/" .. rest .. "/"):find("/**/", 1, true)) then return dir end
   folder = folder == "" and "." or folder == "/" and "/" or folder:sub(2)
   return folder, (rest:gsub("/+", "/"):gsub("/$", ""))
end

--- Decide whether a source reads subfolders.
---@param what string the method
---@param checked table its options; `recursive` is changed
---@param pattern string from the options, or from the folder
---@param is_bucket boolean
local function set_recursive(what, checked, pattern, is_bucket)
   local is_deep = pattern:gsub("//", " "):find("/") or pattern:find("**", 1, true)
   if checked.recursive == false and (is_deep or is_bucket) then
      options.fail("%s: recursive = false, but %s reads subfolders", what,
         is_bucket and "a source on S3 always" or options.show(pattern))
   end
   if is_deep then checked.recursive = true end
end

--- Refuse a path that no listing of a local folder has: the source would read nothing.
---@param what string the method
---@param patterns string two slashes separate them
local function check_paths(what, patterns)
   if patterns:find("^/[^/]") or patterns:find("[^/]/$") then
      options.fail('%s: %s matches no file; write a path below the folder, such as "2024/*"',
         what, options.show(patterns))
   end
   for pattern in (patterns .. "//"):gmatch("(.-)//") do
      local path = "/" .. pattern
      if path:find("/%.[^/]*/") or path:find("/_[^/=*?[]*/") then
         options.fail('%s: %s matches no file, because subfolders that begin with "." or "_" are '
            .. "ignored; leave that part out, or make it part of the source's folder", what,
            options.show(pattern))
      end
   end
end

--- Move the end of a folder into the pattern. A pattern without a slash is for any folder.
---@param what string the method
---@param dir string
---@param checked table its options; `pattern` and `recursive` are changed
---@param is_bucket boolean
---@return string folder
local function find_subfolders(what, dir, checked, is_bucket)
   local folder, rest = split_folder(dir)
   set_recursive(what, checked, rest or checked.pattern, is_bucket)
   if rest and rest ~= "**" then
      if checked.pattern ~= "*" then
         options.fail("%s: both the folder and the option files choose files; write the folder "
            .. "as %q", what, folder .. "/**")
      end
      checked.pattern = rest
   end
   if not is_bucket then check_paths(what, checked.pattern) end
   checked.pattern = checked.pattern:match("^%*%*/([^/]+)$") or checked.pattern
   return folder
end

---@param name_pattern string? the option `pattern`, if it is for names and not for lines
local function files(dir, checked, name_pattern)
   local node = {
      source = "files", has_files = true, reads_folder = true,
      target = dir, options = checked, name_pattern = name_pattern,
      detail = (checked.pattern ~= "*" and "pattern=" .. checked.pattern or "")
         .. (checked.new_files_only and " new_files_only" or ""),
      settings = {
         pattern = checked.pattern, new_files_only = checked.new_files_only,
         by_name = checked.order == "name", encoding = checked.encoding,
         recursive = checked.recursive or nil, ignores_folders = checked.recursive == false or nil,
      },
   }
   node.settings.is_chain = checked.sent_as == "stream" or nil
   node.settings.chooses_start = checked.new_files_only or nil
   positions.follow(node.settings, "text_file_stream:", "file_stream:")
   return node
end

function M.text_file_stream(_, dir, given)
   local checked, is_bucket = check("text_file_stream", dir, given)
   checked.pattern, checked.files = join_patterns("text_file_stream", checked.files), nil
   joining.check("text_file_stream", checked)
   dir = find_subfolders("text_file_stream", dir, checked, is_bucket)
   local node = files(dir, checked, checked.pattern)
   if is_bucket then folders.bucket.read("text_file_stream", node) end
   return node
end

function M.file_stream(_, dir, given)
   local checked, is_bucket = check("file_stream", dir, given)
   checked.files = join_patterns("file_stream", checked.files)
   local name_pattern = checked.format ~= "pattern" and checked.pattern or nil
   formats.check("file_stream", checked, true)
   dir = find_subfolders("file_stream", dir, checked, is_bucket)
   local node = files(dir, checked, name_pattern)
   if is_bucket then folders.bucket.read("file_stream", node) end
   return node
end

return M
