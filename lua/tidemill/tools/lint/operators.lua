--- The lint rules for the operators of a job.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local field_names = require "tidemill.api.field_names"
local fields = require "tidemill.compile.fields"
local format_kinds = require "tidemill.api.format_kinds"
local graph = require "tidemill.compile.graph"
local lineage = require "tidemill.compile.lineage"
local step_names = require "tidemill.api.step_names"
local url = require "tidemill.api.url"

local M = {}

--- The fields that an operator reads of its records: list of {name=, path=, line=}.
local function fields_of(script, node)
   local list = {}
   for i, name in ipairs(node.field and { node.field } or field_names.of(node.fn)) do
      list[i] = script.place_of(node)
      list[i].name = name
   end
   if list[1] then return list end
   return fields.read_by(node.fn)
end

--- Return a name in lower case, without the blanks around it or a leading #.
local function plain(name) return name:match("^[%s#]*(.-)%s*$"):lower() end

local function has_field(names, wanted)
   for name in pairs(names) do
      if plain(name) == plain(wanted) then return true end
   end
   return false
end

--- T102: a field that the records of a file do not have.
function M.fields(script, report)
   local known = {}
   for _, node in ipairs(script.job.nodes) do
      local source = fields.source_of(node)
      if source and source.reads_folder
         and format_kinds.can(source.options.format).has_fixed_fields then
         if known[source] == nil then known[source] = script.read_names(source) or false end
         for _, field in ipairs(known[source] and fields_of(script, node) or {}) do
            if not has_field(known[source], field.name) then
               report("T102", field, ("the records of %s have no field %q; they have %s")
                  :format(source.target, field.name,
                     table.concat(collections.sorted_keys(known[source]), ", ")))
            end
         end
      end
   end
end

--- The operators with state and without a name, grouped by what a reload sees of them.
local function group_unnamed(plan)
   local groups, traced = {}, lineage.new(plan)
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if (node.version or node.window or node.pattern)
         and not (node.stands_for or node.name or node.derived_name) then
         local without_lines = traced:of(node):gsub(":%d+", "")
         local key = ("%s %s %s"):format(node.kind, (node.window or {}).size, without_lines)
         groups[key] = groups[key] or {}
         table.insert(groups[key], node)
      end
   end
   return groups
end

--- T106: operators with state that only their order tells apart.
function M.unnamed(script, report)
   for _, alike in pairs(group_unnamed(script.plan)) do
      for _, node in ipairs(alike[2] and alike or {}) do
         report("T106", script.place_of(node), ("%s is one of %d operators with the same state, "
            .. 'and has no name: a changed script may be refused; add :named("...")')
            :format(step_names.of(node), #alike))
      end
   end
end

--- The nodes that never run, and that no other node reads.
local function find_dead_ends(plan)
   local ends = {}
   for _, operator in ipairs(plan.operators) do
      ends[operator.node] = not operator.needed and not operator.node.is_optional
      for _, input in ipairs(graph.inputs_of(operator.node)) do ends[input] = nil end
   end
   return ends
end

--- T115: a stream without an output. Only a node that `needs_output` is surely a mistake. The first
--- edition warns of all such streams at the start.
function M.dead_ends(script, report)
   if not (script.is_strict or editions.is_strict(script.job.edition)) then return end
   local ends = script.is_strict and {} or find_dead_ends(script.plan)
   for _, operator in ipairs(script.plan.operators) do
      local node = operator.node
      if ends[node] or node.needs_output and not operator.needed then
         report("T115", script.place_of(node), ("%s leads to no output and is not run; add one, "
            .. "such as :to_stdout(), or remove it"):format(step_names.of(node)))
      end
   end
end

--- T111: a function with state gets timed records in order of arrival, and no option chose that.
function M.arrivals(script, report)
   for _, node in ipairs(script.job.nodes) do
      if node.checks_order then
         report("T111", script.place_of(node), "map_with_state gets a key's records as they "
            .. 'arrive, not by their time; add { order = "time" } to sort them, or '
            .. '{ order = "arrival" } if the order does not matter')
      end
   end
end

--- T113: a token crosses the network as plain text.
function M.plain_tokens(script, report)
   for _, node in ipairs(script.job.nodes) do
      local settings = node.is_received and node.settings or {}
      if settings.token and settings.host and not settings.tls
         and not url.is_loopback(settings.host) then
         report("T113", script.place_of(node), ("the token of %s crosses the network as plain "
            .. 'text; add tls = { certificate_file = "...", key_file = "..." }')
            :format(node.target))
      end
   end
end

--- Whether f is associative for three numbers; true if f cannot be tried on them.
local function is_associative(f)
   for _, ins in ipairs(bytecode.reach(f)[1] and bytecode.instructions(f) or {}) do
      if ins.constant == "random" or ins.constant == "print" then return true end
   end
   local ok, results = engine.call_loader(function()
      return { f(f(2, 3), 7), f(2, f(3, 7)) }
   end, tostring)
   if not ok or type(results[1]) ~= "number" or type(results[2]) ~= "number" then return true end
   local differs = math.abs(results[1] - results[2]) > 1e-9 * math.abs(results[1]) -- not NaN
   return not differs
end

--- T107: a function of reduce whose result depends on how the values are grouped.
function M.reductions(script, report)
   for _, node in ipairs(script.job.nodes) do
      local f = node.kind:find("reduce") and node.fn
      if type(f) == "function" and not is_associative(f) then
         local info = debug.getinfo(f, "S")
         local place = { path = info.source:sub(2), line = info.linedefined }
         report("T107", place, ("%s: f(f(2, 3), 7) is not f(2, f(3, 7)), and workers reduce parts "
            .. "separately; reduce a sum and a count, and compute the rest with "
            .. "map_values"):format(node.kind))
      end
   end
end

return M
