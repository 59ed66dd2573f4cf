--- Writes one Lua function for each segment: a loop over a chunk's records that calls the script's
--- functions one after the other. docs/internals/compiler.md explains it. In short:
---
---   * C calls the function once for a chunk. For a single record there is no call from C, no new
---     closure and no new table.
---   * `ctl.i`, `ctl.j<depth>` and `ctl.op` always say which record, which element of each list and
---     which operator runs. After an error, C goes on after that element. So nothing may allocate
---     memory between the last change that an element makes and the next element.
---   * The text is loaded as a single line, because the watchdog's hook costs a test wherever a
---     trace comes to another line.
---
--- The function returns nothing at the end of the chunk, and 1 when a tee or table is full. Then C
--- empties it and calls again, for the elements that follow.
local bytes = require "tidemill.compile.bytes"
local changed = require "tidemill.compile.changed"
local constructors = require "tidemill.compile.constructors"
local key_types = require "tidemill.compile.key_types"
local letters = require "tidemill.compile.letters"
local messages = require "tidemill.values.messages"
local objects = require "tidemill.compile.objects"
local operators = require "tidemill.api.operators"
local row_time = require "tidemill.api.row_time"
local stages = require "tidemill.api.stages"
local summary = require "tidemill.analysis.summary"
local writer = require "tidemill.compile.writer"

local M = {}

local TEE_RECORDS = 8192 -- LIMIT_CHUNK_RECORDS_MAX
local RERUN = 2048 -- MILL_ROW_RERUN

--- How a loop gets its next record, by the kind of the segment's input.
local input = {}

function input.lines(w)
   w:upvalue("inp", { kind = "input" })
   w:upvalue("str", { kind = "runtime" })
   w:add("local l = lines[i]")
   w:add(w.has_slices and "local r = l" or "local r = str(l.ptr, l.len)")
   w.before_loop = "local lines = inp.lines"
   w.value = "r"
end

--- Begin with a view of the record from which the element in hand came.
---@return string expression that makes the view
local function read_view(w, source)
   w:upvalue("view", { kind = "view" })
   w:upvalue("open_records", { kind = "runtime" })
   w.before_loop = ("local generation = open_records(%d)"):format(source)
   local view = ("view(%s, generation)"):format(w.origin)
   w:add("local r = %s", view)
   w.value, w.own_view = "r", "r"
   return view
end

function input.records(w, segment)
   w.new_view = read_view(w, segment.input.from)
end

function input.words(w, segment)
   local index = segment.input.splitter
   w:upvalue("inp", { kind = "input" })
   local strings, fill = w:splitter(index, "strings"), w:splitter(index, "fill")
   w.before_loop = "local words = inp.words"
   w:add("local id = words[i].id")
   w:add("local r = %s[id] or %s(id, i)", strings, fill)
   w.value, w.word, w.word_splitter = "r", "id", index
end

function input.cells(w)
   w:upvalue("inp", { kind = "input" })
   w:upvalue("value_of", { kind = "reader" })
   w.before_loop = "local cells = inp.cells"
   w:add("local c = cells[i]")
   w:add("local r = c.num if c.kind ~= 1 then r = value_of(c) end")
   w.value = "r"
end

input.letter = letters.write_input

--- Make a pair of a message's key and its record. A tombstone's value is nil.
local function add_message_key(w, format)
   w:constant("message_key", w.has_slices and messages.borrow_key or messages.READ_KEY[format])
   w:add("local k, has_value = message_key(ctl)")
   w:add("local v if has_value then v = %s end", w.new_view or w.value)
   w.keyed, w.key, w.value = true, "k", "v"
end

local function tee_field(w, index, field)
   return w:upvalue(("tee%d_%s"):format(index, field),
      { kind = "tee", index = index, field = field })
end

local function read_time(w, from, pointer)
   if from.windowed then
      w:add("local ws, we = %s.time_ms[i], %s.end_ms[i] local tm = we - 1", pointer, pointer)
      w.window, w.time = { first = "ws", last = "we" }, "tm"
   elseif from.timed then
      w:add("local tm = %s.time_ms[i]", pointer)
      w.time = "tm"
   end
end

local function read_lists(w, segment)
   local index = segment.input.from
   local names = segment.input.keyed and { "k", "v" } or { "r" }
   for n, name in ipairs(names) do
      w:add("local %s = %s[i]", name, tee_field(w, index, n == 1 and "a" or "b"))
      if not segment.is_last_reader then
         -- The next reader must not see what this one's functions do to a table.
         w:upvalue("copy", { kind = "runtime" })
         w:add("if type(%s) == 'table' then %s = copy(%s) end", name, name, name)
      end
   end
   w.keyed, w.key, w.value = segment.input.keyed, names[2] and "k", names[2] and "v" or "r"
end

function input.tee(w, segment)
   local source = segment.input.views_of
   if source then read_view(w, source) else read_lists(w, segment) end
   read_time(w, segment.input, tee_field(w, segment.input.from, "pointer"))
end

