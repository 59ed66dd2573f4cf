--- `summarize` at the prompt: aggregates of all rows, or of groups of them. It runs as
--- summarize_by_key.
local abi = require "tidemill.abi"
local aggregates = require "tidemill.api.aggregates"
local columns = require "tidemill.api.questions.columns"
local encoded = require "tidemill.values.encoded"
local null = require("tidemill.values.marks").null
local ordering = require "tidemill.api.questions.ordering"
local stages = require "tidemill.api.stages"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

ffi.cdef [[void mill_summary_prefetch(const struct mill_summaries *shared,
   const struct mill_table *table, const struct mill_cell *keys, uint32_t count);]]

local M = {}

--- The key of the only group, if there is no `by`.
M.ALL = "(all rows)"

local NO_VALUE = "\255null" -- a key cannot be null; this is no UTF-8, and sorts last
local WINDOW = "\255window" -- begins a list that stands for a window
local COUNTS = { count = true, distinct = true, approx_distinct = true }

--- Whether summarize_by_key reads a field's name as a question does.
---@param name string
---@return boolean
local function is_plain(name)
   return not name:find("[.[]") and name ~= "key" and name ~= "value" and name ~= "window"
end

--- Code that returns a string field of the record v as a key, without making a Lua string.
---@param field string
---@param tools table gets the names that the code needs
---@return string
local function return_text(field, tools)
   tools.text_field, tools.key = views.text_field, encoded.text()
   return ("local text, size = text_field(v, %s) if size then key.text, key.len = text, size "
      .. "return key end "):format(columns.quote(field))
end

---@param node table
---@param aggregate table
---@return boolean?
local function needs_adapting(node, aggregate)
   if not aggregate.by then return node.keyed and aggregate.name ~= "count" end
   return node.keyed or aggregate.name == "distinct"
      or not (aggregate.field and is_plain(aggregate.field))
end

--- A function of an aggregate gets the value and the key. The group replaces the key of a pair, so
--- there the value is wrapped as {key, value, window}.
---@param node table
---@param aggregate table
---@return table aggregate
local function adapt(node, aggregate)
   local f, field = aggregate.by, aggregate.field
   if not needs_adapting(node, aggregate) then return aggregate end
   local tools, code = { f = field and columns.reader("summarize", node, field) or f }, "f(v)"
   if node.keyed then code = field and "f(v[1], v[2], v[3])" or f and "f(v[2], v[1])" or "v[2]" end
   code = "return (" .. code .. ")"
   if field and aggregate.name == "distinct" then code = return_text(field, tools) .. code end
   local adapted = aggregates.make(aggregate.name, columns.compile({}, code, tools),
      aggregate.asked)
   adapted.field, adapted.ignored = field, aggregate.ignored
   return adapted
end

--- Make pairs whose key is the group.
---@param stream table
---@param readers function[] of the group's columns
---@param field string? the only column, if it is a field of records
---@return table stream
local function group(stream, readers, field)
   local node, code, parts = stream.node, "", {}
   for i in ipairs(readers) do
      parts[i] = "x" .. i
      code = code .. ("local x# = readers[#](ROW) if x# == nil then x# = none end "):gsub("#", i)
   end
   code = code .. "return " .. (parts[2] and "{" .. table.concat(parts, ", ") .. "}"
      or parts[1] or columns.quote(M.ALL))
   local tools = { readers = readers, none = NO_VALUE }
   if field then code = return_text(field, tools) .. code end
   if not node.keyed then return stream:key_by(columns.compile(node, code, tools)) end
   code = code .. (node.windowed and ", { k, v, w }" or ", { k, v }")
   return stream:map_to_pair(columns.compile(node, code, tools))
end

--- With many groups, most time goes to waiting for memory. So the loop announces its next keys.
---@param node table of summarize_by_key
---@param field string
local function look_ahead(node, field)
   local function make(linker)
      local stage, column = linker.plan.stage_of[node], nil
      local summaries = ffi.cast("struct mill_summaries *", linker.host.summaries[stage])
      local keys, control = linker:table(stage).pointer, linker.control
      return { announce = function(row)
         column = column or views.column_of(field)
         if column then C.mill_summary_prefetch(summaries, keys, column + row, control.n - row) end
      end }
   end
   local kind = stages.of(node)
   node.variant = setmetatable({ gather = function(w, ...)
      if w.value == w.own_view and w.origin == "i" then
         w:add("if i %% 32 == 0 then %s(i) end", w:made("ahead" .. node.id, node, make, "announce"))
      end
      kind.gather(w, ...)
   end }, { __index = kind })
end

--- A record cannot be a key, so a window is grouped by the list of its bounds.
---@param read function of a column
---@return function
local function with_bounds(read)
   return function(k, v, w)
      local x = read(k, v, w)
      if rawequal(x, w) then return { WINDOW, w.start_ms, w.end_ms } end
      return x
   end
end

--- Aggregate the rows.
---@param stream table
---@param given table<string, table> the aggregates
---@param names string[] of the group's columns; empty for one row about all
---@param readers function[] of these columns
---@param by any the columns as they were given
---@return table pairs a stream with the group as its key
---@return fun(pairs: table): table finish makes records of these pairs
function M.summarize(stream, given, names, readers, by)
   local adapted, of_nothing, getters = {}, {}, {}
   for i in ipairs(readers) do
      if stream.node.windowed then readers[i] = with_bounds(readers[i]) end
      getters[i] = function(key)
         if readers[2] then key = key[i] end
         if type(key) == "table" and key[1] == WINDOW then
            return { start_ms = key[2], end_ms = key[3] }
         end
         if key ~= NO_VALUE then return key end
      end
   end
   for _, part in ipairs(aggregates.check_row("summarize", given).parts) do
      local name = part.name
      adapted[name] = adapt(stream.node, given[name])
      of_nothing[name] = COUNTS[part.kind] and 0 or null
      names[#names + 1], getters[#getters + 1] = name, function(_, row) return row[name] end
   end
   local field = type(by) == "string" and is_plain(by) and not stream.node.keyed and by or nil
   local totals = group(stream, readers, field):summarize_by_key(adapted)
   if field then look_ahead(totals.node, field) end
   if not readers[1] then
      totals = totals:transform(function(rows)
         return rows:first() and rows or { { M.ALL, of_nothing } }
      end, ordering.PATIENT)
   end
   return totals, function(s) return s:map(columns.record_maker(s.node, names, getters)) end
end

return M
