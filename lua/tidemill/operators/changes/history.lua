--- Finds the chains after running() or emit = "update" that may mean all versions of a row, as in
--- 0.3.0, or only the current one: a target whose key changes with the result, and a peak.
---
--- Their stages get `may_mean_history`, so a data directory keeps the meaning that it has
--- (engine/job/start/meanings.h). The terms that show it are those of compile/terms.lua.
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local parts = require "tidemill.operators.changes.parts"
local step_names = require "tidemill.api.step_names"

local M = {}

local NO, MAYBE, YES = 0, 1, 2

--- These aggregates give one of their values, or mostly so.
local PICKS = { first = true, last = true, min = true, max = true, reduce = true }
--- The extreme of these results is the same with and without their earlier versions.
local MONOTONIC = { max = { max = true }, min = { min = true } }
local COUNTS = { count = true, distinct = true, approx_distinct = true }

--- What is known of the aggregates before a stage. The sets have terms as their keys.
---@class tidemill.Producers
---@field terms table compile/terms.lua
---@field keys table<table, true> the parts of their keys
---@field origins table<table, true> each of their results has one of these as an operand
---@field fixed table<table, true> what stays the same in all versions of a row
---@field steps table<function, true> the functions after them
---@field has_windows boolean?

---@param term table
---@return table[]
local function parts_of(term) return term.op == "table" and term or { term } end

---@param p tidemill.Producers is added to
---@param traced table compile/lineage.lua
---@param node table
local function add_producers(p, traced, node)
   if not node.changes then return end
   if not (node.stage and node.window) then
      if node.fn then p.steps[node.fn] = true end
      for _, input in ipairs(node.inputs or { node.input }) do add_producers(p, traced, input) end
      return
   end
   p.has_windows = p.has_windows or not node.window.is_endless
   for _, row in ipairs(traced:trace(node).rows) do
      p.origins[row.origin], p.fixed[row.window], p.fixed[row.key] = true, true, true
      for _, part in ipairs(parts_of(row.key)) do p.keys[part], p.fixed[part] = true, true end
   end
end

---@param traced table
---@param node table a stage
---@return tidemill.Producers, table tracer of its input
local function producers_before(traced, node)
   local t = traced:trace(node.input)
   local p = { terms = t.terms, keys = {}, origins = {}, fixed = {}, steps = {} }
   add_producers(p, traced, node.input)
   return p, t
end

---@param p tidemill.Producers
---@param term table
---@return boolean
local function is_result(p, term)
   return term.op == "result" and (p.origins[term[2]] or p.origins[term[3]]) or false
end

--- For a value that an aggregate has picked, or a field of it: what that was in the input.
---@param p tidemill.Producers
---@param term table
---@return table? term, string? aggregate
local function picked(p, term)
   if is_result(p, term) and PICKS[term.name] then return term[1], term.name end
   if term.op ~= "field" then return nil end
   local whole, aggregate = picked(p, term[1])
   return whole and p.terms.field(whole, term.name), aggregate
end

--- Whether a term may leave out what changes in its operands: it is a part of an unknown table, or
--- the result of a step that could not be followed.
---@param p tidemill.Producers
---@param term table
---@return boolean?
local function is_opaque(p, term)
   if term.op == "call" then return p.steps[term[1].value] end
   return (term.op == "field" or term.op == "index") and term[1].op ~= "constant"
end

--- Whether a term differs between the versions of a row.
---@param p tidemill.Producers
---@param term table
---@param seen table<table, integer> the answers so far
---@return integer # NO, MAYBE or YES
local function varies(p, term, seen)
   if seen[term] then return seen[term] end
   local source, aggregate = picked(p, term)
   if p.fixed[term] or p.fixed[source] or aggregate == "first" then return NO end
   local most = (source or is_result(p, term)) and YES or NO
   if most == NO then
      for _, operand in ipairs(term) do most = math.max(most, varies(p, operand, seen)) end
      if is_opaque(p, term) then most = math.min(most, MAYBE) end
   end
   seen[term] = most
   return most
end

