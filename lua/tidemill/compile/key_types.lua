--- Finds where the keys of each stage come from, and so what their types are.
---
--- A key has no type of its own: it is bytes (engine/pipeline/data/key.h). So the loop before a
--- stage *converts* a key from a table's column, if the table holds values equal whose bytes
--- differ. And in v2, which writes a decimal as the number of its value, the loop after the stage
--- *restores* the decimal.
---
--- The types of columns are known only while the job runs. They are the facts of the table's stage
--- (engine/pipeline/flow/facts.h), whose node has `column_types`, a tidemill.ColumnTypes. The
--- member ".NAME" has the type of a column, and "#" that of the key, or a list for its parts.
---
--- Rows may also have lost their types on the way from another job. Their node then has a
--- `key_watcher`, which sees the keys that would have been converted. With `has_unique_keys`, no
--- two of its own keys are equal for the table either.
local abi = require "tidemill.abi"
local collections = require "tidemill.values.collections"
local decimals = require "tidemill.values.decimals"
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local graph = require "tidemill.compile.graph"
local inputs_of = require "tidemill.api.inputs"
local letter_case = require "tidemill.compile.key_types.letter_case"
local lineage = require "tidemill.compile.lineage"
local misspelt = require "tidemill.compile.key_types.misspelt"
local numbers = require "tidemill.values.numbers"
local origins = require "tidemill.compile.key_types.origins"
local passed_on = require "tidemill.compile.key_types.passed_on"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"

local ffi, C = abi.ffi, abi.C

ffi.cdef [[uint32_t mill_facts_version(const struct mill_control *c);
   const char *mill_facts_of(const struct mill_control *c, uint32_t stage);]]

local M = {}

---@class tidemill.ColumnTypes
---@field converter fun(all: tidemill.KeyType, own: tidemill.KeyType, is_v2: boolean,
--- warn: function): function?, string? gives the function that makes equal keys the same, and
--- what is left to warn of
---@field difference string between the editions: whether keys are converted
---@field is_decimal fun(name: string): boolean
---@field ignores_case fun(name: string): boolean, boolean and whether the type is a list
---@field has_spellings fun(name: string): boolean whether equal values differ in more than case
---@field rounded_beyond fun(name: string): number? whole values above it reach the job rounded

--- What a key, or a part of it, can be.
---@class tidemill.KeyType
---@field names table<string, true> of the types of columns
---@field parts tidemill.KeyType[] if it is a list
---@field is_decimal boolean? by the script
---@field is_open boolean? it may be anything

--- What the planner knows of the keys of a stage.
---@class tidemill.StageKeys
---@field inputs tidemill.KeyOrigin[]? by input, if they may need a conversion
---@field results tidemill.KeyOrigin? if they may be decimals
---@field distinct table<string, tidemill.KeyOrigin> values to convert or watch, by aggregate
---@field link_distinct function M.link_distinct, for the stage's own code
---@field rules tidemill.ColumnTypes?
---@field is_v2 boolean
---@field watched tidemill.KeyOrigin? of all inputs, if it or a part of it has a watcher
---@field settings table? for the engine

-- Planning