function input.groups(w, segment)
   local node, head = segment.input.node, segment.input.head
   w:upvalue("inp", { kind = "input" })
   w:upvalue("value_of", { kind = "reader", node = node })
   w.before_loop = "local groups, cells = inp.groups, inp.cells"
   if head.next_group then head.next_group(w, node) end
   if not head.reads_group then w:add("local g = groups[i]") end
   w.first_op = head.calls and node.id
   if head.drops_key and head.drops_key(w.after) then
      w:add("local k")
   elseif (segment.input.keyed or head.needs_key) and not head.reads_group then
      w:upvalue("str", { kind = "runtime" })
      w:upvalue("key_of", { kind = "runtime" })
      w:add("local k if g.key[0] == 32 then k = str(g.key + 1, g.key_len - 1)")
      w:add("else k = key_of(g) end")
   end
   w.stage = segment.input.from
   w.value = "v"
   if segment.input.keyed then w.keyed, w.key = true, "k" end
   head.write(w, node)
   key_types.write_restoration(w, node)
end

--- Give the engine each pair by itself. It sorts them by key.
local function shuffle(w, _, stage)
   w:add("%s(%s, %s, %s)", w:upvalue("shuffle" .. stage, { kind = "shuffle", stage = stage }),
      w.key, w.value, w.origin)
end

--- Where a loop puts its results, by the kind of the segment's end.
local terminal = {}

function terminal.stage(w, plan, ending)
   local node = plan.stages[ending.to].node
   if ending.node.nulls_from then w:skip_if(node, w.value .. " == nil") end
   w:arrive(node)
   for _, write in ipairs(node.watches or {}) do write(w, node, ending.input + 1) end
   key_types.write_conversion(w, node, ending.input + 1)
   local gather = stages.of(node).gather or shuffle
   gather(w, node, ending.to, ending.input)
end

function terminal.output(w, plan, ending)
   local index = ending.to
   local node = plan.outputs[index].node
   w:arrive(node)
   local from = plan.rows_from and plan.rows_from[index] -- in a rebuild: graph_output.rows_from_ms
   if from then
      w:add("if %s then %s end", w.time and ("%s < %.0f"):format(w.time, from) or "true",
         w:next_element())
   end
   row_time.write(w, node)
   if w.object then return objects.write_output(w, index) end
   local function writer_of(name, deletes)
      return w:upvalue(name .. index,
         { kind = "output", output = index, keyed = w.keyed or false, windowed = w.window ~= nil,
            has_slices = w.has_slices, has_target_key = w.target_key and true, deletes = deletes })
   end
   local put, row = writer_of "out", (w.target_key and w.target_key .. ", " or "") .. w:arguments()
   if w.window then row = ("%s, %s, %s"):format(row, w.window.first, w.window.last) end
   if w.is_deleted then
      w:add("if %s then %s(%s) %s end", w.is_deleted, writer_of("delete", true), row,
         w:next_element())
   end
   if w.window and w.may_fill then row = row .. ", " .. w:is_filled() end
   w:add("%s(%s)", put, row)
end

function terminal.state() end -- the head has kept the result

terminal.capture = letters.write_capture

function terminal.tee(w, plan, ending)
   local index = ending.to
   local pointer = tee_field(w, index, "pointer")
   w:end_reading()
   w:add("local c = %s.count", pointer)
   if w.keyed then
      w:add("%s[c], %s[c] = %s, %s", tee_field(w, index, "a"), tee_field(w, index, "b"), w.key,
         w.value)
   elseif not ending.views_of then
      w:add("%s[c] = %s", tee_field(w, index, "a"), w.value)
   end
   w:add("%s.origin[c] = %s", pointer, w.origin)
   if w.window then
      w:add("%s.time_ms[c] = %s %s.end_ms[c] = %s", pointer, w.window.first, pointer, w.window.last)
   elseif w.time then
      w:add("%s.time_ms[c] = %s", pointer, w.time)
   end
   local place = letters.place(plan, w.segment, w.depth,
      function() return tee_field(w, w.segment.input.from, "pointer") end)
   if place then w:add("%s.end_ms[c] = %s", pointer, place) end
   w:add("%s.count = c + 1", pointer)
   w:add("if c + 1 == %d then return 1 end", TEE_RECORDS)
end

local function mark_for_story(w)
   if w.story then w.story.write_mark(w) end
end

local function write_operator(w, segment, i)
   local operator = segment.operators[i]
   local write = operators.of(operator.node).write
   if operator.node.input.nulls_from and not operator.node.nulls_from then
      w:skip_if(operator.node, w.value .. " == nil") -- a withdrawn result
   end
   local is_written = objects.write_operator(w, segment, i)
      or i == #segment.operators and bytes.write_operator(w, operator.node, write)
   if not is_written then write(w, operator.node, operator) end
end

--- Rows that are given again, though they have not changed, go only to the ledgers that want them.
local function skip_refresh(w, segment)
   local first = segment.operators[1] or w.after
   local test = segment.skips_refresh and "% 2 == 1" or segment.skips_reruns and ">= " .. RERUN
   if not test or not first.node or segment.input.kind == "letter" then return end
   w:skip_if(first.node, ("%s.groups[%s].row %s"):format(w:upvalue("inp", { kind = "input" }),
      w.origin, test))
