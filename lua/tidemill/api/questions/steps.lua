--- take, sort_by, select and summarize. Each adds operators that work on one batch; the prompt
--- makes all input one batch. They leave these fields in the last node that they add:
---
---     question  the method's name
---     taken     of take: its n
---     copied    of select and summarize: the names of the columns that they copy
local aggregates = require "tidemill.api.aggregates"
local columns = require "tidemill.api.questions.columns"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local ordering = require "tidemill.api.questions.ordering"
local rooms = require "tidemill.api.rooms"
local totals = require "tidemill.api.questions.totals"

local M = {}

local COLUMNS_MAX = 150 -- those of `by` are local variables of generated code

--- A later step can often do with less than all rows in their order. So a step leaves a recipe with
--- its node: make(n) builds its first n rows, and make(nil, true) all rows in any order.
---@param method string
---@param make fun(n: integer?, in_any_order: boolean?): table
---@return table stream
local function offer(method, make)
   local stream = make()
   stream.node.question, stream.node.remake = method, make
   return stream
end

--- The rows of a stream; for an output, of its input.
---@param stream table
---@return table stream
function M.before_output(stream)
   local node = stream.node
   if node.output then node = node.input end
   if node.derived_name and not node.stands_for then node = node.input end
   return setmetatable({ node = node, job = stream.job }, getmetatable(stream))
end

--- In a job's only batch, the new versions of changing rows are the current rows.
---@param stream table
---@return table stream
local function current(stream)
   stream = M.before_output(stream)
   return stream.node.changes and stream:updates() or stream
end

--- Whether the rows of a node come from an operator by key. The prompt sorts such rows by key.
---@param node table
---@return boolean
function M.has_key_order(node)
   if not node.keyed then return false end
   while node and not node.stage do node = node.input end
   return node ~= nil and not node.ranks_batch and not node.has_own_order
end

---@param stream table that ends in a stage
---@return table stream
local function keep_order(stream)
   stream.node.has_own_order = true
   return stream
end

--- The rows of a stream in the order in which the prompt shows them.
---@param stream table
---@param n integer? only the first n
---@param in_any_order boolean?
---@return table stream
function M.rows(stream, n, in_any_order)
   stream = current(stream)
   local node = stream.node
   if node.remake then return (n or in_any_order) and node.remake(n, in_any_order) or stream end
   if M.has_key_order(node) and not in_any_order then
      local readers = { columns.reader("take", node, "key") }
      if node.windowed then table.insert(readers, 1, columns.reader("take", node, "window")) end
      return keep_order(ordering.sort(stream, { readers = readers }, n))
   end
   if not n then return stream end
   local head = keep_order(ordering.head(stream, n))
   head.node.head_count = n
   return head
end

---@param stream table
---@param n integer
---@return table stream
function M.take(stream, n)
   if type(n) ~= "number" or n < 0 or n % 1 ~= 0 then
      options.fail("take: needs the number of rows, as in take(10), not %s", options.show(n))
   end
   local taken = offer("take", function(fewer) return M.rows(stream, math.min(n, fewer or n)) end)
   taken.node.taken = n
   -- event_time must come before any stage, and here the order makes no difference.
   function taken.event_time(_, ...) return M.take(stream:event_time(...), n) end
   return taken
end

local SORT_OPTIONS = rooms.options("Rows", "sort_by")
local DIRECTIONS = { desc = true, descending = true, asc = false, ascending = false }

---@param how any
---@return boolean
local function is_descending(how)
   if how == nil or type(how) == "table" then
      return options.check("sort_by", SORT_OPTIONS, how).descending or false
   end
   local descending = DIRECTIONS[tostring(how):lower()]
   if descending == nil then
      options.fail('sort_by: the direction must be "asc" or "desc", not %s; to sort by several '
         .. 'fields, write sort_by { "a", "b" }', options.show(how))
   end
   return descending
end