--- The items of a stage's lineage for the keys by which it groups its inputs.
---@param finder table of origins.lua
---@param node table
---@return table[]
local function key_items(finder, node)
   local found = {}
   if stages.of(node).passes_keys or node.unwraps then return found end
   for _, item in ipairs(finder.traced:trace(node).items) do
      if item.role == "key" then found[#found + 1] = item end
   end
   return found
end

---@param finder table
---@param node table
---@return tidemill.KeyOrigin[] by input
local function find_inputs(finder, node)
   local found = {}
   for _, item in ipairs(key_items(finder, node)) do
      local input = item.input or 1
      found[input] = finder:add(found[input], item.term)
   end
   return found
end

---@param finder table
---@param node table
---@return tidemill.KeyOrigin? of all keys of a stage, if some need a watcher
local function find_watched(finder, node)
   local first = next(finder.watchers) and inputs_of.find(node, "key_watcher")[1]
   if not first then return nil end
   -- Two sources may have the same terms.
   local all, is_own = nil, first.has_unique_keys and not inputs_of.find(node, "source")[2]
   for _, item in ipairs(key_items(finder, node)) do
      all = finder:add(all, item.term)
      is_own = is_own and item.term == finder.traced:trace(first).rows[1].key
   end
   return not is_own and origins.watcher_in(all) and all or nil
end

--- A table's key is unique by the table's own rules, so it needs no conversion unless it meets
--- another.
---@param inputs tidemill.KeyOrigin[]
---@return boolean
local function is_own_key(inputs)
   local only = not inputs[2] and not inputs[1].parts[1] and not inputs[1].is_open
      and #inputs[1].columns == 1 and inputs[1].columns[1]
   return only and only.name == "#" and not only.part or false
end

--- The setting `facts_read`.
---@param plan table
---@param columns tidemill.KeyColumn[]
---@return string
local function describe_read(plan, columns)
   local lines = {}
   for i, column in ipairs(columns) do
      lines[i] = ("%d %s\n"):format(plan.stage_of[column.node] - 1, (column.name:gsub("%c", " ")))
   end
   return table.concat(lines)
end

--- Whether records reach a node without a stage on their way.
---@param node table
---@return boolean
local function comes_from_source(node)
   for _, input in ipairs(graph.inputs_of(node)) do
      if input.source or not input.stage and comes_from_source(input) then return true end
   end
   return false
end

---@param finder table
---@param node table
---@param keys tidemill.StageKeys
local function plan_results(finder, node, keys)
   local rows, results = finder.traced:trace(node).rows, nil
   for _, row in ipairs(rows) do results = finder:add(results, row.key) end
   local first = origins.columns_of({ results })[1]
   if first or origins.has_decimal(results) then
      keys.results, keys.rules = results, keys.rules or first and first.node.column_types
   end
end

--- Only the aggregates of changing rows convert their distinct values.
---@param plan table
---@param finder table
---@param node table
---@param keys tidemill.StageKeys
---@param read tidemill.KeyColumn[] gets the columns whose facts decide a conversion
local function plan_distinct(plan, finder, node, keys, read)
   local converts = keys.is_v2 and node.reads_changes
   for _, item in ipairs(finder.traced:trace(node).items) do
      local origin = origins.is_distinct(node, item) and finder:add(nil, item.term) or nil
      local columns, name = origins.columns_of { origin }, item.name or "value"
      local unconverted = origins.columns_of({ origin }, "operands")
      if converts and (columns[1] or origins.watcher_in(origin)) then
         keys.distinct[name] = finder:add(keys.distinct[name], item.term)
      end
      if converts and columns[1] then
         keys.rules = columns[1].node.column_types
         origins.columns_of({ origin }, "columns", read)
      else
         origins.columns_of({ origin }, "columns", unconverted)
      end
      letter_case.add(plan.case_doubts, node, unconverted, letter_case.COUNTED)
   end
end

---@param plan table
---@param finder table
---@param node table of a stage
---@param is_v2 boolean
local function plan_stage(plan, finder, node, is_v2)
   local keys = { is_v2 = is_v2, distinct = {}, link_distinct = M.link_distinct }
   local inputs, read = find_inputs(finder, node), {}
   local columns = origins.columns_of(inputs)
   if columns[1] and not is_own_key(inputs) then
      keys.inputs, keys.rules = inputs, columns[1].node.column_types
      keys.is_v2 = editions.follows_in_data(keys.rules.difference, node.job.edition)
      origins.columns_of(inputs, "columns", read)
   end
   letter_case.add(plan.case_doubts, node, origins.columns_of(inputs, "operands"),
      letter_case.COMPUTED)
   plan_distinct(plan, finder, node, keys, read)
   node.key_types, keys.watched = keys, find_watched(finder, node)
   letter_case.add(plan.case_doubts, node, keys.watched and columns or {}, letter_case.UNTYPED)
   if not is_v2 then return end
   keys.settings = { keys_by_value = true }
   if read[1] then
      keys.settings.facts_read = describe_read(plan, read)
      keys.settings.reads_facts_early = comes_from_source(node) or nil
   end
   node.may_have_decimal_keys = finder:may_have_decimals(node) or nil
   node.key_readings = { equal_numbers = true, decimal_keys = node.may_have_decimal_keys,
      decimal_sets = finder:may_have_decimal_sets(node), column_keys = columns[1] and true }
   if node.keyed then plan_results(finder, node, keys) end
end

--- In a cluster of either edition, give `may_delete_decimals` to the stages that delete the keys of
--- a target (engine/job/start/key_forms.h).
---@param plan table
local function plan_deletions(plan)
   local finder
   for _, stage in ipairs(plan.cluster and plan.stages or {}) do
      if stage.node.deletes_first then
         finder = finder or origins.new(plan, lineage.new(plan))
         stage.node.may_delete_decimals = finder:may_have_decimals(stage.node) or nil
      end
   end
end

---@param plan table with a table
---@param finder table
local function plan_doubts(plan, finder)
   letter_case.add_comparisons(plan.case_doubts, finder, plan)
   for _, output in ipairs(plan.outputs) do passed_on.plan(finder, output.node) end
end

---@param plan table
---@return table[] the nodes with a `key_watcher` before any stage
local function find_watched_nodes(plan)
   local ends = {}
   for i, stage in ipairs(plan.stages) do ends[i] = stage.node end
   return collections.having(collections.reached(ends, inputs_of.of), "key_watcher")
end

--- Give the nodes of stages `key_types`, a tidemill.StageKeys; `may_have_decimal_keys`; and
--- `key_readings` for readings.lua. Give the plan `case_doubts`.
---@param plan table
---@param job table
function M.plan(plan, job)
   local is_v2, has_table = editions.follows_in_data("equal_numbers", job.edition), false
   for _, stage in ipairs(plan.stages) do has_table = has_table or stage.node.column_types end
   plan_deletions(plan)
   local watched = find_watched_nodes(plan)
   if not (is_v2 or has_table or watched[1]) then return end
   local finder = origins.new(plan, lineage.new(plan))
   for _, node in ipairs(watched) do finder:add_watched(node) end
   plan.case_doubts = {}
   for _, stage in ipairs(plan.stages) do
      if stage.node.column_types then
         stage.node.key_readings = { column_values = is_v2 or nil }
      else
         plan_stage(plan, finder, stage.node, is_v2)
      end
   end
   if has_table then plan_doubts(plan, finder) end
end

--- Add a stage's settings about its keys.
---@param node table
---@param settings table
function M.describe(node, settings)
   settings.has_facts = node.column_types and true
   settings.may_delete_decimals = node.may_delete_decimals
   for name, value in pairs((node.key_types or {}).settings or {}) do settings[name] = value end
end

-- While the job runs

---@return tidemill.KeyType
local function new_type() return { names = {}, parts = {} } end

---@param into tidemill.KeyType
---@param fact string|string[]|nil
local function add_fact(into, fact)
   if type(fact) ~= "table" then
      if fact then into.names[fact] = true else into.is_open = true end
      return
   end
   for i, part in ipairs(fact) do
      into.parts[i] = into.parts[i] or new_type()
      add_fact(into.parts[i], part)
   end
end

---@param into tidemill.KeyType
---@param origin tidemill.KeyOrigin
---@param facts_of fun(node: table): table
---@return tidemill.KeyType into
local function add_origin(into, origin, facts_of)
   into.is_open = into.is_open or origin.is_open
   into.is_decimal = into.is_decimal or origin.is_decimal
   for _, column in ipairs(origin.columns) do add_fact(into, origins.fact_of(column, facts_of)) end
   for i, part in ipairs(origin.parts) do
      into.parts[i] = add_origin(into.parts[i] or new_type(), part, facts_of)
   end
   return into
end

--- Make the function for whole keys. A list is copied, since the value may have it too.
---@param all tidemill.KeyType
---@param own tidemill.KeyType
---@param make fun(all: tidemill.KeyType, own: tidemill.KeyType): function? for a single value
---@return function? nil: it would change no key
local function for_all_parts(all, own, make)
   local of_parts, count = {}, #all.parts
   for i, part in ipairs(all.parts) do
      part.is_open = part.is_open or all.is_open
      of_parts[i] = for_all_parts(part, own.parts[i] or new_type(), make)
   end
   if not next(of_parts) then return (make(all, own)) end
   return function(key)
      if type(key) ~= "table" or #key ~= count then return key end
      local made = {}
      for i = 1, count do
         if of_parts[i] then made[i] = of_parts[i](key[i]) else made[i] = key[i] end
      end
      return made
   end
end

--- Make the function that gives what `make` makes of the present facts.
---@param linker table
---@param make fun(facts_of: function): function?
---@return fun(): function?
local function following_facts(linker, make)
   local control, version, made = linker.control, nil, nil
   local known = {}
   local function facts_of(node)
      local text = C.mill_facts_of(control, linker.plan.stage_of[node] - 1)
      known[node] = known[node] or text == nil and {} or records.json.decode(ffi.string(text))
      return known[node]
   end
   return function()
      local now = C.mill_facts_version(control)
      if now ~= version then made, version, known = make(facts_of), now, {} end
      return made
   end
end

---@param node table
---@param text string
local function warn(node, text)
   local label = ("%s: %s"):format(node.line, step_names.of(node))
   doubts.say(label .. text, ("%s: %s"):format(label, text))
end

---@param node table
---@param own tidemill.KeyOrigin
---@param meeting tidemill.KeyOrigin[] with the own one
---@param facts_of function
---@return function?
local function make_converter(node, own, meeting, facts_of)
   local keys, all = node.key_types, new_type()
   for _, origin in pairs(meeting) do add_origin(all, origin, facts_of) end
   local function say(text) warn(node, text) end
   local function of_part(part, own_part)
      local convert, doubt = keys.rules.converter(part, own_part, keys.is_v2, say)
      if doubt then say(doubt) end
      return convert
   end
   return for_all_parts(all, add_origin(new_type(), own, facts_of), of_part)
end

--- A decimal that was written as a Lua number is that number's shortest text.
---@param key any
---@return any
local function as_decimal(key)
   if type(key) ~= "number" and not numbers.is_exact(key) then return key end
   return (decimals.if_possible(key))
end

---@param node table
---@param facts_of function
---@return function?
local function make_restorer(node, facts_of)
   local keys = node.key_types
   local all = add_origin(new_type(), keys.results, facts_of)
   return for_all_parts(all, all, function(one)
      for name in pairs(one.names) do
         if not keys.rules.is_decimal(name) then return nil end
      end
      return not one.is_open and (one.is_decimal or next(one.names)) and as_decimal or nil
   end)
end

---@param linker table
---@param node table
---@return table made
local function link(linker, node)
   local made, inputs = {}, node.key_types.inputs
   made.restore = following_facts(linker, function(of) return make_restorer(node, of) end)
   for input, own in pairs(inputs or {}) do
      made[input] =
         following_facts(linker, function(of) return make_converter(node, own, inputs, of) end)
   end
   return made
end

---@param linker table
---@return table made
local function link_doubts(linker)
   local function warn_of_columns(facts_of)
      letter_case.warn(linker.plan.case_doubts, facts_of)
      for _, node in ipairs(misspelt.find_tables(linker.plan)) do
         misspelt.warn(node, facts_of(node))
      end
   end
   return { warn = following_facts(linker, warn_of_columns) }
end

---@param linker table
---@param node table with `passed_columns`
---@return table made
local function link_passed(linker, node)
   return { passed = following_facts(linker, function(of) return passed_on.check(node, of) end) }
end

--- Make the function that makes the equal values of a `distinct` the same.
---@param linker table
---@param node table
---@param name string? of the aggregate
---@return function? nil: they are no column
function M.link_distinct(linker, node, name)
   local own = node.key_types.distinct[name or "value"]
   if not own then return nil end
   local watcher, has_columns = origins.watcher_in(own), origins.columns_of({ own })[1]
   local watch = watcher and watcher(linker, node).watch
   local find = following_facts(linker, function(of)
      return has_columns and make_converter(node, own, { own }, of)
   end)
   return function(value)
      if watch then watch(value) end
      local convert = find()
      if convert then return convert(value) end
      return value
   end
end

-- Writing loops

--- Write the code that calls a function which follows the facts, before the loop.
---@param w table
---@param node table
---@param make function such as `link`
---@param field string|integer of what it makes
---@return string variable with the function's result
local function write_before(w, node, make, field)
   local f = w:fresh("of_key")
   w.before_loop = ("%s local %s = %s()"):format(w.before_loop or "", f,
      w:made(("key_types%d_%s"):format(node.id, field), node, make, field))
   return f
end

--- Write the warnings about columns. Whichever loop first knows their names and types gives them.
---@param w table
---@param plan table
function M.write_doubts(w, plan)
   local first = (plan.case_doubts or {})[1]
   local node = first and first.column.node or misspelt.find_tables(plan)[1]
   if node then write_before(w, node, link_doubts, "warn") end
end

--- Write the code that passes a variable through a function of `link`, if there is one at present.
---@param w table the writer of a loop
---@param node table
---@param field string|integer of `link`
---@param variable string
---@return string variable
local function write_call(w, node, field, variable)
   local f, result = write_before(w, node, link, field), w:fresh("k")
   w:add("local %s = %s if %s then %s = %s(%s) end", result, variable, f, result, f, result)
   return result
end

---@param node table?
---@return boolean
function M.converts(node)
   local keys = node and node.key_types
   return keys and keys.is_v2 and keys.inputs ~= nil or false
end

--- Whether the loops before a stage need its keys as Lua values. The first edition converts none,
--- but may warn of one of an event.
---@param node table?
---@return boolean
function M.needs_values(node)
   local keys = node and node.key_types or {}
   for _, origin in pairs(keys.inputs or {}) do
      if origin.is_open then return true end
   end
   return M.converts(node) or keys.watched ~= nil
end

---@param w table
---@param node table
---@param origin tidemill.KeyOrigin
---@param key string code
local function write_watch(w, node, origin, key)
   if origin.watcher then
      return w:add("%s(%s)", w:made("watch_keys" .. node.id, node, origin.watcher, "watch"), key)
   end
   for i, part in ipairs(origin.parts) do
      write_watch(w, node, part, ("(type(%s) == 'table' and %s[%d])"):format(key, key, i))
   end
end

--- Write what a loop does with a key before it gives it to a stage.
---@param w table
---@param node table
---@param input integer from 1
function M.write_conversion(w, node, input)
   local keys, place = node.key_types or {}, node.by_value and "value" or "key"
   if not w[place] then return end
   if keys.watched then write_watch(w, node, keys.watched, w[place]) end
   if keys.inputs and keys.inputs[input] then w[place] = write_call(w, node, input, w[place]) end
end

--- Write what a loop does with the key that it has got from a stage.
---@param w table
---@param node table
function M.write_restoration(w, node)
   if node.passed_columns then
      local watch = write_before(w, node, link_passed, "passed")
      w:add("if %s then %s(%s, %s) end", watch, watch, w.key, w.value)
   end
   if w.key and (node.key_types or {}).results then
      w.key = write_call(w, node, "restore", w.key)
   end
end

return M
