--- state_snapshots: all keys of a map_with_state with their states, in each batch.
local groups = require "tidemill.api.stages.groups"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"

local HEAD = {
   calls = true, -- migrate
   write = function(w, node)
      groups.read_value(w)
      migration.write_value(w, node, "c", "v")
      w:unmark("v")
   end,
}

local methods = {}

function methods.state_snapshots(stream)
   local of = stream.node.stands_for or stream.node
   if of.kind ~= "map_with_state" then
      options.fail("state_snapshots: must come right after map_with_state, not after %s",
         step_names.of(of))
   elseif of.shown_by then
      options.fail("state_snapshots: the one at %s gives the same rows; keep its stream in a "
         .. "variable",
         of.shown_by.line)
   end
   of.shown_by = { keyed = true, shows = of, version = of.version, batch_scope = "whole" }
   -- What the function emits is not read, so the stage reads the calls themselves.
   return of.shown_by, setmetatable({ node = of, job = stream.job }, getmetatable(stream))
end

return {
   methods = methods,
   describe = function(node, plan)
      return { is_local = true, settings = { shows = plan.stage_of[node.shows] } }
   end,
   gather = function() end,
   head = function() return HEAD end,
}
