--- top: the n records with the largest score, the largest first.
local abi = require "tidemill.abi"
local field_names = require "tidemill.api.field_names"
local groups = require "tidemill.api.stages.groups"
local misorder = require "tidemill.api.misorder"
local options = require "tidemill.api.options"
local order = require "tidemill.api.order"
local per_batch = require "tidemill.operators.aggregates.per_batch"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

--- A worker's list of the largest, and a function that puts a record into it.
local function make_list(linker, node)
   local t = ffi.cast("struct mill_top *", linker.host.tops[linker.plan.stage_of[node]])
   local key_buffer, value, write_key, pack = linker.key, linker.value, values.key, values.pack
   local shuffle = linker:shuffle_of(node)
   local function put(score, rest, v, k, origin)
      if rest ~= 0 and not C.mill_top_wants_split(t, score, rest, order.key) then return end
      C.mill_buffer_clear(key_buffer)
      if node.keyed then write_key(key_buffer, k) end
      C.mill_buffer_clear(value)
      pack(value, v, 1)
      C.mill_top_locate(t, shuffle, origin)
      local rc = rest == 0 and C.mill_top_put(t, score, key_buffer, value)
         or C.mill_top_put_split(t, score, rest, order.key, key_buffer, value)
      if rc ~= 0 then error("the record is larger than 16 MiB", 0) end
   end
   return { pointer = t, put = put }
end

---@param node table that top reads
---@param n integer
---@return string advice
local function way_across_batches(node, n)
   local loss = timing.find_window_loss(node)
   if timing.has_sessions(node) then
      return ('For the sessions of each hour, write :key_by(|| -> "all"):tumbling("1h"):top(%d)')
         :format(n)
   elseif node.windowed or loss then
      return ("For the largest of each window, write :top_keys(%d), with a field if needed%s")
         :format(n, loss and ", and map_values in place of " .. step_names.of(loss) or "")
   end
   return ('For all input, write :key_by(|| -> "all"):running():top(%d, "field")'):format(n)
end

local HEAD = { write = groups.read_value }

return {
   methods = {
      top = function(stream, n, f)
         options.check_count("top", "how many", n)
         if field_names.is_options(f) then
            options.fail("top: needs a function or a field's name to rank by, as in "
               .. 'top(%d, "price"); only the top of windows takes options', n)
         end
         per_batch.check("top", stream, way_across_batches(stream.node, n))
         return {
            n = n,
            fn = field_names.check("top", f, { of_pairs = stream.node.keyed }),
            keyed = stream.node.keyed, is_ordered = true, ranks_batch = true,
         }
      end,
   },

   describe = function(node) return { global = true, settings = { top_count = node.n } } end,

   gather = function(w, node, stage)
      w:constant("to_score", order.split)
      w:add("local score, rest = %s(%s), 0", w:function_of(node), w:arguments(node.fn))
      w:add("if type(score) ~= 'number' or score ~= score then "
         .. "score, rest = to_score(score, %d) end", misorder.site(node))
      local list = w:made(("top%d"):format(stage), node, make_list, "pointer")
      local put = w:made(list .. "_put", node, make_list, "put")
      w:add("if C.mill_top_wants(%s, score) then %s(score, rest, %s, %s, %s) end", list, put,
         w.value, w.key or "nil", w.origin)
   end,

   head = function() return HEAD end,
}
