--- Describes a plan in plain tables of numbers, strings and booleans, which C reads
--- (script/plan_read.c).
local bounds = require "tidemill.compile.bounds"
local computed = require "tidemill.compile.computed"
local editions = require "tidemill.api.editions"
local fields = require "tidemill.compile.fields"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local graph = require "tidemill.compile.graph"
local kept_fields = require "tidemill.compile.kept_fields"
local key_types = require "tidemill.compile.key_types"
local ledgers = require "tidemill.compile.ledgers"
local lineage = require "tidemill.compile.lineage"
local migration = require "tidemill.api.migration"
local moments = require "tidemill.api.moments"
local operators = require "tidemill.api.operators"
local presence = require "tidemill.compile.presence"
local queried = require "tidemill.compile.queried"
local rooms = require "tidemill.api.rooms"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local table_sources = require "tidemill.compile.table_sources"
local tables = require "tidemill.api.tables"
local timing = require "tidemill.api.timing"
local tombstones = require "tidemill.compile.tombstones"

local M = {}

--- What an operator does to the number of records, for flow/accounting.c.
local function role_of(node)
   if node.source then return "source" end
   if node.stage then return "stage" end
   if node.output then return "output" end
   return operators.of(node).role or "single"
end

local function describe_operators(plan, traced)
   local list = {}
   for i, operator in ipairs(plan.operators) do
      local node = operator.node
      local inputs = {}
      for k, input in ipairs(graph.inputs_of(node)) do inputs[k] = input.id end
      list[i] = {
         kind = operator.kind, label = operator.label, name = node.name or node.derived_name,
         json_label = step_names.json_label(node),
         state_name = node.stage and step_names.of_state(node),
         was = node.was, place = graph.place_of(node),
         role = operator.needed and role_of(node) or "unused", inputs = inputs,
         aggregates = computed.of(node) or kept_fields.show(node),
         content = plan.events[2] and plan.event_of[node] and traced:of_event(node),
      }
   end
   return list
end

local function describe_events(plan)
   local list = {}
   for i, event in ipairs(plan.events) do
      local given = event.node.options
      list[i] = {
         operator = event.operator, max_delay = given.max_delay, idle = given.idle,
         max_ahead = given.max_ahead, max_jump = given.max_jump, max_outage = given.max_outage,
         sources = graph.sources_of(plan.source_of, event.node), is_told = event.node.is_told,
      }
   end
   return list
end

--- The event_time() operators whose times a window or a timer uses, or by which keys grow old.
local function events_of(plan, node)
   local list = {}
   local uses = node.window or node.has_timers or node.keeps_time or node.is_by_time
      or stages.of(node).has_calls
   local used = node.ages_by or uses and (node.event or node.keeps_time and node.row_time)
   for i, event in ipairs(used or {}) do list[i] = plan.event_of[event] end
   return list
end

--- Whether time only frees a stage's state. Then the clock has no reason to move it.
local function only_frees(node)
   local updates = node.window and node.window.emit == "update"
   local is_immediate = node.only_frees and not node.is_by_time
   return (is_immediate or node.ages_by or node.drops_unmatched or updates) and true or false
end

--- The interval between two results of a node, if windows over batches come before it.
local function every_of(node)
   return node.every or 0
end

--- What the dead letters of a stage depend on (engine/pipeline/script/letters/).
---@param described table
---@param node table
---@param plan table
local function describe_letters(described, node, plan)
   local settings = described.settings or {}
   for _, reader in ipairs(node.late_readers or {}) do
      settings.gives_late = settings.gives_late or plan.operators[reader.id].needed
   end
   settings.has_calls, settings.asks_server = stages.of(node).has_calls, node.asks_server
   settings.takes_values = settings.takes_values or node.asks_server
   described.settings = settings
end

--- The versions of a state's format. Changing rows are refreshed instead.
local function describe_versions(described, node)
   local of = node.reads_changes and {} or node
   described.version = of.version or 1
   described.migrates = migration.reach_of(of.migrate)
   described.migrates_back = migration.reach_of(of.migrate_back)
end

--- Whether the machine's clock expires a stage's keys, or fires its timers.
local function goes_by_clock(node, events)
   if node.timeout then return not node.is_by_time end
   return not events[1] and (node.goes_by_clock or node.ttl or node.has_timers) and true or false
