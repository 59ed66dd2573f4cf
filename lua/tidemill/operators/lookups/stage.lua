--- lookup: gives each record the answer of a server for its key. engine/operators/lookups/lookups.c
--- says what a shuffled record is made of.
local abi = require "tidemill.abi"
local encoded = require "tidemill.values.encoded"
local field_names = require "tidemill.api.field_names"
local given_answers = require "tidemill.operators.lookups.given_answers"
local groups = require "tidemill.api.stages.groups"
local options = require "tidemill.api.options"
local passing = require "tidemill.operators.changes.passing"
local servers = require "tidemill.operators.lookups.servers"
local typed_fields = require "tidemill.api.typed_fields"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local error, rawequal, type, null = error, rawequal, type, values.null

local HAS_FAILED, LACKS_KEY = 1, 2 -- in a group's `left`
local KEY_BYTES_MAX = 64 * 2 ^ 10 -- LIMIT_KEY_BYTES_MAX

local M = {}

local function pack_buffer(into, b)
   C.mill_pack_string(into, C.mill_buffer_data(b), C.mill_buffer_size(b))
end

--- Makes the function that gives the key to look up for a changing row, or false.
---@param node table
---@return function
local function make_wanted(node)
   local f, key_fields = node.fn, node.key_fields or 0
   return function(...)
      local wanted = f(...)
      for i = 1, key_fields do
         if type(wanted[i]) == "nil" then return false end
      end
      return type(wanted) ~= "nil" and not rawequal(wanted, null) and wanted
   end
end

--- A later stage needs the withdrawals of changing rows (operators/changes/passing.lua).
---@param node table
local function pass_withdrawals(node)
   local wanted = make_wanted(node)
   local key_of = node.keyed
      and function(k, v, window) return { type(v) ~= "nil" and wanted(k, v, window), k } end
      or function(v) return { wanted(v), false } end
   local stage = passing.wrap(node, key_of)
   stage.is_wrapped = true
   if stage.server.keeps_values then -- so a move between editions looks up all rows again
      stage.input.marks_rows, stage.input.computes[2] = true, true
   end
end

M.methods = {}

function M.methods.lookup(stream, field_or_f, given)
   local before = stream.node
   local fn = field_names.check("lookup", field_or_f,
      { of_pairs = before.keyed, is_key = true, may_lack = true })
   local settings, checked = servers.check(given)
   if checked.as == "" or checked.as == "value" or checked.as:find("%z") then
      options.fail('lookup: `as` names the field for the answer, such as "customer"; "value" is '
         .. 'reserved for a value that has no fields')
   end
   settings.ttl_ms, settings.into, settings.on_error = checked.ttl, checked.as, checked.on_error
   if checked.types then
      typed_fields.check_decimals("lookup", checked.types)
      local names = typed_fields.describe({ types = checked.types }).typed
      settings.decimals = table.concat(names, "\n") .. "\n"
   end
   return {
      fn = fn, server = settings, sample = checked.sample, keeps_order = true,
      asks_server = true, takes_answers = given_answers, sets_field = checked.as,
      field = type(field_or_f) == "string" and field_or_f,
      key_fields = type(field_or_f) == "table" and #field_or_f,
      keyed = before.keyed, event = before.event, windowed = before.windowed,
      pass_withdrawals = before.changes and pass_withdrawals,
   }
end

--- In a cluster, records are shuffled to the instance that caches their key. In a single job, all
--- are shuffled by the same key, which keeps their order.
function M.describe(node, plan)
   local settings = { is_cache = true, is_test = plan.is_offline or false }
   for name, value in pairs(node.server) do settings[name] = value end
   settings.meaning = settings.meaning .. (settings.keeps_values and "\nvalues" or "")
   settings.is_question = plan.is_question or nil
   if plan.is_offline then
      local what = node.line .. ": lookup: sample"
      local sample = node.sample and given_answers.encode(what, node.sample, -1)
      local of_test = plan.answers and plan.answers[node.id]
      settings.answers = of_test and (sample or "") .. of_test or sample
   end
   return { has_state = true, global = not plan.cluster, settings = settings,
      bound = { ms = settings.ttl_ms, option = "ttl", advice = "give ttl a duration" } }
end

---@param wanted any
---@return boolean
local function is_key(wanted)
   return type(wanted) ~= "nil" and not rawequal(wanted, "") and not rawequal(wanted, null)
      and not rawequal(wanted, false)
end