end

--- Write the operators of a segment, one after the other.
local function write_operators(w, segment)
   local flat_left = 0
   for _, operator in ipairs(segment.operators) do
      if operator.is_flat then flat_left = flat_left + 1 end
   end
   if flat_left > 0 then w:begin_element() end
   input[segment.input.kind](w, segment)
   local key_format = segment.input.messages and segment.input.messages.key
   if key_format then add_message_key(w, key_format) end
   skip_refresh(w, segment)
   mark_for_story(w)
   for i, operator in ipairs(segment.operators) do
      w:follow(operator.node.input)
      if w.after.changed and w.after.changed.first == i then
         return changed.write(w, w.after.changed)
      end
      write_operator(w, segment, i)
      mark_for_story(w)
      if operator.is_flat then
         flat_left = flat_left - 1
         if flat_left > 0 then w:begin_element() end
      end
   end
end

--- Whether the last operator of a segment makes each key with a constructor `{a, b}`.
local function makes_keys_of_two(segment)
   local last = segment.operators[#segment.operators]
   local kind = last and (last.node.replaces or last.node.kind)
   return (kind == "key_by" or kind == "map_to_pair") and summary.may_optimize(last.node)
      and constructors.returns_list_of_two(last.node.fn)
end

local UPVALUES_MAX = 60 -- of a Lua function

--- The lines before the loop. Names beyond the limit of upvalues become locals of the function.
---@param names string[]
---@return string[]
local function open_function(names)
   local all = ("local %s = ..."):format(table.concat(names, ", "))
   if #names <= UPVALUES_MAX then return { all, "return function()" } end
   local lines = { all, "local all_names = { ... }", "return function()" }
   for i = UPVALUES_MAX, #names do
      lines[#lines + 1] = ("local %s = all_names[%d]"):format(names[i], i)
   end
   return lines
end

--- Put the loop around what was written.
local function assemble(w)
   local out = open_function(w.names)
   if w.before_loop then table.insert(out, w.before_loop) end
   table.insert(out, "for i = ctl.i, ctl.n - 1 do")
   table.insert(out, ("ctl.i = i ctl.op = %d"):format((w.first_op or 0) + writer.READING))
   for _, line in ipairs(w.lines) do table.insert(out, line) end
   for i = #w.open, 1, -1 do table.insert(out, w.open[i]) end
   table.insert(out, "::next0:: end")
   table.insert(out, "end")
   return { lines = out, names = w.names, wanted = w.wanted }
end

--- What comes after the input of a segment: its operators, and the stage or output at its end.
local function after_input(plan, segment)
   local to = segment.terminal.to
   local list = ({ stage = plan.stages, output = plan.outputs })[segment.terminal.kind]
   local ending = list and list[to] or {}
   local takes_bytes = not key_types.needs_values(ending.node) and ending.takes_bytes or nil
   return { operators = segment.operators, node = ending.node, takes_bytes = takes_bytes }
end

--- Text that no function sees on its way to an output need not become Lua strings.
local function passes_slices(segment, last)
   local from = segment.input
   return last and last.takes_slices and from.kind == "lines" and #segment.operators == 0
      and (not from.keyed or from.messages.key == "text") or nil
end

--- The stage whose rows a segment gets, also through tees.
---@param plan table
---@param segment table
---@return table? node nil if they come from a source
local function find_giver(plan, segment)
   local start = segment.input
   while start.kind == "tee" do start = plan.tee_writers[start.from].input end
   return start.kind == "groups" and start.node or nil
end

--- Write the text of one segment's function.
---@param plan table
---@param segment table
---@param checked boolean whether to skip the elements that ran past their deadline, and those that
---   a dead letter is not about
---@return table {lines=, names=, wanted=}: a chunk that takes the upvalues and returns the loop
function M.generate(plan, segment, checked)
   local w = writer.new(segment.input.keyed, checked)
   w:upvalue("ctl", { kind = "control" })
   w:upvalue("cnt", { kind = "counters" })
   w:upvalue("C", { kind = "abi" })
   w:upvalue("type", { kind = "runtime" })
   w.story = segment.terminal.kind ~= "capture" and plan.story or nil
   w.origin, w.segment, w.giver = "i", segment, find_giver(plan, segment)
   if segment.input.kind == "tee" then
      w.origin = tee_field(w, segment.input.from, "pointer") .. ".origin[i]"
   end
   w.after = after_input(plan, segment)
   w.after.changed = not checked and changed.find(w.after) or nil
   w.has_slices = passes_slices(segment, w.after.node)
   if not bytes.write_lists(w, segment) then write_operators(w, segment) end
   w.key_of_two = makes_keys_of_two(segment) and w.key
   if segment.terminal.node then w:follow(segment.terminal.node) end
   if w.story then w.story.write_end(w, plan, segment) end
   terminal[segment.terminal.kind](w, plan, segment.terminal)
   key_types.write_doubts(w, plan)
   return assemble(w)
end

return M
