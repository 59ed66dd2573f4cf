--- Warns of columns that a source reads as times, and that an output writes as numbers. A record
--- has such a time as milliseconds, so only the lineage of a field tells what it is.
---
--- An output with columns has `way_to_time`: function(name), which gives the advice for a column
--- that it would write as a number, and nil for any other.
local graph = require "tidemill.compile.graph"
local terms = require "tidemill.compile.terms"

local M = {}

-- Aggregates whose result is one of their values.
local CHOOSES = { first = true, last = true, max = true, min = true }

---@param term table
---@param times table<table, string> the names of the sources' times, by their terms
---@return boolean
local function is_time(term, times)
   if term.op == "result" then return CHOOSES[term.name] and is_time(term[1], times) or false end
   if term.op == "choice" then return is_time(term[2], times) or is_time(term[3], times) end
   for _, one in ipairs(term.op == "either" and term or {}) do
      if is_time(one, times) then return true end
   end
   return times[term] ~= nil
end

---@param rows table[] of lineage.lua
---@param times table<table, string>
---@return string[] names of the fields that are times, sorted
local function columns_of(rows, times)
   local names, found = {}, {}
   for _, name in pairs(times) do names[name] = true end
   for _, row in ipairs(rows) do terms.split(row.value, names) end
   for name in pairs(names) do
      local has_time = false
      for _, row in ipairs(type(name) == "string" and rows or {}) do
         has_time = has_time or is_time(terms.field(row.value, name), times)
      end
      found[#found + 1] = has_time and name or nil
   end
   table.sort(found)
   return found
end

---@param node table an output
---@param name string of a column
---@return string? text nil if the column is not written as a number
local function warning_of(node, name)
   local way = node.way_to_time(name)
   return way and ('%s: %q was read as a time, and is written as a number of milliseconds. For a '
      .. 'time, write units = { %s = "ms" }; %s'):format(graph.label(node), name,
      name:find("^[%a_][%w_]*$") and name or ("[%q]"):format(name), way)
end

--- Add the warnings to a plan's notes.
---@param plan table
function M.check(plan)
   local traced, times = nil, {}
   for _, source in ipairs(plan.sources) do
      for name, kind in pairs(source.node.options.types or {}) do
         if kind == "time" then
            traced = traced or require("tidemill.compile.lineage").new(plan)
            times[terms.field(traced:trace(source.node).rows[1].value, name)] = name
         end
      end
   end
   for _, output in ipairs(traced and plan.outputs or {}) do
      local node = output.node
      local rows = node.way_to_time and traced:trace(node.input).rows or {}
      for _, name in ipairs(columns_of(rows, times)) do
         plan.notes[#plan.notes + 1] = warning_of(node, name)
      end
   end
end

return M