--- Makes the function that gives a record to the stage.
local function make_put(linker, node)
   local s, key_buffer, value = linker:shuffle_of(node), linker.key, linker.value
   local write_key, pack = values.key, values.pack
   local is_spread, is_keyed = linker.plan.cluster ~= nil, node.keyed
   local own, one = abi.new_buffer(KEY_BYTES_MAX), abi.new_buffer(KEY_BYTES_MAX)
   write_key(one, true)
   local made, text, text_field = {}, encoded.text(), views.text_field
   local parsed_of = views.parser(linker:parsed_fields(node))

   --- A field of a view as a key, without making a Lua string; nil if it is empty or not a text.
   function made.text(v, name)
      local bytes, size = text_field(v, name)
      if not size or size == 0 then return nil end
      text.text, text.len = bytes, size
      return text
   end

   local function shuffle(by, v, record, origin)
      if record then return (C.mill_shuffle_wrapped(s, by, value, record, origin)) end
      pack(value, v)
      return (C.mill_shuffle_packed(s, by, value, origin))
   end

   --- A withdrawal asks for nothing, but takes the way of its row.
   function made.put(wanted, k, v, first, last, origin, is_withdrawal)
      local record = views.is_view(v) and parsed_of(v)
      local has_key = is_key(wanted)
      C.mill_buffer_clear(value)
      if has_key then write_key(key_buffer, wanted) end
      if has_key and not is_withdrawal then
         pack_buffer(value, key_buffer)
      else
         C.mill_pack_string(value, "", 0)
      end
      if is_keyed and type(k) ~= "nil" then
         write_key(own, k)
         pack_buffer(value, own)
      else
         C.mill_pack_string(value, "", 0)
      end
      C.mill_pack_number(value, first)
      C.mill_pack_number(value, last)
      local rc = shuffle(is_spread and has_key and key_buffer or one, v, record, origin)
      if rc ~= 0 then error("the record is larger than 16 MiB", 0) end
   end
   return made
end

---@param w table
---@param node table
---@return string wanted the variable with the key to look up
local function write_wanted(w, node)
   if node.is_wrapped then return w.key .. "[1]" end
   local wanted = w:fresh("x")
   unseen_fields.write(w, node, node.fn, w.value, "key", "so nothing is looked up")
   w:add("local %s", wanted)
   if node.field then
      w:add("%s = %s(%s, %s)", wanted, w:made("text" .. node.id, node, make_put, "text"), w.value,
         w:constant("field" .. node.id, node.field))
   end
   w:add("if not %s and type(%s) ~= 'nil' then", wanted, w.value)
   w:add("%s = %s(%s)", wanted, w:function_of(node), w:arguments(node.fn))
   if node.key_fields then -- a record that lacks one of these fields has no key
      local lacks = {}
      for i = 1, node.key_fields do lacks[i] = ("type(%s[%d]) == 'nil'"):format(wanted, i) end
      w:add("if %s then %s = nil end", table.concat(lacks, " or "), wanted)
   end
   w:add("end")
   return wanted
end

function M.gather(w, node)
   local wanted = write_wanted(w, node)
   local window = node.windowed and w.window or { first = w.time or 0, last = 0 }
   w:add("%s(%s, %s, %s, %s, %s, %s%s)", w:made("lookup" .. node.id, node, make_put, "put"), wanted,
      w.keyed and w.key or "nil", w.value, window.first, window.last, w.origin,
      node.is_wrapped and (", %s[4]"):format(w.key) or "")
end

local function fail_record(g)
   error(ffi.string(g.state.ptr, g.state.len), 0)
end

local HEAD = {
   calls = true, -- a record whose key has failed is one dead letter, however many read the stream
   write = function(w, node)
      w:enter(node)
      w:constant("fail_record", fail_record)
      w:add("if g.left ~= 0 and g.left %% 2 == %d then fail_record(g) end", HAS_FAILED)
      if node.keyed then w:add("if g.left == %d then k = nil end", LACKS_KEY) end
      groups.read_value(w)
      w:unmark("v")
      if node.windowed then
         w:add("local ws, we = g.start_ms, g.end_ms local tm = we - 1")
         w.window, w.time = { first = "ws", last = "we" }, "tm"
      elseif node.event or node.carries_time then
         w:set_time("g.start_ms")
      end
   end,
}

function M.head() return HEAD end

--- The cache knows its own request, so it has no lineage.
function M.lineage(t, node, row)
   local server = node.server
   local asked = t.terms.constant(server.decimals and server.meaning .. server.decimals
      or server.meaning)
   local answer = t.result("lookup", t:call_on_row(node.fn, row)[1], asked)
   return t.with(row, { value = t.terms.table({ [server.into] = answer }, row.value) })
end

M.passes_records, M.parsed = true, "passes"

return M
