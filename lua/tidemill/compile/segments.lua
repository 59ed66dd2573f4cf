--- Makes the functions that the engine calls: loads the text of codegen.lua and binds each name in
--- it to its value. Each worker has its own functions, in its own Lua state.
---
--- `host` has pointers to the worker's structs, and functions of C (script/host_lua.c).
local abi = require "tidemill.abi"
local aliases = require "tidemill.compile.aliases"
local lost_lists = require "tidemill.compile.lost_lists"
local summary = require "tidemill.analysis.summary"
local values = require "tidemill.values.values"
local codegen = require "tidemill.compile.codegen"
local inner_loops = require "tidemill.compile.inner_loops"
local ledgers = require "tidemill.compile.ledgers"
local element_loops = require "tidemill.compile.element_loops"
local emptied = require "tidemill.values.emptied"
local letters = require "tidemill.compile.letters"
local objects = require "tidemill.compile.objects"
local parsed = require "tidemill.compile.parsed"
local readers = require "tidemill.compile.readers"
local row_writers = require "tidemill.compile.row_writers"
local rules = require "tidemill.compile.rules"
local table_link = require "tidemill.compile.table_link"
local spelling = require "tidemill.values.spelling"
local stages = require "tidemill.api.stages"
local tables = require "tidemill.api.tables"
local views = require "tidemill.values.views"
local watch = require "tidemill.compile.watch"

local ffi, C = abi.ffi, abi.C
local type, error = type, error
local is_view, text_of = views.is_view, views.text_of
local null = values.null

local M = {}

local NO_TIME = 0 / 0

--- Values that loops name, and that all workers share. Each worker adds the functions that need its
--- structs.
local runtime = {
   type = type,
   str = ffi.string,
   copy = values.copy,
   null = null,
   note_state = views.note_state,
   rawequal = rawequal,
}

local Linker = {}
Linker.__index = Linker

--- What loops need of a splitter: its pointer, the Lua strings of its words by their numbers, and a
--- function that makes a missing string.
function Linker:splitter(index)
   local known = self.splitters[index]
   if known then return known end
   local pointer = ffi.cast("struct mill_splitter *", self.host.splitters[index])
   local strings, size = {}, ffi.new("uint32_t[1]")
   local str = ffi.string
   local function fill(id, i)
      local text = C.mill_word_text(pointer, i, size)
      local s = str(text, size[0])
      if id ~= 0 then strings[id] = s end
      return s
   end
   self.splitters[index] = { pointer = pointer, strings = strings, fill = fill }
   return self.splitters[index]
end

--- What loops need of a keyed table (table_link.lua).
function Linker:table(stage)
   local linked = self.tables[stage]
   if not linked then
      linked = table_link.make(self, stage)
      self.tables[stage] = linked
   end
   return linked
end

--- The shuffle of a stage, which collects the records that do not go into a table.
function Linker:shuffle_of(node)
   return ffi.cast("struct mill_shuffle *", self.host.shuffles[self.plan.stage_of[node]])
end

--- The fields that travel parsed to a stage.
---@param node table
---@return tidemill.ParsedFields
function Linker:parsed_fields(node)
   self.parsed[node] = self.parsed[node] or parsed.fields_of(node, self.summary_of)
   return self.parsed[node]
end

--- What a loop calls in place of one of a node's functions.
---@param node table
---@param f function?
---@return function?
function Linker.callable(node, f)
   return summary.may_optimize(node) and element_loops.rewrite(f) or f
end

