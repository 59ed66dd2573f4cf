--- In a condition, every text is true. But files and devices write "false", "OFF" or "0", and all
--- fields of CSV are texts. So a condition that gives such a text gets a warning.
local bytecode = require "tidemill.analysis.bytecode"
local doubts = require "tidemill.api.doubts"
local field_names = require "tidemill.api.field_names"
local marshal = require "tidemill.values.marshal"
local step_names = require "tidemill.api.step_names"
local views = require "tidemill.values.views"

local M = {}

--- The texts that say false, in every mix of cases: a record's text is only looked up.
---@type table<string, true>
M.SAYS_FALSE = {}
local SAYS_FALSE = M.SAYS_FALSE

---@param done string
---@param rest string
local function add_spellings(done, rest)
   if rest == "" then
      SAYS_FALSE[done] = true
   else
      add_spellings(done .. rest:sub(1, 1), rest:sub(2))
      add_spellings(done .. rest:sub(1, 1):upper(), rest:sub(2))
   end
end
for _, word in ipairs { "false", "0", "off", "no" } do add_spellings("", word) end

--- The only field of a record that has a value.
---@param record any
---@param value any
---@return string?
local function field_with(record, value)
   if views.is_view(record) then record = views.to_table(record, false) end
   local found
   for name, other in pairs(type(record) == "table" and marshal.all_members(record) or {}) do
      if rawequal(other, value) and type(name) == "string" then
         if found then return nil end
         found = name
      end
   end
   return found
end

---@param field string
---@return string code that reads it of the record e
local function spell(field)
   return field:find("^[%a_][%w_]*$") and "e." .. field or ("e[%q]"):format(field)
end

---@param result string|number
---@param field string?
---@return string
local function explain(result, field)
   local is_text = type(result) == "string"
   local shown = is_text and ("%q"):format(result) or "0"
   local text = ("%s the %s %s, which counts as true; compare it in a function, as in %s ~= %s")
      :format(field and ("the field %q has"):format(field) or "the function returns",
         is_text and "text" or "number", shown, field and spell(field) or "x", shown)
   if not (field and SAYS_FALSE[result]) then return text end
   return ('%s, or read CSV with types = { %s = "boolean" }. To ask whether the field is there, '
      .. "write %s ~= nil"):format(text, (spell(field):gsub("^e%.?", "")), spell(field))
end

--- The text that is an ordinary value of a field, by the last word of the field's name.
local CODES = { id = "0", country = "NO", lang = "no", language = "no", locale = "no" }

--- Whether a text is an id or a code, such as Norway's: then the script asks whether it is there.
---@param field string
---@param result string|number
---@return boolean
local function is_code(field, result)
   local words = field:gsub("(%l)(%u)", "%1_%2"):lower():gsub("_code$", "")
   if words:find("^is_") or words:find("^has_") then return false end
   return CODES[words:match("%a*$")] == result
end

local said = {}

--- Warn, once for each place, of a result that counts as true.
---@param result string|number
---@param record any
---@param place string the operator, and which of its conditions it is
---@param field string? that the script has named in place of a function
local function say(result, record, place, field)
   if said[place] then return end
   said[place] = true
   if not field then
      local ok, found = pcall(field_with, record, result)
      field = ok and found or nil
   end
   if field and is_code(field, result) then return end
   doubts.say("condition " .. place, place .. ": " .. explain(result, field))
end

--- Check what a condition has given.
---@param result any
---@param record any
---@param place string
---@param field string?
function M.check(result, record, place, field)
   if type(result) == "string" and SAYS_FALSE[result] then say(result, record, place, field) end
end

--- Like M.check, where the condition asks for a state, and hardly whether a field is there: then
--- the number 0 and an empty text are meant to be false, too.
---@param result any
---@param record any
---@param place string
---@param field string?
function M.check_state(result, record, place, field)
   local kind = type(result)
   if kind == "string" and (SAYS_FALSE[result] or result == "")
      or kind == "number" and result == 0 then
      say(result, record, place, field)
   end
end

--- Whether a function calls `match`, whose result is the text that was found: "0" is a success.
---@param f function
---@return boolean
local function searches(f) return bytecode.has_constant(f, "match") end

---@param text string?
---@return string code on one line
local function quoted(text) return text and (("%q"):format(text):gsub("\\\n", "\\n")) or "nil" end

--- The code that checks the result of a condition. It costs nothing in a trace in which the result
--- is a boolean.
---@param check string the name that M.check or M.check_state has in that code
---@param f function the condition
---@param result string the variable with its result
---@param record string code for the value that it has judged
---@param place string
---@return string
function M.code(check, f, result, record, place)
   local field = field_names.only(f)
   if not field and searches(f) then return "" end
   return ("if %s and type(%s) ~= 'boolean' then %s(%s, %s, %s, %s) end"):format(result, result,
      check, result, record, quoted(place), quoted(field))
end

---@param node table
---@param role string? which of the operator's conditions it is
---@return string
function M.place(node, role)
   return ("%s at %s%s"):format(step_names.of(node), node.line, role and ", " .. role or "")
end

--- For conditions outside of loops: a function that calls f, and checks its result.
---@param f function
---@param of_pairs boolean whether its second argument is the record
---@param place string
---@return function
function M.checked(f, of_pairs, place)
   local field = field_names.only(f)
   if not field and searches(f) then return f end
   return function(a, b, window)
      local result = f(a, b, window)
      if of_pairs then M.check(result, b, place, field) else M.check(result, a, place, field) end
      return result
   end
end

--- Write the call of a condition into a loop.
---@param w table the writer
---@param node table
---@param f function the condition
---@param call string code
---@param how {record: string, role: string?, is_state: boolean?}
---@return string variable with the result
function M.write(w, node, f, call, how)
   local result = w:fresh("is")
   local check = how.is_state and w:constant("check_state", M.check_state)
      or w:constant("check_condition", M.check)
   w:add("local %s = %s", result, call)
   local code = M.code(check, f, result, how.record, M.place(node, how.role))
   if code ~= "" then w:add(code) end
   return result
end

return M
