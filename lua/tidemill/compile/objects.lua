--- Objects that go from a function to an output without a table: those of a map whose function
--- always makes the same members (constructors.lua). Its values stay local variables of the loop,
--- and fields that it copies stay where the records are. C writes the row from both
--- (data/members.c).
---
--- If that is impossible for a record, for example because a copied field has a list, the usual way
--- applies: the script's own function makes a table.
local abi = require "tidemill.abi"
local conditions = require "tidemill.api.conditions"
local constructors = require "tidemill.compile.constructors"
local edits = require "tidemill.compile.edits"
local encoded = require "tidemill.values.encoded"
local numbers = require "tidemill.values.numbers"
local records = require "tidemill.values.records"
local row_writers = require "tidemill.compile.row_writers"
local spelling = require "tidemill.values.spelling"
local summary = require "tidemill.analysis.summary"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, istype = type, ffi.istype
local is_view, text_of = views.is_view, views.text_of
local EMPTY, NUMBER, STRING, BOOLEAN = abi.EMPTY, abi.NUMBER, abi.STRING, abi.BOOLEAN
local INT64, UINT64, RECORD = abi.INT64, abi.UINT64, abi.RECORD

local M = {}

local int64, uint64 = ffi.typeof("int64_t"), ffi.typeof("uint64_t")

-- What the members of an object point to: it lives as long as they do.
local owned = setmetatable({}, { __mode = "k" })

--- Put a value into a cell, which borrows its bytes. @return false: it is a table, or the like
local function set(cell, v)
   local t = type(v)
   if t == "number" then
      cell.num, cell.kind = v, NUMBER
   elseif t == "string" then
      cell.ptr, cell.len, cell.kind = v, #v, STRING
   elseif t == "nil" then
      cell.kind = EMPTY
   elseif t == "boolean" then
      cell.len, cell.kind = v and 1 or 0, BOOLEAN
   elseif t ~= "cdata" or numbers.needs_mark(v) then
      return false
   elseif istype(int64, v) then
      cell.i64, cell.kind = v, INT64
   elseif istype(uint64, v) then
      cell.u64, cell.kind = v, UINT64
   else
      return false
   end
   return true
end

--- Like `set`, but also takes a view, which is written as it came.
local function set_any(cell, v)
   if not is_view(v) then
      local is_set = set(cell, v)
      return is_set
   end
   local text, size = text_of(v)
   cell.ptr, cell.len, cell.kind = text, size, RECORD
   return true
end

--- Whether a value is a table or a view.
local function is_table(v)
   return type(v) == "table" or is_view(v)
end

