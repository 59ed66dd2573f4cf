--- Finds the states that depend on how input is read, although their code stays the same. Each
--- such *reading* is an item of the lineage, which engine/job/start/readings.h compares.
---
---     null_keys          its key is made of a field that is "" or null when it is empty
---     earlier_null_keys  so is that of a state before it
---     null_tests         it depends on such a field in a way that its keys do not show
---     exact_keys         a key is computed in a way that differs for large integers
---     encoded_nulls      a key is an encoded record, which may be a copy with or without its nulls
---     placed_dates       its windows may have a date on another day than that of midnight in UTC
---     text_dates         a key is a field that is a number or a string, if it is a date
---     equal_numbers      a decimal is the key of the equal number (key_types.lua, as those below)
---     decimal_keys       ...and a key may be a decimal
---     decimal_sets       ...and so may a distinct value of events
---     column_keys        a key is a column of a table, and is compared as there
---     column_values      the state is a table, whose columns have the forms of v2
local editions = require "tidemill.api.editions"
local formats = require "tidemill.api.formats"
local inputs = require "tidemill.api.inputs"
local records = require "tidemill.values.records"
local terms = require "tidemill.compile.terms"

local M = {}

local COUNTS_PRESENT = { count = true, distinct = true }
local COMPUTES = { ["+"] = true, ["-"] = true, ["*"] = true, ["%"] = true }
local ENCODES = { [records.json.encode] = true, [records.msgpack.encode] = true }

---@alias tidemill.Readings table<string, table<string, true>> "on" and "off", by name

---@param found tidemill.Readings
---@param name string
---@param is_on boolean?
local function add(found, name, is_on)
   found[name] = found[name] or {}
   found[name][is_on and "on" or "off"] = true
end

--- Visit a term and its operands, but not what earlier stages have read, nor `x or ""`.
---@param term table
---@param visit fun(term: table)
---@param seen table<table, boolean>
local function walk(term, visit, seen)
   local is_filled = term.op == "choice" and term[1] == term[2] and term[3].value == ""
   if seen[term] or term.op == "result" or is_filled and term[1].op == "field" then return end
   seen[term] = true
   visit(term)
   for _, operand in ipairs(term) do walk(operand, visit, seen) end
end

--- Whether a term may give another value in v2 if a field is a large integer.
---@param term table
---@param times table<table, boolean> fields that are times, which have at most 64 bits
---@return boolean
local function may_round(term, times)
   for _, operand in ipairs(COMPUTES[term.op] and term or {}) do
      local is_read = operand.op == "field" or operand.op == "index" or operand.op == "call"
         and operand[1].name == "mill.number"
      if is_read and not times[operand] then return true end
   end
   return term.op == "/" or term.op == "call" and term[1].name == "tonumber"
end

--- The operands that a term may tell from nil, and so hide in another value.
---@param term table
---@return table[]
local function tested_by(term)
   if term.op == "choice" then return { term[1] ~= term[2] and term[1] or nil } end
   local tested = {}
   for _, operand in ipairs(term) do
      if term.op == "==" and (operand == terms.NIL or operand.value == "") then return term end
      tested[#tested + 1] = term.op == "call" and operand.op == "symbol" and operand or nil
   end
   return tested
end

--- Add the readings of what a node keeps.
---@param found tidemill.Readings
---@param t table its tracer (lineage.lua)
---@param sources table<table, table> the terms of the records, by the options of their source
---@param times table<table, boolean>
---@param dated table<table, boolean> the terms of records whose dates are strings only in v2
local function add_own(found, t, sources, times, dated)
   if t.node.moves_dates then add(found, "placed_dates", true) end
   local function add_field(name, term)
      for given, record in pairs(sources) do
         local is_text = term.op == "field" and term[1] == record
            and ((given.types or {})[term.name] or "string") == "string"
         if is_text or term == record then add(found, name, given.is_empty_null) end
      end
   end
   local function add_tests(term)
      for _, tested in ipairs(tested_by(term)) do add_field("null_tests", tested) end
   end
   local function add_key(term)
      add_tests(term)
      if term.op == "field" then add_field("null_keys", term) end
      if term.op == "field" and dated[term[1]] then add(found, "text_dates", true) end
      if term.op == "call" and ENCODES[term[1].value] then
         add(found, "encoded_nulls", t.node.job.options.nulls == "keep")
      end
      if not may_round(term, times) then return end
      add(found, "exact_keys", editions.follows("large_integers", t.node, t.node.kind
         .. ": its key is computed with arithmetic or tonumber. In v2, a field beyond 2^53 may "
         .. "give another key there, and the state must then be rebuilt"))
   end
   for _, item in ipairs(t.items) do
      if item.role == "key" then walk(item.term, add_key, {}) end
      if item.role == "aggregate" then walk(item.term, add_tests, {}) end
      if COUNTS_PRESENT[item.kind] and item.term.op == "field" then
         add_field("null_tests", item.term)
      end
   end
end

---@param found tidemill.Readings
---@param node table
---@return table[] items
local function items_of(found, node)
   local items = {}
   for name in pairs(node.key_readings or {}) do add(found, name, true) end
   for name, kinds in pairs(found) do
      for kind in pairs(kinds) do
         items[#items + 1] = { role = "reading", name = name, kind = kind, term = terms.NIL }
      end
   end
   return items
end

--- The items for a stage's lineage.
---@param traced table the plan's lineage
---@param node table
---@return table[] items
function M.of(traced, node)
   local found, sources, times, dated = {}, {}, {}, {}
   for _, one in ipairs((inputs.up_to(node))) do
      local t = traced:trace(one)
      if one.source and formats.has_empty_fields(one.options) then
         sources[one.options] = t.rows[1].value
      end
      if one.source and (one.settings or {}).has_text_dates then dated[t.rows[1].value] = true end
      if one == node then found.earlier_null_keys, found.null_keys = found.null_keys, nil end
      for _, row in ipairs(t.rows) do
         if row.time.op == "time" then times[row.time[1]] = true end
      end
      add_own(found, t, sources, times, dated)
   end
   return items_of(found, node)
end

return M