--- Whether a key has all parts of the producers' keys, so that no two current rows share it.
---@param p tidemill.Producers
---@param key table[] terms
---@return boolean
local function has_whole_key(p, key)
   local has = {}
   for _, term in ipairs(key) do has[term], has[picked(p, term) or term] = true, true end
   for part in pairs(p.keys) do
      if not has[part] and part.op ~= "constant" then return false end
   end
   return true
end

--- The field of a value that fills a column, whose case does not matter.
---@param value table a term
---@param column string
---@return string
local function field_name(value, column)
   for _, name in ipairs(value.keys or {}) do
      if tostring(name):lower() == column:lower() then return name end
   end
   return column
end

--- The terms of the key that a row has in a target (api/outputs/target_keys.lua).
---@param t table a tracer
---@param node table the stage before the target
---@param row table
---@return table[]
local function key_in_target(t, node, row)
   local target = node.target_rows
   local own = node.keyed and { unpack(parts_of(row.key)) } or {}
   if not target.key_reads then return own end
   local key = target.starts_with_key and own or {}
   for i = #key + 1, #target.key_reads do
      local read = target.key_reads[i]
      if type(read) == "string" then
         key[i] = t.terms.field(row.value, field_name(row.value, read))
      elseif read == true then
         key[i] = row.value
      else
         key[i] = (node.keyed and t.call(read, row.key, row.value, row.window)
            or t.call(read, row.value))[1]
      end
   end
   return key
end

--- The row's own key and then its last day, say: only a history needs that second part.
---@param p tidemill.Producers
---@param key table[]
---@return boolean
local function is_surely_history(p, key)
   local seen = {}
   for _, term in ipairs(key) do varies(p, term, seen) end
   for term in pairs(seen) do
      local _, aggregate = picked(p, term)
      if aggregate == "last" or aggregate == "max" then
         return #key > 1 and has_whole_key(p, key)
      end
   end
   return false
end

--- Warn at the start and in lint, unless the edition has settled the meaning.
---@param node table
---@param text string
local function warn(node, text)
   if not editions.follows("running_history", node) then doubts.at_start(node, text) end
end

--- The `review` (compile/plan.lua) of the stage before an output.
---@param node table
---@param traced table
function M.review_target(node, traced)
   local p, t = producers_before(traced, node)
   local most, is_sure = NO, false
   for _, row in ipairs(t.rows) do
      local key = key_in_target(t, node, row)
      for _, term in ipairs(key) do most = math.max(most, varies(p, term, {})) end
      is_sure = is_sure or is_surely_history(p, key)
   end
   node.may_mean_history = most > NO or nil
   if most < YES then return end
   local text = ("%s: a row's key here changes with the result of %s. To keep the rows of its "
      .. "earlier keys as a history, put updates() before %s; to have them deleted, put latest() "
      .. "straight after the aggregate"):format(node.title, node.input.changes.from, node.title)
   if is_sure then editions.refuse("running_history", text, node) end
   warn(node, text)
end

--- Whether an aggregate of running results makes sense over all their versions, and differs then.
---@param p tidemill.Producers
---@param kind string
---@param value table the term that it reads
---@param key table
---@return boolean
local function is_peak(p, kind, value, key)
   local of = is_result(p, value) and value.name
   if kind == "sum" or kind == "last" or kind == "count" or varies(p, value, {}) < YES then
      return false
   end
   if not MONOTONIC[kind] then return has_whole_key(p, parts_of(key)) end
   return not (MONOTONIC[kind][of] or COUNTS[of])
end

--- The `review` of an aggregate that has a former meaning. The early versions of a window are only
--- unfinished, so nobody wants their peak.
---@param node table
---@param traced table
function M.review_aggregate(node, traced)
   local p, t = producers_before(traced, node)
   for _, row in ipairs(p.has_windows and {} or t.rows) do
      for _, part in ipairs(parts.of(node)) do
         if is_peak(p, part.kind, t.read(part.fn, row), row.key) then
            node.may_mean_history = true
            local text = ("%s: each result of %s replaces its earlier versions. To include "
               .. "these, as for a peak, put updates() after that aggregate; for only the current "
               .. "results, put latest() there"):format(step_names.of(node),
               node.input.changes.from)
            if has_whole_key(p, parts_of(row.key)) then -- the peak of a single row
               editions.refuse("running_history", text, node)
            end
            return warn(node, text)
         end
      end
   end
end

return M
