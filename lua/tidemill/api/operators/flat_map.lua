--- flat_map and flat_map_to_pair: a function makes a list of each record, and the loop goes
--- through the list. The function returns the list, or passes the elements to `emit`, its last
--- parameter.
local aggregates = require "tidemill.api.aggregates"
local doubts = require "tidemill.api.doubts"
local field_names = require "tidemill.api.field_names"
local list_length = require("tidemill.values.values").list_length
local options = require "tidemill.api.options"
local results = require "tidemill.api.results"

local M = {}

--- The parameters for a node's results: a record, or key and value, or key, value and window.
local function record_parameters(node) return node.windowed and 3 or node.keyed and 2 or 1 end

--- Whether a function takes `emit`, after the record.
local function takes_emit(name, stream, f)
   local info = debug.getinfo(f, "u")
   if info.isvararg then
      options.fail("%s: cannot tell whether a function of (...) takes emit; name its parameters",
         name)
   end
   return info.nparams > record_parameters(stream.node)
end

local function take_function(name, stream, f)
   f = name == "flat_map" and field_names.check(name, f, { of_pairs = stream.node.keyed })
      or options.check_function(name, f)
   return { fn = f, emits = takes_emit(name, stream, f) }
end

local function bad_list(v)
   error(("returned %s, not a list"):format(type(v)), 0)
end