--- The members of an object, for C.
---@param write_name function(buffer, name)
---@return ffi.cdata* struct mill_members *, table cells by value
local function make_members(object, buffer, write_name)
   local found = object.found
   local list = ffi.new("struct mill_member[?]", #found.members)
   local all = ffi.new("struct mill_cell[?]", #found.members)
   local kept, cells, size = { list, all }, {}, ffi.new("size_t[1]")
   for i, member in ipairs(found.members) do
      local one, cell = list[i - 1], all + (i - 1)
      C.mill_buffer_clear(buffer)
      write_name(buffer, member.name)
      local text = C.mill_buffer_text(buffer, size)
      local name = ffi.string(text, size[0])
      kept[#kept + 1] = name
      one.name, one.name_len, one.value = name, #name, cell
      one.is_field = member.field and 1 or 0
      if member.is_picked then one.picked, kept[#kept + 1] = member.name, member.name end
      if member.value then cells[member.value] = cell end
      if member.constant ~= nil then
         set(cell, member.constant)
         kept[#kept + 1] = member.constant
      end
   end
   local is_picked = found.names and 1 or 0
   local members = ffi.new("struct mill_members", list, #found.members, is_picked, is_picked,
      spelling.nulls())
   owned[members] = kept
   return members, cells
end

--- Makes a function that says whether the fields of a row can be copied as they are. The first call
--- finds their columns.
local function make_ready(object, members)
   local is_bound = false
   local function bind()
      is_bound = true
      for i, member in ipairs(object.found.members) do
         if member.field then members.list[i - 1].column = views.column_of(member.field) end
      end
   end
   return function(row)
      if C.mill_members_ready(members, row) then return true end
      if not is_bound then bind() end
      if not object.found.names then return (C.mill_members_ready(members, row)) end
      members.nulls = spelling.nulls()
      local text, size = views.text_of_row(row)
      return (C.mill_members_spell(members, row, text, size))
   end
end

--- "v1, v2, v3", each after a comma if there is something before.
local function list_values(count, before)
   local list = { before }
   for i = 1, count do list[#list + 1] = "v" .. i end
   return table.concat(list, ", ")
end

--- @return string ", c1, c2", string an expression that puts the values into these cells
local function list_cells(count)
   local names, tests = "", {}
   for i = 1, count do
      names = names .. ", c" .. i
      tests[i] = ("set(c%d, v%d)"):format(i, i)
   end
   return names, count > 0 and table.concat(tests, " and ") or "true"
end

--- Makes a function that makes the table which the script's function would have made.
local function make_table(object)
   local found, entries, constants = object.found, {}, {}
   for _, member in ipairs(found.members) do
      local value = member.value and "v" .. member.value
      if member.constant ~= nil then
         constants[member.name], value = member.constant, ("constants[%q]"):format(member.name)
      elseif member.field and not member.is_picked then
         value = ("r[%q]"):format(member.field)
      end
      if value then entries[#entries + 1] = ("[%q] = %s"):format(member.name, value) end
   end
   local text = ("{%s}"):format(table.concat(entries, ", "))
   if found.names then text = ("with(pick(r, unpack(names)), %s)"):format(text) end
   return assert(loadstring(([[
      local view, constants, names, pick, with = ...
      return function(i, generation%s)
         local r = view(i, generation)
         return %s
      end]]):format(list_values(found.count, ""), text), "=object"))(
         views.view, constants, found.names, records.pick, records.with)
end

local PUT = [[
   local C, rows, members, key, is_text, make, put, set%s = ...
   return function(i, generation%s)
      if %s then
         local b = C.mill_row_begin(rows)
         local from = is_text and C.mill_buffer_size(b)
         if C.%s(members, i, b) then
            if from then C.mill_json_drop_marks(b, from) end
            C.mill_buffer_clear(key)
            if C.mill_row_end(rows, key) ~= 0 then error("the row is larger than 16 MiB", 0) end
            return
         end
      end
      put(make(i, generation%s))
   end]]

--- Makes a function that writes a row of the values.
local function make_put(linker, object, make)
   local what = { output = object.output, keyed = false, windowed = false }
   local node = linker.plan.outputs[what.output].node
   local format = linker.host.format or node.format
   local is_packed, is_text = format == "rows", format == "text" or format == "print"
   local members, cells = make_members(object, linker.value, function(buffer, name)
      if is_packed then return values.pack(buffer, name) end
      values.json(buffer, name, 1)
      C.mill_json_raw(buffer, ":", 1)
   end)
   local count = object.found.count
   local names, tests = list_cells(count)
   local text = PUT:format(names, list_values(count, ""), tests,
      is_packed and "mill_members_pack" or "mill_members_json", list_values(count, ""))
   local rows = ffi.cast("struct mill_rows *", linker.host.rows[what.output])
   return assert(loadstring((text:gsub("%s+", " ")), "=object"))(C, rows, members, linker.key,
      is_text, make, row_writers.make(linker, what), object.found.names and set or set_any,
      unpack(cells, 1, count)), members
end

--- The fields that a filter reads of its record, as a set; nil if it does anything else with it.
local function fields_of(node) return summary.of(node.fn):argument(1).fields end

--- Whether all operators after a map can do without its table, and the records go to an output.
local function is_read_only(segment, from)
   for i = from, #segment.operators do
      local node = segment.operators[i].node
      if node.kind ~= "filter" or not fields_of(node) then return false end
   end
   return segment.terminal.kind == "output" and not segment.terminal.has_writer
end

--- What loops need of an object, by name: see M.link.
local function field(w, object, name)
   return w:upvalue(name .. object.node.id, { kind = "object", object = object, field = name })
end

--- An expression: the call of `make` or `put` for the object in hand.
local function call_of(w, object, name)
   return ("%s(%s)"):format(field(w, object, name), table.concat(
      { object.of_view and "i, generation" or "0, 0", unpack(object.variables) }, ", "))
end

--- Call the function that computes the values; the script's own for records with other fields.
local function write_call(w, object)
   local found, node = object.found, object.node
   local compute, f = w:constant("g" .. node.id, found.compute), "f" .. node.id
   local variables = table.concat(object.variables, ", ")
   if found.count > 0 then w:add("local %s", variables) end
   -- Tracebacks call it by the name that the script's own function has here.
   local call = ("do local %s = %s %s%s(%s) end"):format(f, compute,
      found.count > 0 and variables .. " = " or "", f,
      object.of_view and w.new_view or w:arguments(node.fn))
   if not object.table then return w:add(call) end
   w:add("local %s", object.table)
   w:add("if %s(i) then %s", field(w, object, "ready"), call)
   if found.names and found.count > 0 then -- mill.with copies tables and views, or fails
      w:constant("is_table", is_table)
      w:add("if is_table(%s) then %s = %s end", table.concat(object.variables, ") or is_table("),
         object.table, call_of(w, object, "make"))
   end
   w:add("else %s = %s(%s) end", object.table, w:function_of(node), w.new_view)
end

local function write_map(w, segment, i)
   local node = segment.operators[i].node
   if w.checked or not summary.may_optimize(node) or not is_read_only(segment, i + 1) then
      return false
   end
   local of_view = w.new_view ~= nil and w.value == "r" and w.depth == 0 and not w.keyed
   local found = constructors.find(node.fn, of_view)
   if not found then return false end
   local object = {
      found = found, node = node, variables = {}, of_view = of_view, output = segment.terminal.to,
   }
   for v = 1, found.count do object.variables[v] = w:fresh("v") end
   for _, member in ipairs(found.members) do
      if member.field then object.table = object.table or w:fresh("r") end
   end
   w:enter(node)
   write_call(w, object)
   w:set_record(object.table)
   w.object, w.word = object, nil
   return true
end

--- The function gets a table of the members that it reads, which LuaJIT need not allocate.
local function write_filter(w, node)
   local object, entries = w.object, {}
   local read = fields_of(node)
   for _, member in ipairs(object.found.members) do
      if read[member.name] then
         local constant = member.constant ~= nil
            and w:constant(("k%d_%d"):format(node.id, #entries), member.constant)
         entries[#entries + 1] = ("[%q] = %s"):format(member.name, constant
            or member.value and object.variables[member.value]
            or ("%s[%q]"):format(w.new_view, member.field))
      end
   end
   local f, is_wanted = w:function_of(node), w:fresh("is")
   w:enter(node)
   w:add("local %s", is_wanted)
   if object.table then
      w:add("if %s then %s = %s(%s) else", object.table, is_wanted, f, object.table)
   end
   w:add("%s = %s({%s})", is_wanted, f, table.concat(entries, ", "))
   if object.table then w:add("end") end
   w:add(conditions.code(w:constant("check_condition", conditions.check), node.fn, is_wanted,
      ("%s or {%s}"):format(object.table or "nil", table.concat(entries, ", ")),
      conditions.place(node)))
   w:add("if not %s then cnt[%d].filtered = cnt[%d].filtered + 1 %s end", is_wanted, node.id,
      node.id, w:next_element())
end

--- Write an operator that makes such an object, or gets one.
---@param i integer its place in the segment
---@return boolean whether it has written the operator
function M.write_operator(w, segment, i)
   local node = segment.operators[i].node
   edits.prepare(w, i)
   if w.object then
      write_filter(w, node)
      return true
   end
   return node.kind == "map" and write_map(w, segment, i)
end

--- An expression: the object in hand as a table.
function M.table_of(w)
   local object = w.object
   local made = call_of(w, object, "make")
   return ("(%s or %s)"):format(object.table or "nil", made)
end

--- Write the object in hand to an output.
function M.write_output(w, output)
   local object = w.object
   local put = call_of(w, object, "put")
   if not object.table then return w:add(put) end
   w:add("if %s then %s(%s) else %s end", object.table, w:upvalue("out" .. output,
      { kind = "output", output = output, keyed = false, windowed = false }), object.table, put)
end

--- What loops need of an object:
---   ready   function(i): whether the fields of record i can be copied as they are
---   make    function(i, generation, values...): the table that the script's function would return
---   put     function(i, generation, values...): writes the row
function M.link(linker, object)
   local make = make_table(object)
   local put, members = make_put(linker, object, make)
   return { put = put, make = make, ready = make_ready(object, members) }
end

local PACKED_MAX = 65536 -- bytes; a larger object becomes a table

local PACK = [[
   local C, b, members, bytes, make, set%s = ...
   return function(i, generation%s)
      if %s then
         C.mill_buffer_clear(b)
         if C.mill_members_pack(members, i, b) and not C.mill_buffer_failed(b) then
            bytes.ptr, bytes.len = C.mill_buffer_data(b), C.mill_buffer_size(b)
            return bytes
         end
      end
      return (make(i, generation%s))
   end]]

--- Like M.link, for an object that goes to a stage (bytes.lua):
---   ready
---   pack    function(i, generation, values...): its msgpack, or else its table
function M.link_bytes(linker, object)
   local members, cells = make_members(object, linker.value, values.pack)
   local buffer = abi.new_buffer(PACKED_MAX)
   local count = object.found.count
   local names, tests = list_cells(count)
   local text = PACK:format(names, list_values(count, ""), tests, list_values(count, ""))
   local pack = assert(loadstring((text:gsub("%s+", " ")), "=object"))(C, buffer, members,
      encoded.whole(), make_table(object), set, unpack(cells, 1, count))
   return { pack = pack, ready = make_ready(object, members) }
end

return M
