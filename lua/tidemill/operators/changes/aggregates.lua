--- running(), windows and top_keys of changing rows (engine/operators/changes/aggregates.c and
--- sessions.c). The room operators/windows has the methods, and makes the nodes.
---
--- Where 0.3.0 had such an operator, its node keeps that kind of stage in `former_stage`. If the
--- store's state was built by it, the node loses `reads_changes` when its loops are made.
local accumulators = require "tidemill.api.stages.accumulators"
local groups = require "tidemill.api.stages.groups"
local expiry = require "tidemill.operators.changes.expiry"
local history = require "tidemill.operators.changes.history"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local panes = require "tidemill.api.stages.panes"
local parts = require "tidemill.operators.changes.parts"
local rows = require "tidemill.operators.changes.rows"
local stages = require "tidemill.api.stages"
local summary = require "tidemill.api.stages.summary"
local traced = require "tidemill.api.stages.traced"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"
local window_zones = require "tidemill.api.window_zones"

local M = {}

---@param node table
---@return boolean
local function folds(node) return parts.of(node)[1].kind == "fold" end

--- What decides the items of a row, and the result of a group.
---@param node table
---@return table
local function computes_of(node)
   local list = { parts.tags(node), node.n or 0, node.ties or false, node.as_list or false }
   for _, part in ipairs(parts.of(node)) do
      list[#list + 1] = { part.fn or false, part.asked and part.asked.numbers }
   end
   local acc = node.acc or {}
   list[#list + 1] = { acc.init or false, acc.add or false, acc.merge or false, acc.result }
   list[#list + 1] = window_zones.function_of(node)
   return list
end

--- A group's rows are taken back one by one, so it cannot be forgotten.
---@param input table
---@param is_released boolean
local function refuse_ttl(input, is_released)
   local text = "running: %s gives rows that change, and a key stays for as long as it has rows, "
      .. "so ttl has no effect. Remove it; to delete old rows from all results, give latest() a ttl"
   if not is_released then options.fail(text, input.changes.from) end
   inference.refuse(input.job, "running_versions", text, input.changes.from)
end

--- Describe the results of a window, which corrects them for as long as its rows can change.
---@param node table
---@param input table
---@param is_released boolean
local function adapt_window(node, input, is_released)
   local for_ms = node.window.correct_for or input.changes.for_ms
   node.window = values.copy(node.window)
   node.window.correct_for = for_ms > 0 and math.min(for_ms, rows.FOREVER_MS) or nil
   if for_ms > 0 or node.window.emit == "update" then
      node.changes = {
         for_ms = rows.changes_for(node.window, for_ms), is_released = is_released and for_ms == 0,
      }
   end
   node.nulls_from = is_released and node.merges_windows and for_ms > 0 and node or nil
end

--- Turn the node of an aggregate into one that reads the changing rows of another node.
---@param node table with its kind of stage for events
---@param input table
---@param is_new boolean? whether 0.3.0 refused it after any changing rows
function M.adapt(node, input, is_new)
   local is_endless = node.window.is_endless
   local is_released = not is_new and inference.passes_for_events(input)
      and (is_endless or input.event ~= nil)
   inference.need_withdrawals(input)
   if is_released then node.former_stage, node.review = node.stage, history.review_aggregate end
   node.stage = node.merges_windows and "changing_sessions" or "changing_aggregates"
   node.reads_changes, node.computes = true, computes_of(node)
   node.expires_late = expiry.doubt(input, "the aggregate at %s loses it", node.window)
   if not is_endless or parts.use_time(node) then inputs.keep_row_times(input) end
   if not is_endless then return adapt_window(node, input, is_released) end
   if node.ttl then refuse_ttl(input, is_released) end
   node.changes = { for_ms = math.huge, is_released = is_released }
   node[is_released and "row_time" or "event"] = inference.time_of(input)
end

--- Whether a node's groups outlast the rows of its input. A window that only regroups those of its
--- input expires with them.
---@param node table
---@return boolean
local function outlasts_input(node)
   return node.window.is_endless or not traced.follows_input(node)
end

--- Whether results depend on rows that a refresh does not give again.
---@param node table
---@return true?
local function outlives_rows(node)
   local changes = node.input.changes
   local may_settle = changes.has_events or changes.for_ms < math.huge
   return may_settle and outlasts_input(node) or nil
end

--- Whether a node is to be told of rows that become final.
---@param node table
---@return true?
local function drops_final_rows(node)
   return outlasts_input(node) and not node.merges_windows and parts.drop_final_rows(node) or nil
end

---@param node table
---@return table
function M.describe(node)
   local window, acc = node.window, node.acc or {}
   local has_windows = not window.is_endless and not node.merges_windows
   local waits = has_windows and window.emit ~= "update"
   node.wants_settled = drops_final_rows(node) -- later steps have asked for times by now
   return {
      has_state = true, hashed = folds(node) and { fold_hash = { node.fn or acc.add, acc.init } },
      bound = window.is_endless and outlives_rows(node)
         and { advice = "it keeps each key after its rows are final: group by a window instead" }
         or nil,
      settings = {
         parts = parts.tags(node), top_count = node.n, has_ties = node.ties,
         drops_final_rows = node.wants_settled,
         fold_version = node.version, expires_late = node.expires_late,
         expires = has_windows, waits = waits, has_deadlines = node.merges_windows,
         closes = waits or has_windows and not window.correct_for,
         outlives_rows = outlives_rows(node), may_begin_late = node.merges_windows or nil,
      },
   }
end

M.gives_changes = true
M.lineage = traced.lineage

--- Write the first window of the row in hand into p and e, and how many it is in into n.
---@param w table
---@param node table
---@param stage integer
local function find_windows(w, node, stage)
   local window = node.window
   if window.is_endless or node.merges_windows then
      w:add("local p, e, n = 0, 0, 1")
   elseif window.zone then
      w:add("local p, e, n = %s, %s, 1", panes.find_period(w, node, stage))
   else
      w:add("local n = math_floor((%s - %d) / %d) + 1", w.time, window.size, window.slide)
      w:add("local p = n * %d local e = p + %d", window.slide, window.size)
      w:add("n = math_floor(%s / %d) - n + 1", w.time, window.slide)
      w:constant("math_floor", math.floor)
   end
end

---@param w table
---@param node table
---@param stage integer
function M.gather(w, node, stage)
   local needs_time = node.keeps_time or not node.window.is_endless or parts.use_time(node)
   find_windows(w, node, stage)
   for i, part in ipairs(node.parts or {}) do
      if part.field and not part.is_declared then -- without `field`, such a row is a dead letter
         unseen_fields.write(w, node, part.fn, w.value, "part" .. i,
            "so none counts in its aggregate")
      end
   end
   w:add("if %s(%s, %s, %s, p, e, n, %s) then cnt[%d].lacking = cnt[%d].lacking + 1 end",
      w:made("add" .. node.id, node, parts.make, "add"), w.key, w.value, needs_time and w.time or 0,
      w.origin, node.id, node.id)
end

---@param w table
---@param node table
local function write_result(w, node)
   if node.window.is_endless then rows.read_time(w, node) else panes.begin_window(w, node) end
   w:enter(node)
   if node.parts then return summary.finish(w, node) end
   groups.read_value(w, node)
   if node.finish_list then
      w:add("v = %s(v)", w:constant("finish" .. node.id, node.finish_list))
   elseif node.acc then
      accumulators.merge(w, node)
      accumulators.finish(w, node)
   elseif folds(node) then
      groups.fold_by_function(w, node)
   end
end

--- Make the function that brings the folded value of final rows into the script's form.
---@param node table
---@return table made
local function make_renew(_, node)
   local function renew(old, k, version)
      local migrate = node[version < node.version and "migrate" or "migrate_back"]
      local reach = migration.reach_of(migrate)
      if reach == "none" or reach == "next" and math.abs(version - node.version) > 1 then
         error(("the closed windows have a state of version %d; give a migrate that takes the "
            .. "version as its third argument"):format(version), 0)
      end
      local new = migrate(old, k, version)
      if new == nil then error("returned nothing", 0) end
      return new
   end
   return { renew = renew }
end

--- Fold the rows of a bucket, or final rows (engine/operators/changes/fold.h).
---@param w table
---@param node table
local function write_bucket(w, node)
   if not folds(node) then return end
   w:enter(node)
   if node.acc then
      w:add("local v, from = nil, g.first")
      w:add("if g.left ~= 0 then v, from = value_of(cells[from]), from + 1")
      w:add("else v = %s(k) end", w:constant("init" .. node.id, node.acc.init))
   else
      groups.read_value(w)
   end
   w:add("if g.left ~= 0 and g.left ~= %d then v = %s(v, k, g.left) end", node.version,
      w:made("renew" .. node.id, node, make_renew, "renew"))
   if node.acc then
      w:add("for p = from, g.first + g.count - 1 do")
      w:add(groups.note_state(w, "v"))
      w:add("local b = %s(v, value_of(cells[p]), k)", w:constant("fold" .. node.id, node.acc.add))
      w:add("if b ~= nil then v = b end end")
   else
      groups.fold_by_function(w, node)
   end
   w:add("if v == nil then v = %s end %s(g, v)", w:upvalue("null", { kind = "runtime" }),
      w:upvalue("keep_part", { kind = "runtime" }))
end

---@param node table
---@return table
function M.head(node)
   local former = node.former_stage and stages.KINDS[node.former_stage].head(node) or {}
   local function either(own, other)
      local function write(w) (node.reads_changes and own or other)(w, node) end
      return { calls = true, write = write }
   end
   local head = either(write_result, former.write)
   if folds(node) or former.keep then
      head.keep = either(write_bucket, former.keep and former.keep.write)
   end
   return head
end

return M
