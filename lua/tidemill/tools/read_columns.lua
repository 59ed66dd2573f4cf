--- Finds the columns of a file that some code reads. A guessed type makes a dead letter of each row
--- that does not fit, so only columns that are read get a guessed type.
---
--- A column counts as read if its name comes after a dot, or is a string. This also finds reads in
--- helper functions and after a shuffle.
local collections = require "tidemill.values.collections"
local tokens = require "tidemill.tools.tokens"

local M = {}

--- Normalize a column's name as the engine does (pipeline/format/column_names.h).
local function plain(name)
   return name:gsub("\227\128\128", " "):match("^[%s#]*(.-)%s*$"):lower()
end
M.plain = plain

--- The name of a field that a token can be, or nil.
local function name_of(token, before)
   local chunk = token.kind == "string" and loadstring("return " .. token.text)
   local name = chunk and chunk() or token.kind == "name" and before == "." and token.text
   return name and plain(name) or nil
end

local function text_at(list, i) return list[i] and list[i].text end

--- @return table {names = set, starts = list of strings to which the code appends, is_all = it goes
--- through the fields of records}
local function words_of(texts)
   local words, seen = { names = {}, starts = {} }, {}
   for _, text in ipairs(texts) do
      local list = tokens.of(text)
      for i, t in ipairs(list) do
         local name = name_of(t, text_at(list, i - 1))
         if name then words.names[name] = true end
         if name and text_at(list, i - 1) == "[" and text_at(list, i + 1) == ".." then
            words.starts[#words.starts + 1] = name
         end
         seen[t.text] = true
      end
   end
   words.is_all = words.names.fields or words.names.copy and (seen.pairs or seen.next)
   return words
end

local function is_read(words, name)
   name = plain(name)
   for _, start in ipairs(words.starts) do
      if name:sub(1, #start) == start then return true end
   end
   return words.is_all or words.names[name]
end

--- Remove the guesses for columns whose types are given, in whatever spelling.
---@param types table? guessed
---@param given table? options of mill.file
function M.drop_given(types, given)
   local named = type(given) == "table" and type(given.types) == "table" and given.types or {}
   for name in pairs(named) do
      for guessed in pairs(types or {}) do
         if plain(guessed) == plain(tostring(name)) then types[guessed] = nil end
      end
   end
end

--- The files of a session, with types only for the columns that are read.
---@param files table by path: {folder =, options =}
---@param texts table list of Lua texts
---@return table files
---@return table the names that have lost their types, as a set
function M.narrow(files, texts)
   local words, result, dropped = words_of(texts), {}, {}
   for path, file in pairs(files) do
      local options, types = collections.merged(file.options), {}
      for name, kind in pairs(options.types or {}) do
         if is_read(words, name) then types[name] = kind else dropped[name] = true end
      end
      options.types = next(types) and types or nil
      result[path] = { folder = file.folder, options = options }
   end
   return result, dropped
end

return M
