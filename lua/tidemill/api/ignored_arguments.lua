--- Lua lets a call have more arguments than a function takes. So count("amount") would count all
--- records, and key_by("a", "b") use one field, without a word. Such a call gets a warning.
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

local FILTER_FIRST = "it counts all records; to count some, put :filter(...) before it"
local MAP_FIRST = "it takes whole records; for a field, put :map(...) before it"
local AS_LIST = 'for several fields, give a list: { "a", "b" }'
local AS_ROW = 'for several fields, write :summarize { a = mill.sum("a"), b = mill.sum("b") }'

--- What to write instead, by the name of the method.
local ADVICE = {
   count = FILTER_FIRST, count_by_key = FILTER_FIRST, count_by_window = FILTER_FIRST,
   count_by_value = MAP_FIRST, count_by_value_and_window = MAP_FIRST,
   key_by = AS_LIST, map_keys = AS_LIST, sum = AS_ROW, min = AS_ROW, max = AS_ROW, avg = AS_ROW,
   group_by_key = "it groups whole values; for a field, put :map_values(...) before it",
   values = "it gives whole values; for a field, put :map(...) after it",
   filter = 'to compare a field, write a function: function(e) return e.status == "ok" end',
}

---@param what string the method
---@param argument any
---@param advice string?
---@return string
function M.text(what, argument, advice)
   return ("%s%s ignores %s; %s"):format(options.where(), what,
      type(argument) == "string" and options.show(argument) or "the " .. type(argument),
      advice or "remove that argument")
end

--- The first argument that may stand for a field. A number is left alone: Spark's scripts give the
--- number of partitions.
---@param ... any
---@return string|function|table|nil
function M.first(...)
   for i = 1, select("#", ...) do
      local argument = select(i, ...)
      local kind = type(argument)
      if kind == "string" or kind == "function" or kind == "table" then return argument end
   end
   return nil
end

--- Let the methods of a class tell of arguments beyond those that they declare.
---@param class table
---@param declared string the name of the class in the declarations
---@param tell fun(object: table, text: string)
function M.watch(class, declared, tell)
   for name, about in pairs(rooms.METHODS[declared]) do
      local method, count = rawget(class, name), #(about.parameters or {})
      if method and (count == 0 or about.parameters[count][1] ~= "...") then
         class[name] = function(self, ...)
            local ignored = select("#", ...) > count and M.first(select(count + 1, ...))
            if ignored and getmetatable(self) == class then
               tell(self, M.text(name, ignored, ADVICE[name]))
            end
            return method(self, ...)
         end
      end
   end
end

--- Keep a warning for the start of the job (tools/mistakes.lua).
---@param object table a stream, or windows with their `stream`
---@param text string
function M.note(object, text)
   table.insert((rawget(object, "stream") or object).job.ignored, text)
end

return M