--- Makes a function that puts a value with an encoded key into a stage's shuffle.
function Linker:value_shuffler(node)
   local s, value, pack = self:shuffle_of(node), self.value, values.pack
   return function(key_buffer, v, origin)
      local rc
      if type(v) == "number" then
         rc = C.mill_shuffle_number(s, key_buffer, v, origin)
      elseif type(v) == "string" then
         rc = C.mill_shuffle_string(s, key_buffer, v, #v, origin)
      elseif is_view(v) then
         local text, size = text_of(v)
         rc = C.mill_shuffle_record(s, key_buffer, text, size, origin)
      else
         C.mill_buffer_clear(value)
         pack(value, v, 1)
         rc = C.mill_shuffle_packed(s, key_buffer, value, origin)
      end
      if rc ~= 0 then error("the record is larger than 16 MiB", 0) end
   end
end

local function make_shuffle(self, stage)
   local key_buffer, write_key = self.key, values.key
   local node = self.plan.stages[stage].node
   local s, put = self:shuffle_of(node), self:value_shuffler(node)
   local parsed_of = views.parser(self:parsed_fields(node))
   return function(k, v, origin)
      if is_view(v) then
         local record = parsed_of(v) -- after a call of C, LuaJIT would have to allocate the view
         write_key(key_buffer, k)
         if C.mill_shuffle_parsed(s, key_buffer, record, NO_TIME, origin) ~= 0 then
            error("the record is larger than 16 MiB", 0)
         end
         return
      end
      write_key(key_buffer, k)
      put(key_buffer, v, origin)
   end
end

--- How to find the value for a name, by the `kind` that the writer of the loop gave it. The
--- functions get the linker, what the writer said, the name, and the segment.
local link = {}

function link.control(self) return self.control end
function link.counters(self) return self.counters end
function link.heads(self) return self.heads end
function link.abi() return C end
function link.input(self) return self.input end
function link.only(self) return ffi.cast("uint32_t *", self.host.only) end

function link.capture(self)
   local value, pack = self.value, values.pack
   return function(first, last, k, v)
      C.mill_buffer_clear(value)
      C.mill_pack_number(value, first)
      C.mill_pack_number(value, last)
      pack(value, k, 1)
      pack(value, v, 1)
   end
end

--- The lists in which a segment's loop is. Each segment has its own: while a segment waits until a
--- full tee is empty, the segments after the tee run.
function link.saved(self, _, _, segment)
   self.saved[segment.id] = self.saved[segment.id] or {}
   return self.saved[segment.id]
end

link["function"] = function(self, what) return self.callable(what.node, what.node.fn) end

function link.runtime(self, _, name) return self.runtime[name] end

function link.reader(self, what)
   return self.runtime.make_reader(what.node and self:parsed_fields(what.node))
end

function link.constant(_, what) return what.value end

function link.view() return views.view end

function link.splitter(self, what) return self:splitter(what.index)[what.field] end

function link.table(self, what) return self:table(what.stage)[what.field] end

function link.known(self, what)
   return table_link.known_words(self:table(what.stage), what.splitter)[what.field]
end

function link.shuffle(self, what) return make_shuffle(self, what.stage) end

function link.output(self, what) return row_writers.make(self, what) end

function link.object(self, what)
   self.objects[what.object] = self.objects[what.object]
      or objects.link(self, what.object)
   return self.objects[what.object][what.field]
end

function link.event(self, what)
   return ffi.cast("struct mill_event *", self.host.events[self.plan.event_of[what.node]])
end

--- The table that a function makes for a node, once in each worker.
function Linker:make(node, make)
   local of_node = self.made[node.id] or {}
   self.made[node.id] = of_node
   of_node[make] = of_node[make] or make(self, node)
   return of_node[make]
end

function link.made(self, what)
   return self:make(what.node, what.make)[what.field]
end

--- Call a function, such as "forget", in each table that a node made, if the table has it.
function Linker:tell(node_id, name)
   for _, made in pairs(self.made[node_id] or {}) do
      if made[name] then made[name]() end
   end
end

function link.tee(self, what)
   local tee = self.tees[what.index]
   if not tee then
      tee = { a = {}, b = {} }
      tee.pointer = ffi.cast("struct mill_tee *", self.host.tees[what.index])
      self.tees[what.index] = tee
   end
   return tee[what.field]
end

--- Make the function of a segment.
function Linker:compile(segment, checked)
   local code = codegen.generate(self.plan, segment, checked)
   local args = {}
   for i, name in ipairs(code.names) do
      local what = code.wanted[name]
      args[i] = link[what.kind](self, what, name, segment)
      assert(args[i] ~= nil, name)
   end
   local chunk = assert(loadstring(table.concat(code.lines, " "), "=segment" .. segment.id))
   return chunk(unpack(args, 1, #code.names))
end

--- The function of a segment's variant for dead letters (letters.lua); false if it has none.
function Linker:variant(kind, id, operator_id)
   local name = ("%s %d %d"):format(kind, id, operator_id)
   if self.variants[name] == nil then
      local segment, checked = letters.variant(kind, self.plan, self.plan.segments[id], operator_id)
      self.variants[name] = segment and self:compile(segment, checked) or false
   end
   return self.variants[name]
end

local function new_linker(plan, host)
   plan.story = host.story and require "tidemill.compile.story"
   local self = setmetatable({
      plan = plan, host = host, splitters = {}, tables = {}, tees = {}, saved = {}, made = {},
      objects = {}, variants = {}, parsed = {}, summary_of = summary.new_cache(),
      control = ffi.cast("struct mill_control *", host.control),
      counters = ffi.cast("struct mill_counter *", host.counters),
      heads = ffi.cast("struct mill_counter *", host.heads),
      input = ffi.cast("struct mill_input *", host.input),
      trial = ffi.cast("struct mill_trial *", host.trial),
      key = ffi.cast("struct buffer *", host.key),
      value = ffi.cast("struct buffer *", host.value),
      arena = ffi.cast("struct arena *", host.arena),
      runtime = setmetatable({}, { __index = runtime }),
   }, Linker)
   readers.make(self.runtime, host, self)
   self.runtime.open_records = views.bind(host)
   return self
end

--- Forget the keys of a stage, and all that its functions keep.
function Linker:forget_table(stage)
   if self.tables[stage] then self.tables[stage].forget() end
   self:tell(self.plan.stages[stage].node.id, "forget")
end

--- Drop the lists of a segment, and what failed calls of `emit` left. C calls this only for a
--- segment that is not in the middle of a list.
function Linker:forget_lists(segment)
   for node_id in pairs(self.made) do self:tell(node_id, "reset") end
   local saved = self.saved[segment]
   for d in pairs(saved or {}) do saved[d] = nil end
end

--- Forget the words of a splitter, because C gives their numbers to other words.
function Linker:forget_words(index)
   local splitter = self.splitters[index]
   for id in pairs(splitter and splitter.strings or {}) do splitter.strings[id] = nil end
   for _, t in pairs(self.tables) do
      local words = t.words[index]
      if words then ffi.fill(words.known, ffi.sizeof(words.known)) end
   end
end

--- Tell the stages whose states may have another form how to change it.
local function set_migrations(linker)
   for i, migration in pairs(linker.host.migrations or {}) do
      local node, f = linker.plan.stages[i].node, migration.f
      f = type(f) == "string" and node[f] or f
      local adapt = stages.of(node).migration
      node.migration = adapt and adapt(linker, node, f) or f
      node.other_version = migration.version
      if node.shown_by then
         node.shown_by.migration, node.shown_by.other_version = node.migration, migration.version
      end
   end
end

--- A stage whose state was built in its former meaning goes on in it, and a join whose
--- inputs have changed places keeps its sides (engine/job/start/meanings.h).
local function set_meanings(plan, host)
   for i, kind in ipairs(host.stage_kinds or {}) do
      local node = plan.stages[i].node
      node.is_mirrored = host.mirrored and host.mirrored[i]
      if kind ~= node.stage then
         node.stage, node.reads_changes = kind, nil
         ledgers.mark_skips(plan)
      end
   end
end

local function needs_loop(plan, segment) return plan.story or not segment.native end

--- Link a plan to a worker.
---@return table linked what C calls (script/host_lua.c):
---   plan
---   segments      functions by segment; false where C runs the segment itself
---   watch         function(is_last) of watch.lua; or nil
---   seals         by stage, functions that write the Lua values of a table as bytes; or false
---   calls         by stage, functions that call the script's function for a whole batch; or false
---   checked       function(segment): makes its checked function
---   variant       as Linker:variant
---   forget_table, forget_words, forget_lists   functions(number) that free memory
function M.link(plan, host)
   spelling.set_nulls(plan.options.nulls)
   inner_loops.watch()
   emptied.watch()
   set_meanings(plan, host)
   plan.rows_from = host.rows_from
   local linker = new_linker(plan, host)
   set_migrations(linker)
   tables.bind(host.sides, host.side_count)
   lost_lists.watch(plan, linker) -- before the rules wrap the functions
   aliases.watch(plan, linker)
   if plan.is_tested then rules.watch(plan) end
   local linked = { plan = plan, segments = {}, seals = {}, calls = {} }
   for i, segment in ipairs(plan.segments) do
      linked.segments[i] = needs_loop(plan, segment) and linker:compile(segment, false)
   end
   linked.watch = watch.make(plan, linker.summary_of)
   linker.summary_of = summary.of
   for i, stage in ipairs(plan.stages) do
      local make_call = stages.of(stage.node).make_call
      linked.seals[i] = stage.node.combine == "lua" and not stage.node.ranked
         and not stage.node.reads_changes and table_link.make_seal(linker, i) or false
      linked.calls[i] = make_call and make_call(linker, stage.node) or false
   end
   function linked.checked(id) return linker:compile(plan.segments[id], true) end
   function linked.variant(...) return linker:variant(...) end
   for _, name in ipairs { "forget_table", "forget_lists", "forget_words" } do
      linked[name] = function(number) linker[name](linker, number) end
   end
   return linked
end

return M
