--- Finds the names of fields that a script's functions read, from their bytecode. The engine finds
--- the line of a CSV file that has them, and reports which of them a file lacks.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local field_names = require "tidemill.api.field_names"
local flow = require "tidemill.analysis.flow"
local formats = require "tidemill.api.formats"
local operators = require "tidemill.api.operators"

local M = {}

--- The functions of the script that a node calls. `seen` and `list` are as for bytecode.reach.
function M.functions_of_node(node, seen, list)
   seen, list = seen or {}, list or {}
   local acc = node.acc or {}
   for _, f in pairs { node.fn, acc.init, acc.add, acc.merge, acc.result } do
      bytecode.reach(f, seen, list)
   end
   for _, f in ipairs(node.other_fns or {}) do bytecode.reach(f, seen, list) end
   return list
end

--- The functions of the script that run for records, and not for batches.
function M.functions_of(job)
   local list, seen = {}, {}
   for _, node in ipairs(job.nodes) do
      if not node.gets_batches then M.functions_of_node(node, seen, list) end
   end
   return list
end

--- The source whose records an operator gets unchanged.
function M.source_of(node)
   node = node.input
   while node and not node.source do
      local operator = operators.of(node)
      if not operator or operator.gives ~= "same" or node.keyed then return nil end
      node = node.input
   end
   return node
end

local KEEP_VALUES = { filter = true, event_time = true, map_keys = true, values = true,
   latest = true, updates = true, drop_duplicates = true }

--- The step that has made a node's records, or the values of its pairs.
---@param node table
---@return table node
function M.maker_of(node)
   local step = node.kind == "emitted" and node.stands_for or node
   local keeps = KEEP_VALUES[step.kind] or step.kind == "key_by" and not step.input.keyed
   return keeps and step.input and M.maker_of(step.input) or node
end

--- Whether the options of their source name a field of a node's records or values. A function that
--- sets the field proves nothing: it may read a misspelt one.
---@param node table
---@param name string
---@return boolean
function M.is_declared(node, name)
   local maker = M.maker_of(node)
   local given = maker.source and maker.options or {}
   local listed = given.format and formats.field_names(given)
   return (given.types or {})[name] ~= nil or listed and listed[name] or false
end

--- The fields that a function reads of its first parameter: list of {name=, path=, line=}. The list
--- is empty if the function also assigns to the parameter.
function M.read_by(f)
   local found, list = {}, type(f) == "function" and bytecode.instructions(f) or {}
   for _, ins in ipairs(flow.is_assigned(list, 0) and {} or list) do
      if ins.op == "TGETS" and ins.b == 0 then
         found[#found + 1] = { name = ins.constant, path = ins.path, line = ins.line }
      end
   end
   return found
end

--- Add the fields that an operator or an aggregate reads to a set.
local function add_read(names, reader)
   if type(reader.field) == "string" then names[reader.field] = true end
   for _, field in ipairs(not reader.gets_batches and M.read_by(reader.fn) or {}) do
      names[field.name] = true
   end
end

--- The fields that the operators after a source read of its records.
function M.read_of(job, source)
   local names = {}
   for _, node in ipairs(job.nodes) do
      if M.source_of(node) == source then add_read(names, node) end
   end
   return collections.sorted_keys(names)
end

--- Whether an instruction reads a field of a value, and not a function of a library or a method.
local function is_field(list, ins)
   if ins.op ~= "TGETS" or bytecode.gets_method(list, ins) then return false end
   local from = flow.writer(list, ins, ins.b)
   return not (from and (from.op == "GGET" or from.op == "UGET"))
end

--- All names of fields that the job's functions read, of any value: as the script spells them.
function M.spelled(job)
   local names = {}
   local function visit(list)
      for _, ins in ipairs(list) do
         if is_field(list, ins) then names[ins.constant] = true end
      end
   end
   for _, f in ipairs(M.functions_of(job)) do bytecode.each_function(f, visit) end
   for _, node in ipairs(job.nodes) do
      if type(node.field) == "string" then names[node.field] = true end
      for _, name in ipairs(field_names.of(node.fn)) do names[name] = true end
   end
   return collections.sorted_keys(names)
end

--- The names of fields that aggregates read, as in mill.avg("price"), of any value.
function M.aggregated(job)
   local names = {}
   for _, node in ipairs(job.nodes) do
      for _, part in ipairs(node.parts or {}) do add_read(names, part) end
   end
   return collections.sorted_keys(names)
end

return M