---@param node table
---@param by any
---@param how any
---@return table order of ordering.lua
local function check_order(node, by, how)
   local list = type(by) == "table" and by[1] and by or { by or "value" }
   if next(list, #list) then
      options.fail('sort_by: the direction follows the list: sort_by({ "a", "b" }, "desc")')
   end
   local order = { readers = {}, descending = is_descending(how), names = {} }
   for i, column in ipairs(list) do
      order.readers[i] = columns.reader("sort_by", node, column)
      order.names[i] = type(column) == "string" and options.show(column)
         or node.keyed and "the function, which gets (key, value)" or "the function"
   end
   return order
end

---@param stream table
---@param by string|function|table|nil a column or a list of them; by default the value
---@param how string|table|nil
---@return table stream
function M.sort_by(stream, by, how)
   local node = current(stream).node
   local order = check_order(node, by, how)
   local input = node.question == "summarize" and M.rows(stream, nil, true) or current(stream)
   local sorted = offer("sort_by", function(n)
      return keep_order(ordering.sort(input, order, n))
   end)
   function sorted.event_time(_, ...) return M.sort_by(stream:event_time(...), by, how) end
   return sorted
end

--- Read columns that are given as names, lists of names, and tables { name = field or function }.
---@param method string
---@param node table
---@param ... any
---@return string[] names
---@return function[] readers
local function check_columns(method, node, ...)
   local names, readers, is_used = {}, {}, {}
   local function add(name, column)
      if type(name) ~= "string" then
         options.fail('%s: needs the names of fields, not %s; name a computed column: '
            .. '{ total = e -> e.price * e.count }', method, options.show(name))
      elseif is_used[name] then
         options.fail("%s: the column %q is named twice", method, name)
      elseif #names == COLUMNS_MAX then
         options.fail("%s: takes at most %d columns; use map for more", method, COLUMNS_MAX)
      end
      is_used[name] = true
      names[#names + 1], readers[#readers + 1] = name, columns.reader(method, node, column)
   end
   for i = 1, select("#", ...) do
      local given, named = select(i, ...), {}
      if type(given) ~= "table" then given = { given or false } end
      for _, name in ipairs(given) do add(name, name) end
      for name in pairs(given) do named[#named + 1] = type(name) == "string" and name or nil end
      table.sort(named)
      for _, name in ipairs(named) do add(name, given[name]) end
   end
   return names, readers
end

---@param stream table
---@param ... string|table
---@return table stream
function M.select(stream, ...)
   local node = current(stream).node
   local names, readers = check_columns("select", node, ...)
   if not names[1] then options.fail('select: needs fields, as in select("user", "price")') end
   return offer("select", function(n, in_any_order)
      local rows = M.rows(stream, n, in_any_order):map(columns.record_maker(node, names, readers))
      rows.node.copied = names
      return rows
   end)
end

--- Keys that key_by has made, and that no stage has used yet, can only be meant as groups.
---@param node table
---@return string[] columns
local function default_groups(node)
   while node.input and (operators.of(node) or {}).gives == "same" do node = node.input end
   return { node.kind == "key_by" and "key" or nil }
end

---@param stream table
---@param given table aggregates by name, and `by`
---@return table stream
function M.summarize(stream, given, extra)
   if type(given) ~= "table" or aggregates.is_aggregate(given) or extra ~= nil then
      options.fail('summarize: write summarize { n = mill.count(), high = mill.max("price") }; '
         .. 'for groups, add by = "city" inside the braces')
   end
   local input, parts, by = current(stream), {}, given.by
   for name, aggregate in pairs(given) do parts[name] = aggregate end
   if aggregates.is_aggregate(by) then by = nil else parts.by = nil end
   local names, readers = check_columns("summarize: by", input.node,
      type(by) == "function" and { key = by } or by or default_groups(input.node))
   for _, name in ipairs(names) do
      if parts[name] then options.fail("summarize: the column %q is named twice", name) end
   end
   local groups, finish = totals.summarize(input, parts, names, readers, by)
   groups.node.has_own_order, groups.node.copied = not readers[1], { unpack(names, 1, #readers) }
   return offer("summarize", function(n, in_any_order)
      return finish(M.rows(groups, n, in_any_order))
   end)
end

return M
