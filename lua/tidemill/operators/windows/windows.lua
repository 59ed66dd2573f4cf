--- Tumbling and sliding windows that keep one value for each key. operators/windows/methods.lua has
--- their methods.
local accumulators = require "tidemill.api.stages.accumulators"
local folds = require "tidemill.api.stages.folds"
local groups = require "tidemill.api.stages.groups"
local migration = require "tidemill.api.migration"
local panes = require "tidemill.api.stages.panes"
local ranks = require "tidemill.operators.windows.ranks"
local summary = require "tidemill.api.stages.summary"
local traced = require "tidemill.api.stages.traced"

local M = {}

--- Merge the group's parts into v.
local function merge(w, node)
   groups.read_value(w)
   w:enter(node)
   migration.write_value(w, node, "c", "v")
   if node.gathers then accumulators.merge(w, node) else groups.fold_by_function(w, node) end
end

local PARTS = {
   calls = true,

   write = function(w, node)
      panes.begin_window(w, node)
      merge(w, node)
      if node.gathers then accumulators.finish(w, node) end
   end,

   keep = {
      calls = true,
      write = function(w, node)
         merge(w, node)
         w:upvalue("keep_part", { kind = "runtime" })
         w:upvalue("null", { kind = "runtime" })
         w:add("if v == nil then v = null end keep_part(g, v)") -- nil would remove it
      end,
   },
}

local SUMMARIES = {
   calls = true,
   write = function(w, node)
      panes.begin_window(w, node)
      summary.finish(w, node)
   end,
}

--- C has merged the parts, unless functions of the script change some of them first.
local RANKED = {
   calls = true,
   write = function(w, node)
      if node.migration then return PARTS.write(w, node) end
      panes.begin_window(w, node)
      ranks.read(w, node)
   end,
   keep = PARTS.keep,
}

--- Parts are merged by functions or by C. Sessions have the same heads.
function M.head(node)
   if node.ranked then return RANKED end
   if node.parts then return SUMMARIES end
   return node.combine == "lua" and PARTS or panes.MERGED
end

--- Add the value in hand to the slot of its key.
function M.add(w, node, t)
   if node.parts then return summary.add(w, t, node) end
   (node.ranked and ranks.add or node.gathers and accumulators.add or folds.write)(w, t, node)
end

function M.describe(node, plan)
   return {
      has_state = true, has_table = true, summary = node.parts, bound = panes.bound(node),
      settings = panes.describe_keys({
         updates = node.window.emit == "update", merges_itself = node.built_in ~= nil,
         emits_if_empty = node.emits_if_empty or false,
         best_count = node.ranked and node.n or nil, is_filled = node.is_filled,
         keeps_list = node.built_in == "list" or nil,
         keeps_set = node.built_in == "distinct" or nil,
         follows_input = traced.follows_input(node), may_begin_late = node.merges_windows or nil,
      }, node, plan),
   }
end

--- A list or top keeps values of the script in entries of its own.
function M.migration(linker, node, f)
   return node.built_in and accumulators.migrate_values(linker, f) or f
end

--- fill = "previous" keeps results in the state of its window, with the names of their fields.
function M.lineage(t, node, row)
   local given = traced.lineage(t, node, row)
   for _, part in ipairs(node.repeats_results and node.parts or {}) do
      t:keeps("result", t.terms.symbol(part.name))
   end
   return given
end

function M.gives_changes(node) return node.window.is_endless end

M.takes_bytes = panes.takes_bytes

function M.gather(w, node, t)
   panes.enter(w, node, t)
   if not node.shared_key then panes.add_in_c(w, node, t) end
   local key = w.key
   w.key = node.is_grouped and key .. "[1]" or node.shared_key or key
   panes.find_slot(w, node, t)
   w.key = key
   panes.add(w, node, t, M.add)
end

return M
