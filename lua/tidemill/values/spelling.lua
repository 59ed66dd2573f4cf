--- What a table that was made of JSON cannot hold: the text of a number that the engine would write
--- in another way (1.50, 1e3, twenty digits), and members that are null.
---
--- Such a table has its `texts`, {[name or index] = JSON text}, in a metatable without metamethods.
--- Other tables have no texts. A text is written only while the table still has its number there,
--- or nothing for "null"; so a script may change the table freely. Copies share the metatable, and
--- nobody changes it.
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"

local C = abi.C
local type, next, rawget = type, next, rawget
local getmetatable, setmetatable = getmetatable, setmetatable

local M = {}

local NULL = "null"
M.NULL = NULL

local DEPTH_MAX = 32 -- LIMIT_VALUE_DEPTH_MAX

-- The metatable is {MARK, texts, is_object}. C may add more (marshal/texts.h).
local MARK = {}
M.MARK = MARK
local has_any = false -- whether this Lua state ever had a table with texts

--- Note that C is about to make a table with texts.
function M.expect_texts() has_any = true end

--- Give a new table its texts. @return table t
function M.attach(t, texts, is_object)
   has_any = true
   return setmetatable(t, { MARK, texts, is_object })
end

--- @return table? the texts of a table
---@return boolean? whether it is an object, also when it is empty
local function texts_of(t)
   local meta = getmetatable(t)
   if type(meta) ~= "table" or rawget(meta, 1) ~= MARK then return nil end
   return meta[2], meta[3]
end
M.texts_of = texts_of

--- @return table? the texts of any value, if it is a list with texts
function M.texts_of_list(v)
   if not has_any or type(v) ~= "table" then return nil end
   local texts, is_object = texts_of(v)
   return not is_object and texts or nil
end

local DROPPED, KEPT, NOT_SAID = 0, 1, 2 -- enum mill_nulls
local nulls = DROPPED

--- Set what becomes of members that are null. @param option string? `nulls` of mill.job
function M.set_nulls(option)
   nulls = option == "keep" and KEPT or option == "drop" and DROPPED or NOT_SAID
end

--- @return integer enum mill_nulls
function M.nulls() return nulls end

--- The text of a member that is null; nil if it is dropped.
function M.of_null(name)
   if nulls == KEPT then return NULL end
   if nulls == NOT_SAID then
      nulls = DROPPED
      C.mill_null_dropped(name, #name)
   end
   return nil
end

local function has_one_of(texts, fields)
   for name in next, fields do
      if texts[name] then return true end
   end
   return false
end

local function take_texts(texts, t, fields, given)
   for name, text in next, given do
      local is_null = text == NULL and type(rawget(t, name)) == "nil"
      if is_null or type(rawget(fields, name)) == "number" then texts[name] = text end
   end
end

--- Fields of a table were set: they lose their texts, and get those that they have in `fields`.
function M.replace(t, fields)
   local own, is_object = texts_of(t)
   local given = texts_of(fields)
   if not given and not (own and has_one_of(own, fields)) then return end
   local texts = {}
   if own then
      for name, text in next, own do
         if type(rawget(fields, name)) == "nil" then texts[name] = text end
      end
   end
   if given then take_texts(texts, t, fields, given) end
   local meta = debug.getmetatable(t)
   if own or meta == nil or meta == marks.OBJECT then -- else the script gave it one
      debug.setmetatable(t, { MARK, texts, is_object ~= false })
   end
end

local function plain(v, null, depth)
   if type(v) ~= "table" or v == marks.null or depth > DEPTH_MAX then return v end
   local result, texts, is_object = {}, texts_of(v)
   for name, inner in next, v do result[name] = plain(inner, null, depth + 1) end
   if not texts then return setmetatable(result, debug.getmetatable(v)) end
   for name, text in next, texts do
      if text == NULL and type(result[name]) == "nil" then result[name] = null end
   end
   return setmetatable(result, is_object and marks.OBJECT or nil)
end

--- A value without texts, so that equal values are written as equal bytes. It may be v itself.
---@param null any what members that are null become
function M.plain(v, null)
   if has_any and type(v) == "table" then v = plain(v, null, 1) end
   return v
end

return M
