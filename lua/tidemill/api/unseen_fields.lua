--- A condition or a lookup that names a field passes over records without it, so a misspelt name
--- would go unnoticed. The first records are looked at, until one has the field. C knows what all
--- workers have seen, and warns once (engine/pipeline/data/doubts.h).
local field_names = require "tidemill.api.field_names"
local null = require("tidemill.values.marks").null
local records = require "tidemill.values.records"
local similar = require "tidemill.api.similar"
local step_names = require "tidemill.api.step_names"
local is_view = require("tidemill.values.views").is_view

local M = {}

local RECORDS_MAX = 1024 -- without the field, until a job that goes on warns
local SEARCHED_ALL = 32 -- later records are searched ever more rarely: LuaJIT cannot compile it

--- Reads no field: a source of CSV, or a side table, would warn that the script reads it.
--- @return string? the name itself, if the record has it with a null; else the most similar name
local function search(record, name)
   local names, shorter = {}, nil
   for i, other in ipairs(records.fields(record)) do
      if other == name then return name end
      names[i] = tostring(other)
      -- The names of flags are often too short to be similar to anything.
      if other == name:sub(1, -2) then shorter = other end
   end
   return similar.find(name, names) or shorter
end

---@param name string
---@param guess string|false|nil the most similar field
---@param node table
---@param of_pairs boolean
---@return string
local function advice(name, guess, node, of_pairs)
   local is_flat = guess and guess:find(".", 1, true) -- the record's own names have dots
   return not is_flat and field_names.dotted_advice(name, of_pairs, true)
      or (guess and ("did you mean %q?"):format(guess) or "check its spelling.")
      .. " For a field that is rare, pass a function instead of its name to end this warning"
      .. (node.has_nil_watch and ", and let it return mill.null for a missing field" or "")
end

--- A loop that was compiled with the call of look would leave its trace for each record.
---@param watch table
---@param count integer of the records that it has looked at
local function close(watch, count)
   watch.is_open = false
   if count >= SEARCHED_ALL then jit.flush() end
end

--- Makes {is_open=, look=, dismiss=}: while is_open, the loop calls look with each record.
local function make_watch(host, node, name, effect, of_pairs)
   local label = ("%s at %s"):format(step_names.of(node), node.line)
   local watch, count, next_search, guess = { is_open = true }, 0, 1, nil
   local topic = label .. " " .. name

   local function dismiss()
      close(watch, count)
      host.dismiss_doubt(topic)
   end

   local function suspect(v)
      next_search = count < SEARCHED_ALL and count + 1 or count * 2
      local ok, found = pcall(search, v, name)
      if ok and found == name then return dismiss() end
      guess = guess or ok and found
      if count >= RECORDS_MAX then close(watch, count) end
      host.suspect(topic, ("%s: no record so far has the field %q, %s; %s")
         :format(label, name, effect, advice(name, guess, node, of_pairs)), not watch.is_open)
   end

   watch.dismiss = dismiss
   function watch.look(v)
      if not is_view(v) and (type(v) ~= "table" or rawequal(v, null)) then return end
      if type(v[name]) ~= "nil" then return dismiss() end
      count = count + 1
      if count == next_search then suspect(v) end
   end
   return watch
end

--- Write the code that looks at a value for the fields that f was made for, if any.
---@param role string what f is to its operator; a name that no other function of it has
---@param effect string what a missing field means, for the warning
function M.write(w, node, f, value, role, effect)
   for i, name in ipairs(field_names.of(f)) do
      local watch = w:made(("unseen%d_%s_%d"):format(node.id, role, i), node, function(linker)
         node.watches = node.watches or {} -- the loops of one worker share them
         local key = role .. i
         node.watches[key] = node.watches[key]
            or make_watch(linker.host, node, name, effect, debug.getinfo(f, "u").nparams == 2)
         return node.watches
      end, role .. i)
      w:add("if %s.is_open then %s.look(%s) end", watch, watch, value)
      w.watch = watch
   end
end

---@param result any
---@param length integer a list has at least so many parts
---@return boolean
local function has_nil(result, length)
   local is_list = type(result) == "table" and not rawequal(result, null)
   for i = 1, is_list and math.max(length, table.maxn(result)) or 0 do
      if rawequal(result[i], nil) then return true end
   end
   return rawequal(result, nil)
end

--- Like make_watch. Its look gets each result of a function.
---@param host table
---@param text string the warning
---@param length integer see has_nil
---@return table
local function make_nil_watch(host, text, length)
   local watch, count = { is_open = true }, 0
   function watch.dismiss()
      close(watch, count)
      host.dismiss_doubt(text)
   end
   function watch.look(result)
      if not has_nil(result, length) then return watch.dismiss() end
      count = count + 1
      if count == RECORDS_MAX then close(watch, count) end
      if count == 1 or not watch.is_open then host.suspect(text, text, not watch.is_open) end
   end
   return watch
end

--- Like M.write, for a function of the script: a misspelt field makes it return only nil.
---@param w table
---@param node table with the function `fn`, and the `key_length` of its lists
---@param result string the variable with what it has returned
---@param effect string
function M.write_result(w, node, result, effect)
   node.has_nil_watch = true
   if field_names.of(node.fn)[1] then return end
   local text = ("%s at %s: its function has returned a nil for each record so far, %s; check "
      .. 'the names of its fields. If a value is rare, add "or mill.null" to end this warning')
      :format(step_names.of(node), node.line, effect)
   local watch = w:made("nils" .. node.id, node, function(linker)
      node.watches = node.watches or {}
      node.watches.nils = node.watches.nils
         or make_nil_watch(linker.host, text, node.key_length or 0)
      return node.watches
   end, "nils")
   w:add("if %s.is_open then %s.look(%s) end", watch, watch, result)
   w.watch = watch
end

return M