end

local function describe_times(described, plan, node)
   described.every, described.input_every = every_of(node), every_of(graph.inputs_of(node)[1])
   described.correct_for = (node.window or node).correct_for or 0
   described.events, described.behind = events_of(plan, node), timing.behind_of(node)
   described.behind = described.behind + (not node.is_by_time and node.takes_late or 0)
   described.ends_with_input = node.ends_with_input or false
   described.ignores_clock = only_frees(node)
   described.sources = table_sources.driving(plan, node)
   described.awaited = table_sources.awaited(plan, node)
   described.goes_by_clock = goes_by_clock(node, described.events)
   table_sources.note_cluster(plan, node, described.goes_by_clock)
   described.settings.has_row_times = node.has_row_times
end

--- `hashed` of a stage or source names settings that are hashes of the script's functions.
---@param described table
local function add_hashes(described)
   for name, list in pairs(described.hashed or {}) do
      described.settings[name] = computed.hash(list)
   end
end

--- A stage that lists nodes as `readers` gets the setting `names_read`: the fields that their
--- functions read, a line each.
---@param described table
---@param job table
local function add_names_read(described, job)
   local part = setmetatable({ nodes = described.readers }, { __index = job })
   described.settings.names_read = (table.concat(fields.spelled(part), "\n") .. "\n"
      .. table.concat(fields.aggregated(part), "\n")):gsub("%z", "")
   described.readers = nil
end

local function describe_stage(plan, node)
   local described = stages.of(node).describe(node, plan)
   add_hashes(described)
   if described.readers then add_names_read(described, plan.job) end
   described.kind, described.operator = node.stage, node.id
   described.keyed, described.window = node.keyed, node.window
   described.global = described.global or node.global
   described.spread = described.spread or "keys"
   described.reads_changes = node.reads_changes
   local combine = not node.reads_changes and node.combine
   described.combine, described.has_seal = combine or "lua", combine == "lua" and not node.ranked
   describe_letters(described, node, plan)
   described.settings.drops_fields = node.kept_fields and true
   key_types.describe(node, described.settings)
   described.settings.queried = node.queried
   described.settings.awaited_side = node.awaited_side
   described.settings.may_mean_history = node.may_mean_history
   describe_times(described, plan, node)
   describe_versions(described, node)
   if node.reads_changes and node.former_stage then
      described.former = describe_stage(plan,
         setmetatable({ stage = node.former_stage, reads_changes = false }, { __index = node }))
   end
   return described
end

local function describe_stages(plan, traced)
   local list = {}
   for i, stage in ipairs(plan.stages) do
      list[i] = describe_stage(plan, stage.node)
      list[i].lineage = list[i].has_state and not stage.node.derived_name and traced:of(stage.node)
         or nil
   end
   bounds.describe(plan.stages, list)
   return list
end

--- The operator between a segment's input and its own operators: a flat_map whose words C splits,
--- or a union; 0 if there is none. C counts its records, and names it in dead letters.
local function input_operator(segment)
   local node = segment.input.kind == "words" and segment.input.node or segment.union
   return node and node.id or 0
end

local function describe_segments(plan)
   local list = {}
   for i, segment in ipairs(plan.segments) do
      local ids, depths = {}, {}
      for k, operator in ipairs(segment.operators) do
         ids[k], depths[k] = operator.node.id, operator.depth
      end
      list[i] = {
         operators = ids, depths = depths,
         input = segment.input.kind, from = segment.input.from,
         splitter = segment.input.splitter or 0,
         input_operator = input_operator(segment),
         terminal = segment.terminal.kind, to = segment.terminal.to,
         to_input = segment.terminal.input or 0, depth = segment.depth,
         native = segment.native, ledger = segment.ledger or 0, branch = segment.branch or 0,
      }
   end
   return list
end

--- What an output tells its reader of.
---@param plan table
---@param node table
---@return integer[] events, integer[] table_sources
local function told_by(plan, node)
   local timed, events = node.tells_of or {}, {}
   for i, event in ipairs(timed.event or timed.row_time or {}) do
      events[i] = plan.event_of[event]
   end
   local tells_loading = node.tells_loading and not plan.cluster
   return events, tells_loading and graph.sources_of(plan.source_of, node) or {}
