--- The ways in which the script of a session ends. Each replaces the job's outputs by those that
--- the prompt reads (tools/sample.lua), and returns the job. An output's `purpose` is:
---
---     rows     the result
---     head     the number of rows that a `take` got, if the result needs no input after them
---     count    the number of rows in the result
---     columns  their columns (schema.lua)
---     batch    nothing. Its source makes a batch run even without input, so that a count is 0
local abi = require "tidemill.abi"
local base64 = require("tidemill.api.text").base64
local columns = require "tidemill.api.questions.columns"
local field_order = require "tidemill.values.field_order"
local schema = require "tidemill.api.questions.schema"
local steps = require "tidemill.api.questions.steps"
local tallies = require "tidemill.api.questions.tallies"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C, null = abi.ffi, abi.C, values.null

local M = {}

---@param stream table
---@param purpose string
---@return table node
local function add_output(stream, purpose)
   local node = stream:to_stdout().node
   node.purpose = purpose
   return node
end

--- Find a `take` that reads the input before any other stage, and after which no stage waits for
--- the end of the input.
---@param node table
---@return table? node
local function find_head(node)
   local head
   while not node.source do
      if node.inputs then return nil end
      if node.stage then
         if not (node.gets_batches or node.combines_batch or node.ranks_batch) then return nil end
         head = node.head_count and node
      end
      node = node.input
   end
   return head
end

---@param stream table
---@return table job
---@return table node of the output
local function finish(stream)
   local job, head = stream.job, find_head(stream.node)
   for _, node in ipairs(job.nodes) do node.output = nil end
   job.handlers = {}
   local output = add_output(stream, "rows")
   if head then
      local taken = setmetatable({ node = head, job = job }, getmetatable(stream))
      add_output(taken:count(), "head").head_count = head.head_count
   end
   local node = stream.node
   while node and not (node.emits_if_empty or node.combine == "summary" and node.combines_batch) do
      node = node.input
   end
   if node then add_output(job:queue_stream { { 0 } }, "batch") end
   return job, output
end

--- Of changing rows, the output gets each row that comes or goes, with 1 or -1.
---@param stream table
---@return table job
local function show_changes(stream)
   local is_pair = stream.node.keyed
   local job, output = finish(stream:changes():flat_map(function(c, emit)
      local key = c.key
      if key == nil then key = null end
      if c.old ~= nil then emit { -1, is_pair and { key, c.old, c.window } or c.old } end
      if c.new ~= nil then emit { 1, is_pair and { key, c.new, c.window } or c.new } end
   end))
   output.counts_rows_of = stream.node
   return job
end

--- The rows as JSON.
---@param stream table
---@param n integer? no more rows are needed
---@param is_exact boolean? they must be the first n rows of all input
---@return table job
function M.show(stream, n, is_exact)
   stream = steps.before_output(stream)
   local is_sorted = stream.node.remake and (stream.node.stage or stream.node.last_stage)
   if is_exact or is_sorted then stream = steps.rows(stream, n) end
   return stream.node.changes and show_changes(stream) or finish(stream)
end

--- JSON would not tell decimals from other numbers, so values travel as msgpack, in Base64.
---@param stream table
---@return table job
local function finish_packed(stream)
   local node, b = stream.node, field_order.new_buffer()
   local function pack(row)
      C.mill_buffer_clear(b)
      values.pack(b, row)
      if C.mill_buffer_failed(b) then error("the row is larger than 16 MiB", 0) end
      return (base64.encode(ffi.string(C.mill_buffer_data(b), C.mill_buffer_size(b))))
   end
   local row = node.windowed and "{ key = k, value = v, window = w }"
      or node.keyed and "{ key = k, value = v }" or "v"
   local job, output = finish(stream:map(columns.compile(node,
      ("if v == nil then v = null end return (pack(%s))"):format(row), { pack = pack })))
   output.is_packed = true
   return job
end

--- The values of packed rows.
---@param text string the rows, one after the other
---@return any[]
function M.unpack(text)
   local list, before = {}, views.copy_from_c(field_order.to_table)
   local ok, err = pcall(function()
      for row in text:gmatch('[^"]+') do
         local _, value = assert(values.unpack(base64.decode(row)))
         if value == nil then value = null end
         list[#list + 1] = value
      end
   end)
   views.copy_from_c(before)
   if not ok then error(err, 0) end
   return list
end

--- The first n rows, packed.
---@param stream table
---@param n integer
---@return table job
function M.collect(stream, n) return finish_packed(steps.rows(stream, n)) end

--- The tallies of some fields, packed.
---@param stream table
---@param outline Outline[]
---@return table job
function M.describe(stream, outline)
   return finish_packed(tallies.of_stream(steps.rows(stream, nil, true), outline))
end

--- All rows as records.
---@param stream table
---@param is_table boolean
---@return table job
function M.export(stream, is_table)
   stream = steps.rows(stream)
   local has_window = stream.node.windowed
   stream = stream:map(columns.flattener(stream.node))
   local job, output = finish(stream)
   output.has_window = has_window
   add_output(stream:count(), "count")
   if is_table then add_output(schema.of_stream(stream), "columns") end
   return job
end

return M
