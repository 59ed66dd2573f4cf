--- A field's name in place of a function that reads this field: key_by("user"), top(3, "fare").
--- Of a pair, it is a field of the value.
---
--- Each name gets a function of its own text. So LuaJIT compiles it for that field, and what looks
--- at a script's bytecode finds the field as if the script had spelled it out.
local abi = require "tidemill.abi"
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local similar = require "tidemill.api.similar"
local views = require "tidemill.values.views"

abi.ffi.cdef [[
bool mill_dotted_advice(const char *name, bool of_pairs, bool may_lack, char *into, size_t size);
]]

local M = {}

local ADVICE_BYTES = 400 -- DOTTED_ADVICE_BYTES

local names_by_function = setmetatable({}, { __mode = "k" })
local only_by_function = setmetatable({}, { __mode = "k" })

-- Caches the last result of find_field, since the next record often has the same fields.
local last_fields, last_found

--- @return string? the name itself, if the record has such a field; else the most similar one
local function find_field(record, name)
   local names = {}
   for _, other in ipairs(records.fields(record)) do names[#names + 1] = tostring(other) end
   local fields = name .. "\n" .. table.concat(names, "\n")
   if fields ~= last_fields then
      last_fields, last_found = fields, similar.find(name, names)
      for _, other in ipairs(names) do last_found = other == name and name or last_found end
   end
   return last_found
end

--- For a name such as "left.sold": the advice with the function that reads the nested field.
---@param name string
---@param of_pairs boolean? as for M.check
---@param may_lack boolean? as for M.check
---@return string?
function M.dotted_advice(name, of_pairs, may_lack)
   local text = abi.ffi.new("char[?]", ADVICE_BYTES)
   return abi.C.mill_dotted_advice(name, of_pairs or false, may_lack or false, text, ADVICE_BYTES)
      and abi.ffi.string(text) or nil
end

--- Raise the error of a record that has no value in a field.
function M.no_value(record, name, of_pairs)
   local found = find_field(record, name)
   if found == name then error(("the field %q is empty"):format(name), 0) end
   local advice = M.dotted_advice(name, of_pairs)
   local guess = advice and "; " .. advice or found and ("; did you mean %q?"):format(found) or ""
   error(("the record has no field %q%s"):format(name, guess), 0)
end

local function no_record(v, name)
   local kind = (v == nil or rawequal(v, null)) and "null"
      or type(v) == "cdata" and "number" or type(v)
   local hint = kind == "string" and '; to get records, give the source a format, such as "json"'
   error(("a %s has no field %q%s"):format(kind, name, hint or ""), 0)
end

local TEXT = [[
local type, rawequal, null, is_view, no_record, no_value, null_part = ...
return function(%s)
   if not is_view(v) and (type(v) ~= "table" or rawequal(v, null)) then %s no_record(v, %q) end
   %s
   return %s
end]]
local NEEDED = "local x%d = v[%q] if x%d == nil or rawequal(x%d, null) then no_value(v, %q) end"
local OPTIONAL = "local x%d = v[%q] if rawequal(x%d, null) then x%d = nil end"
local NULLABLE = "local x%d = v[%q] if x%d == nil or rawequal(x%d, null) then "
   .. "x%d = null_part(v, %q) end"

local NULL_PART = {} -- null cannot be a part of a key, but an empty list can

--- A field that is missing is still an error, since its name may be wrong.
local function null_part(record, name)
   if find_field(record, name) ~= name then M.no_value(record, name) end
   return NULL_PART
end

local SKIPS_STRINGS = 'if type(v) == "string" then return nil end'

local function read_text(i, name, how)
   if how.takes_nulls then return NULLABLE:format(i, name, i, i, i, name) end
   return (how.may_lack and OPTIONAL or NEEDED):format(i, name, i, i, name)
end

local function compile(names, is_list, how)
   local reads, results = {}, {}
   for i, name in ipairs(names) do
      reads[i] = read_text(i, name, how)
      results[i] = "x" .. i
   end
   local text = TEXT:format(how.of_pairs and "_, v" or "v",
      how.skips_strings and SKIPS_STRINGS or "", names[1], table.concat(reads, " "),
      is_list and "{" .. table.concat(results, ", ") .. "}" or results[1])
   local make = assert(loadstring(text, "=tidemill.field " .. table.concat(names, " ")))
   local function no_value(record, name) M.no_value(record, name, how.of_pairs) end
   local f = make(type, rawequal, null, views.is_view, no_record, no_value, null_part)
   names_by_function[f] = names
   only_by_function[f] = not is_list and names[1] or nil
   return f
end

local NAMES_MAX = 32

--- @return string[]? a copy of a list of names, or nil if it is something else
local function list_of_names(given)
   if type(given) ~= "table" or getmetatable(given) then return nil end
   local names, count = {}, 0
   for _ in pairs(given) do count = count + 1 end
   for i = 1, count do
      if type(given[i]) ~= "string" or given[i] == "" then return nil end
      names[i] = given[i]
   end
   return count >= 1 and count <= NAMES_MAX and names or nil
end

--- Whether an argument looks like a table of options: it has names, and no metatable.
function M.is_options(given)
   return type(given) == "table" and not getmetatable(given) and given[1] == nil
      and next(given) ~= nil
end

--- Check a method's argument that is a function or the name of a field.
---@param what string the method, for messages
---@param how table? of_pairs: the function is called with a key and then the value; is_key: a list
---   of names is allowed, and gives a list; may_lack: a missing field is nil, and not an error;
---   skips_strings: so is any field of a string; may_be_empty: "" is a name too; takes_nulls: a
---   null gives an empty list
---@return function
function M.check(what, f, how)
   how = how or {}
   if type(f) == "function" then return f end
   if type(f) == "string" and (f ~= "" or how.may_be_empty) then
      return compile({ f }, false, how)
   end
   local names = how.is_key and list_of_names(f)
   if not names then
      options.fail("%s: needs a function, not %s; or the name of a field%s", what, options.show(f),
         how.is_key and ", or a list of names" or "")
   end
   return compile(names, true, how)
end

--- Like M.check, for an argument that may be missing.
function M.check_optional(what, f, how)
   return f ~= nil and M.check(what, f, how) or nil
end

--- Like M.check, for a condition: it holds if the field is there, and is not false or null.
function M.check_condition(what, f, of_pairs)
   if type(f) == "string" and f:find("[<>=]") then
      options.fail("%s: %s is not the name of a field; write a condition as a function: "
         .. "function(e) return e.price > 10 end", what, options.show(f))
   end
   return M.check(what, f, { of_pairs = of_pairs, may_lack = true })
end

--- The fields that a function was made for; an empty list for other functions.
---@return string[]
function M.of(f)
   return names_by_function[f] or {}
end

--- The field that a function was made to return; nil for other functions.
function M.only(f) return only_by_function[f] end

return M
