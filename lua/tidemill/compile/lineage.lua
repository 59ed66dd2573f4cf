--- Finds the lineage of each state: how its keys and values come from the sources, and what folds
--- them. The store keeps this text; engine/pipeline/flow/lineage.h has its format, and compares it.
---
--- Each stream has *rows*: a term (terms.lua) for the `key`, `value`, `window` and `time` of a
--- record, and `origin` for what makes one record. A union has the rows of all its streams,
--- which `branch` tells apart: their sources and filters.
--- A kind of stage says with `lineage` what it keeps of a row, and which rows it gives
--- (api/stages.lua).
local computed = require "tidemill.compile.computed"
local formats = require "tidemill.api.formats"
local graph = require "tidemill.compile.graph"
local operators = require "tidemill.api.operators"
local readings = require "tidemill.compile.readings"
local stages = require "tidemill.api.stages"
local symbolic = require "tidemill.compile.symbolic"
local term_text = require "tidemill.compile.term_text"
local terms = require "tidemill.compile.terms"

local M = {}

local ROWS_MAX = 16 -- of a stream; more are taken together
local PARTS = { "key", "value", "window", "time", "origin", "branch" }
local NIL = terms.NIL

--- What a kind of stage gets, to describe one node.
local Tracer = { terms = terms, EMIT = symbolic.EMIT, call = symbolic.call }
Tracer.__index = Tracer

--- Note what the state depends on.
---@param role "key"|"value"|"aggregate"|"time"|"fold"|"origin"|"count"|"result"
---@param term table
---@param about table? {name =, kind =, input = 1 or 2 of a join}
function Tracer:keeps(role, term, about)
   about = about or {}
   table.insert(self.items,
      { role = role, term = term, name = about.name, kind = about.kind, input = about.input })
   local row = self.one_of_several
   if row then -- another stream may have the same term, before an edit or after it
      table.insert(self.items, { role = "branch", term = terms.table { row.key, term },
         name = role .. " " .. (about.name or ""), branch = row.branch })
   end
end

--- Note the key of a row, what makes a row, and its time if the state goes by time.
---@param row table
---@param input integer?
function Tracer:keeps_key(row, input)
   local node, about = self.node, { input = input }
   local has_windows = node.window and not node.window.is_endless and not node.window.is_by_batch
   self:keeps("key", node.by_value and row.value or not node.global and row.key or NIL, about)
   self:keeps("origin", row.origin, about)
   if row.time ~= NIL and (has_windows or node.is_by_time or node.has_timers
      or node.orders_by_time) then
      self:keeps("time", row.time, about)
   end
end

--- Note that whole values are kept. A field that is no longer among them changes nothing.
---@param value table
---@param input integer?
function Tracer:keeps_value(value, input)
   local keys = {}
   local base = terms.split(value, keys)
   if base then self:keeps("value", base, { input = input }) end
   for key in pairs(keys) do
      self:keeps("value", terms.field(value, key), { name = tostring(key), input = input })
   end
end

--- Note what only decides about new records: a condition, or an option with its value.
---@param what table|string
---@param value any
function Tracer:rule(what, value)
   if type(what) == "table" then
      table.insert(self.rules, what)
   elseif value then
      table.insert(self.rules, terms.make("=", nil, { terms.symbol(what), terms.constant(value) }))
   end
end

--- The term for what a stage gives.
---@param name string
---@param ... table terms; the first is shown
---@return table term
function Tracer.result(name, ...) return terms.make("result", name, { ... }) end

--- A copy of a row with other parts.
---@param row table
---@param parts table
---@return table row
function Tracer.with(row, parts)
   for _, part in ipairs(PARTS) do parts[part] = parts[part] or row[part] end
   return parts
end

--- Call a function that gets the key of a pair first.
---@param f function
---@param row table
---@param ... table further arguments
---@return table outcome as symbolic.call
function Tracer:call_on_row(f, row, ...)
   local input = self.node.input
   local outcome = not input.keyed and symbolic.call(f, row.value, ...)
      or not input.windowed and symbolic.call(f, row.key, row.value, ...)
      or symbolic.call(f, row.key, row.value, row.window, ...)
   if outcome.succeeds ~= terms.TRUE then self:rule(outcome.succeeds) end -- as a filter
   return outcome
end

--- What a function that gets the value first returns; without a function, the value.
---@param f function?
---@param row table
---@return table term
function Tracer.read(f, row)
   return f and symbolic.call(f, row.value, row.key, row.window)[1] or row.value
end

--- The rows that a function has given to `emit`.
---@param row table
---@param outcome table
---@param gives_pairs boolean?
---@return table[] rows
function Tracer.emitted(row, outcome, gives_pairs)
   local rows, all = {}, outcome.given
   local is_plain = all == terms.FAILS or all.op == "steps" and #all == 1
   local origin = not is_plain and terms.make("each", nil, { all, row.origin }) or nil
   for i, given in ipairs(outcome.emitted) do
      rows[i] = Tracer.with(row, { key = gives_pairs and given[1] or NIL, origin = origin,
         value = gives_pairs and given[2] or given[1] })
   end
   return rows