end

local function describe_outputs(plan)
   local list = {}
   for i, output in ipairs(plan.outputs) do
      local node = output.node
      local events, loading = told_by(plan, node)
      list[i] = {
         events = events, behind = timing.behind_of { event = events[1], input = node.tells_of },
         table_sources = loading,
         kind = node.runs_as or node.kind, label = graph.label(node), operator = node.id,
         format = node.format, target = node.target, detail = node.detail or node.format,
         keyed = node.input.keyed or false, any_order = node.any_order or false,
         every = every_of(node), has_current_rows = node.input.target_rows ~= nil,
         settings = node.settings,
         current = node.describe_current
            and { settings = node.describe_current(ledgers.hash_of_steps) },
      }
   end
   return list
end

--- Names of fields, for the formats that have them beforehand.
local function names_of(plan, node, spelled)
   if not format_kinds.can(node.options.format).needs_names then return nil end
   return {
      reads = fields.read_of(plan.job, node), spelled = spelled,
      aggregated = fields.aggregated(plan.job),
      tested = presence.tested(plan.job, node), label = graph.label(node),
   }
end

--- A source that decodes its messages adds their schemas to them, if a step reads those.
---@param plan table
---@param node table
local function ask_for_schemas(plan, node)
   if node.settings and node.settings.value_format then
      node.settings.adds_schemas = tombstones.wants_schemas(plan.job, node) or nil
   end
end

local function describe_sources(plan, spelled)
   local list = {}
   local is_table, awaits = table_sources.find(plan)
   for i, source in ipairs(plan.sources) do
      local node = source.node
      add_hashes(node)
      ask_for_schemas(plan, node)
      list[i] = formats.describe(node.options, {
         kind = node.source, operator = node.id, target = node.target, detail = node.detail or "",
         received = node.is_received or false, values = node.gives_values or false,
         messages = node.messages and true, keyed = node.keyed,
         skips_nulls = tombstones.are_skipped(plan.job, node),
         is_table = is_table[i], awaits = awaits[i],
         needs_rows = is_table[i] and table_sources.needs_rows(plan, awaits, i),
         bytes_max = node.options.max_bytes_per_batch or 0,
         records_max = node.options.max_records_per_batch or 0, settings = node.settings or {},
      }, names_of(plan, node, spelled))
   end
   return list
end

--- Whether a step's results depend on where batches end. Those of changing rows and of windows of
--- event time do not.
local function is_by_batch(node)
   local is_declared = rooms.depends_on(rooms.METHODS.Stream[node.kind] or {}) == "batches"
   if node.every or node.gets_batches or node.output and is_declared then return true end
   return node.stage and (is_declared or node.combines_batch)
      and not (node.reads_changes or node.windowed)
end

local function reads_clock(node)
   local moment = moments.of_step(node)
   return moment.reads_clock or moment.awaits
end

---@param plan table
---@param test fun(node: table): any
---@return boolean
local function has_step(plan, test)
   for _, operator in ipairs(plan.operators) do
      if operator.needed and test(operator.node) then return true end
   end
   return false
end

--- Describe a plan.
function M.of(plan)
   local splitters = {}
   for i, splitter in ipairs(plan.splitters) do splitters[i] = splitter.separator end
   local handlers = {}
   for i, handler in ipairs(plan.handlers) do
      handlers[i] = { event = handler.event, label = handler.label }
   end
   local spelled, traced = fields.spelled(plan.job), lineage.new(plan)
   local sides = plan.tables or {}
   queried.mark(plan, traced)
   return {
      handlers = handlers, name = plan.name, options = plan.options, settings = plan.cluster,
      operators = describe_operators(plan, traced),
      sides = tables.describe(sides, spelled, sides[1] and presence.tested(plan.job)),
      sources = describe_sources(plan, spelled), stages = describe_stages(plan, traced),
      segments = describe_segments(plan), outputs = describe_outputs(plan), splitters = splitters,
      tees = plan.tee_count, events = describe_events(plan), ledgers = ledgers.describe(plan),
      quotients = editions.quotients(plan.job.edition),
      is_by_batch = has_step(plan, is_by_batch), reads_clock = has_step(plan, reads_clock),
   }
end

return M