local HOLE = "returned a list with a nil in it, and the elements after it are dropped; append \z
   with list[#list + 1] = value"
local BAD_INDEX = "returned a list with an index like 0 or 1.5, whose element is dropped; \z
   count from 1"
local NAMED = "returned a table with named fields, which gives no record; return { record }"
local BESIDE_EMIT = "its function's parameter %q is emit, so the list that it returns is \z
   dropped; remove that parameter, or call it for each element"

--- Make the functions that warn, once for each reason, of results that give no records.
---@return table {hole = function(), rest = function(list, length), beside_emit = function(result)}
local function make_checks(linker, node)
   local said, checks = {}, {}
   local function say(reason)
      if said[reason] then return end
      said[reason] = true
      local emit = node.emits and debug.getlocal(node.fn, record_parameters(node.input) + 1)
      local text = linker.plan.operators[node.id].label .. ": " .. reason:format(emit)
      doubts.say(text, text)
   end
   function checks.hole() say(HOLE) end
   function checks.rest(list, length)
      if list_length(list) then return end
      for key in next, list do
         if type(key) == "number" then
            if key > length then say(HOLE) elseif key < 1 or key % 1 ~= 0 then say(BAD_INDEX) end
         elseif length == 0 and key ~= "n" then
            say(NAMED)
         end
      end
   end
   function checks.beside_emit(result)
      if type(result) == "table" and next(result) ~= nil then say(BESIDE_EMIT) end
   end
   return checks
end

---@return string name of a function of make_checks, in the loop
local function check_of(w, node, name)
   return w:made(("e%d_%s"):format(node.id, name), node, make_checks, name)
end

--- All elements of a returned list must be pairs before the first one goes on.
---@return number the length of the list, which ends at its first nil
local function check_pairs(list, n, on_hole)
   for i = 1, n do
      local e = list[i]
      if e == nil then
         on_hole()
         return i - 1
      end
      if type(e) ~= "table" then
         error(("returned %s in its list, not {key, value}"):format(type(e)), 0)
      end
      if e[1] == nil or e[2] == nil or e[3] ~= nil then results.bad_pair(e[1], e[2], e[3]) end
   end
   return n
end

--- Call a function that returns its list. @return the variable that holds the list
local function call_for_list(w, node, gives_pairs, keeps_key)
   local d, list = w.depth, w:fresh("list")
   w:constant("bad_list", bad_list)
   w:add("local %s = %s(%s)", list, w:function_of(node),
      keeps_key and w:value_arguments(node.fn) or w:arguments(node.fn))
   w:add("if type(%s) ~= 'table' then bad_list(%s) end m%d = #%s", list, list, d, list)
   w:add("%s(%s, m%d)", check_of(w, node, "rest"), list, d)
   if gives_pairs then
      w:constant("check_pairs", check_pairs)
      w:add("m%d = check_pairs(%s, m%d, %s)", d, list, d, check_of(w, node, "hole"))
   end
   return list
end

local KEPT_MAX = 1024 -- the length up to which a list is used again

--- Make `emit`, and what the loop needs to get the records.
---@return table {emit=, take = function() -> list, length, reset = function()}
local function make_emitter(_, node)
   local list, n, emitter = {}, 0, {}
   function emitter.take()
      local taken, m = list, n
      n = 0
      if m > KEPT_MAX then list = {} end -- the old list would keep its records alive
      return taken, m
   end
   function emitter.reset() list, n = {}, 0 end
   if node.keyed then
      function emitter.emit(k, v, extra)
         if k == nil or v == nil or extra ~= nil then results.bad_pair(k, v, extra) end
         list[2 * n + 1], list[2 * n + 2] = k, v
         n = n + 1
      end
   else
      function emitter.emit(v, extra)
         if v == nil then error("emit was given nothing", 0) end
         if extra ~= nil then error("emit was given two values; use flat_map_to_pair", 0) end
         n = n + 1
         list[n] = v
      end
   end
   return emitter
end

--- Call a function that emits. @return the variable that holds the list of what it emitted
local function call_with_emit(w, node)
   local list = w:fresh("list")
   local take = w:made(("e%d_take"):format(node.id), node, make_emitter, "take")
   w:add("%s()", take) -- drops what a failed call left behind
   w:add("%s((%s(%s, %s)))", check_of(w, node, "beside_emit"), w:function_of(node),
      w:arguments(node.fn), w:made(("e%d_emit"):format(node.id), node, make_emitter, "emit"))
   w:add("local %s %s, m%d = %s()", list, list, w.depth, take)
   return list
end

--- Call the function and begin the loop over its list. @return the variable that holds the list
---@param keeps_key boolean? whether the elements have the key of their record
local function open_list(w, node, gives_pairs, keeps_key)
   w:enter(node)
   w:upvalue("saved", { kind = "saved" })
   local call = node.emits and call_with_emit or call_for_list
   w:add("saved[%d] = %s", w.depth + 1, call(w, node, gives_pairs, keeps_key))
   w:add("cnt[%d].elements = cnt[%d].elements + m%d", node.id, node.id, w.depth)
   local list = w:fresh("list")
   w:open_list(node, list, keeps_key)
   return list
end

--- Take an element, or leave the loop: a list ends at its first nil, but # may count beyond it.
local function take_element(w, node, name, list)
   local d = w.depth - 1
   w:add("local %s = %s[j + 1]", name, list)
   w:add("if %s == nil then %s() cnt[%d].elements = cnt[%d].elements - (m%d - j) break end", name,
      check_of(w, node, "hole"), node.id, node.id, d)
   w:unmark(name)
end

local function bad_string(v)
   error(("splits strings, not %s"):format(results.describe(v)), 0)
end

--- mill.words and mill.split: C cuts the string, and the loop goes through the words.
local function split(w, node, splitter)
   local d = w.depth
   local pointer = w:splitter(splitter, "pointer")
   local strings, fill = w:splitter(splitter, "strings"), w:splitter(splitter, "fill")
   w:enter(node)
   w:constant("bad_string", bad_string)
   w:upvalue("saved", { kind = "saved" })
   w:add("if type(%s) ~= 'string' then bad_string(%s) end", w.value, w.value)
   w:add("saved[%d] = %s m%d = C.mill_split(%s, %s, #%s)", d + 1, w.value, d, pointer, w.value,
      w.value)
   w:add("cnt[%d].elements = cnt[%d].elements + m%d", node.id, node.id, d)
   w:open_list(node)
   local id, r = w:fresh("id"), w:fresh("r")
   w:add("local %s = C.mill_split_words(%s)[j].id", id, pointer)
   w:add("local %s = %s[%s] or %s(%s, j)", r, strings, id, fill, id)
   w:set_record(r)
end

M.flat_map = {
   role = "flat",
   gives = "records",

   method = function(stream, f)
      if f == aggregates.split then
         options.fail('flat_map: mill.split needs its separator: mill.split(",")')
      elseif not aggregates.is_splitter(f) then
         return take_function("flat_map", stream, f)
      elseif stream.node.keyed then
         options.fail("flat_map: %s splits strings; take them with values() first", tostring(f))
      end
      return { splitter = f }
   end,

   write = function(w, node, operator)
      if node.splitter then return split(w, node, operator.splitter) end
      local list, r = open_list(w, node, false), w:fresh("r")
      take_element(w, node, r, list)
      w:set_record(r)
   end,
}

M.flat_map_to_pair = {
   role = "flat",
   gives = "pairs",

   method = function(stream, f) return take_function("flat_map_to_pair", stream, f) end,

   write = function(w, node)
      if node.write_first then node.write_first(w) end -- of a step that is built from this one
      local list = open_list(w, node, true)
      local k, v = w:fresh("k"), w:fresh("v")
      if node.emits then
         w:add("local %s, %s = %s[2 * j + 1], %s[2 * j + 2]", k, v, list, list)
      else
         local e = w:fresh("e")
         w:add("local %s = %s[j + 1] local %s, %s = %s[1], %s[2]", e, list, k, v, e, e)
      end
      w:unmark(k)
      w:unmark(v)
      w:set_pair(k, v)
   end,
}

--- The function gets (value, key, window) and returns a list. Each element has the record's key.
M.flat_map_values = {
   role = "flat",
   takes = "pairs",
   gives = "same",

   method = function(_, f) return { fn = field_names.check("flat_map_values", f) } end,

   write = function(w, node)
      local list, v = open_list(w, node, false, true), w:fresh("v")
      take_element(w, node, v, list)
      w.value = v
   end,
}

return M