end

local with = Tracer.with

--- One record for each element of a list.
---@param row table
---@param list table
---@return table parts {value =, origin =}
local function each_of(row, list)
   local is_written = list.op == "table" and type(list.keys[1]) == "number"
      and not list[#list.keys + 1]
   return {
      value = is_written and terms.either(list)
         or terms.make("index", nil, { list, terms.symbol("i") }),
      origin = terms.make("each", nil, { list, row.origin }),
   }
end

-- The operators on single records: function(tracer, node, row) returns the parts that change.
local single = {}

function single.map(t, node, row)
   return { key = NIL, window = NIL, value = t:call_on_row(node.fn, row)[1] }
end

function single.map_to_pair(t, node, row)
   local outcome = t:call_on_row(node.fn, row)
   return { key = outcome[1], window = NIL, value = outcome[2] }
end

function single.key_by(t, node, row)
   return { key = t:call_on_row(node.fn, row)[1], window = NIL,
      value = node.input.keyed and terms.table { row.key, row.value } or row.value }
end

function single.map_keys(t, node, row) return { key = t:call_on_row(node.fn, row)[1] } end
function single.map_values(t, node, row) return { value = t.read(node.fn, row) } end
function single.keys(_, _, row) return { key = NIL, value = row.key } end
function single.values() return { key = NIL } end

function single.flat_map_values(t, node, row)
   return each_of(row, t.read(node.fn, row))
end

function single.filter(t, node, row)
   local condition = t:call_on_row(node.fn, row)[1]
   t:rule(condition)
   return { branch = terms.make("steps", nil, { row.branch, condition }) }
end

function single.event_time(t, node, row)
   local given, form = node.options, {}
   for i, name in ipairs { "unit", "time_format", "zone", "year" } do
      form[i] = terms.constant(given[name])
   end
   local read = node.field and terms.field(row.value, node.field) or t:call_on_row(node.fn, row)[1]
   return { time = terms.make("time", nil, { read, unpack(form) }) }
end

function single.flat_map(t, node, row)
   if node.splitter then
      local words = terms.make("split", nil, { row.value, terms.constant(node.splitter.separator) })
      return each_of(row, words)
   end
   if not node.emits then
      local parts = each_of(row, t:call_on_row(node.fn, row)[1])
      parts.key = node.keyed and terms.field(parts.value, 1) or NIL
      parts.value = node.keyed and terms.field(parts.value, 2) or parts.value
      return parts
   end
   local outcome, keys, values = t:call_on_row(node.fn, row, t.EMIT), {}, {}
   local rows = t.emitted(row, outcome, node.keyed)
   for i, one in ipairs(rows) do keys[i], values[i] = one.key, one.value end
   if outcome.gives_any ~= terms.TRUE then t:rule(outcome.gives_any) end
   return { key = terms.either(keys), value = terms.either(values),
      origin = rows[1] and rows[1].origin }
end
single.flat_map_to_pair = single.flat_map

---@param rows table[]
---@return table row
local function take_together(rows)
   local row = {}
   for _, part in ipairs(PARTS) do
      local list = {}
      for i, one in ipairs(rows) do list[i] = one[part] end
      row[part] = terms.either(list)
   end
   return row
end

--- A stage that says nothing of itself keeps all that it gets, and its rows depend on all of that.
---@return table row
local function any_stage(t, node, ...)
   local all, keys = { terms.constant(node.fn), terms.constant(node.n) }, {}
   for i, row in ipairs { ... } do
      local input = node.inputs and i or nil
      t:keeps_key(row, input)
      t:keeps_value(row.value, input)
      table.insert(all, 1, row.value)
      table.insert(all, row.key)
      table.insert(all, row.origin)
      keys[i] = node.input and not node.input.keyed and row.value or row.key
   end
   for _, part in ipairs(node.parts or {}) do
      table.insert(all, t.result(part.name .. part.kind, t.read(part.fn, (...))))
   end
   if node.combine then table.insert(all, terms.symbol(node.combine)) end
   local key, value = terms.either(keys), t.result(node.kind, unpack(all))
   if node.inputs then value.sides = { left = all[2], right = all[1] } end -- columns/shapes.lua
   return with((...), { key = key, value = value, origin = t.result(node.kind, key, (...).origin) })
end

Tracer.any_stage = any_stage

---@param t table
---@param node table
---@param inputs table[][] the rows of each
---@return table[] rows
local function trace_stage(t, node, inputs)
   local trace, rows = stages.of(node).lineage or any_stage, {}
   local function add(...)
      for _, row in ipairs { ... } do rows[#rows + 1] = row end
   end
   if node.derived_name then return inputs[1] end
   if node.inputs then
      local sides = {}
      for i, input in ipairs(inputs) do sides[i] = take_together(input) end
      add(trace(t, node, unpack(sides)))
   else
      for _, row in ipairs(inputs[1]) do
         t.one_of_several = inputs[1][2] and row
         add(trace(t, node, row))
      end
   end
   return rows
end

---@param node table
---@return table row
local function row_of_source(node)
   local format = formats.describe(node.options, {}, { reads = {}, spelled = {} })
   format.strict, format.record_wait = nil, nil
   format.repeats = nil -- it only turns a warning off
   return {
      key = node.keyed and terms.symbol("key") or NIL, window = NIL, time = NIL,
      value = terms.symbol("e", terms.symbol(computed.digest(format))),
      origin = terms.symbol("records"), branch = terms.symbol(node.kind .. ":" .. node.target),
   }
end

---@param t table
---@param node table
---@param inputs table[][]
---@return table[] rows
local function trace_node(t, node, inputs)
   if node.source then return { row_of_source(node) } end
   if node.keeps_lineage then return inputs[1] end
   if node.stage then return trace_stage(t, node, inputs) end
   local rows, operator = {}, operators.of(node)
   local trace = operator.lineage or single[node.kind]
   local changes_value = operator.role == "flat" and not node.stands_for
   for _, input in ipairs(inputs) do
      for _, row in ipairs(input) do
         rows[#rows + 1] = with(row, trace and trace(t, node, row)
            or changes_value and { value = t.result(node.kind, row.value),
               origin = t.result(node.kind, row.origin) } or {})
      end
   end
   return rows
end

local Lineage = {}
Lineage.__index = Lineage

---@param node table
---@return table tracer with the node's `rows`
function Lineage:trace(node)
   if self.traced[node] then return self.traced[node] end
   local t, inputs = setmetatable({ node = node, items = {}, rules = {} }, Tracer), {}
   for i, input in ipairs(graph.inputs_of(node)) do inputs[i] = self:trace(input).rows end
   local rows = trace_node(t, node, inputs)
   t.rows = rows[1] and #rows <= ROWS_MAX and rows or { take_together(rows) }
   self.traced[node] = t
   return t
end

--- Give a node's rows other terms, before anything after it is traced.
---@param node table
---@param parts table of a row
function Lineage:assume(node, parts)
   local t = self:trace(node)
   t.rows = { with(take_together(t.rows), parts) }
end

--- The rules, sources and functions that lead to a node, and its own.
---@param node table
---@param input integer?
---@param seen table
---@param items table[] is added to
function Lineage:gather(node, input, seen, items)
   if seen[node] then return end
   seen[node] = true
   for _, before in ipairs(graph.inputs_of(node)) do self:gather(before, input, seen, items) end
   for _, rule in ipairs(self.traced[node].rules) do
      items[#items + 1] = { role = "rule", term = rule, name = node.line, input = input }
   end
   if node.source then
      items[#items + 1] = { role = "source", term = terms.symbol(node.kind .. ":" .. node.target),
         input = input }
   elseif node.fn and node.kind ~= "filter" and not node.keeps_lineage then
      items[#items + 1] = { role = "step", term = terms.constant(node.fn), name = node.line }
   end
end

---@param text string
---@return string
local function escaped(text)
   return (text:gsub("[%c\\]", function(c) return ("\\%03d"):format(c:byte()) end))
end

---@param w table of term_text.lua
---@param item table
---@return string
local function line_of(w, item)
   local name = (item.branch and w:hash(item.branch, "whole") .. " " or "") .. (item.name or "")
   return table.concat({
      item.role, item.input or 0, escaped(name), item.kind or "", w:hash(item.term, "whole"),
      w:hash(item.term, "shape"), w:hash(item.term, "own"),
      (w:is_readable(item.term) and "" or "~") .. w:text(item.term) }, "\t") .. "\n"
end

--- The lineage of a stage's state.
---@param node table
---@return string
function Lineage:of(node)
   local t, w, lines, seen = self:trace(node), self.writer, {}, {}
   local items = readings.of(self, node)
   for i, input in ipairs(node.inputs or {}) do self:gather(input, i, {}, items) end
   local sides = {}
   for _, input in ipairs(node.inputs or {}) do sides[input] = true end
   self:gather(node, nil, sides, items)
   for _, item in ipairs(t.items) do items[#items + 1] = item end
   for _, item in ipairs(items) do
      local line = line_of(w, item)
      if not seen[line] then lines[#lines + 1], seen[line] = line, true end
   end
   table.sort(lines)
   return table.concat(lines)
end

--- What tells an event_time from others: its sources, its filters and its time.
---@param node table
---@return string
function Lineage:of_event(node)
   local items, hashes = { { term = take_together(self:trace(node).rows).time } }, {}
   self:gather(node, nil, {}, items)
   for i, item in ipairs(items) do hashes[i] = self.writer:hash(item.term, "whole") end
   return table.concat(hashes, " ")
end

--- Begin to trace the states of a plan.
---@param plan table
---@return table lineage with the methods `of` and `of_event`
function M.new(plan)
   local function is_public(text)
      for _, script in ipairs(plan.texts or {}) do
         if script:find(text, 1, true) then return true end
      end
      return false
   end
   local words = {}
   for word in table.concat(plan.texts or {}, " "):gmatch("[%w_]+") do words[word] = true end
   local writer = term_text.new(computed.namer(plan.tables or {}), is_public, words)
   return setmetatable({ traced = {}, writer = writer }, Lineage)
end

return M
