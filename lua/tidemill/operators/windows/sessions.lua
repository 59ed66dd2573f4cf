--- Sessions: windows that end when their key has no record for some time.
--- operators/windows/methods.lua has the methods.
local panes = require "tidemill.api.stages.panes"
local windows = require "tidemill.operators.windows.windows"

local WITHDRAWN = 2 -- enum window_result

--- A group may be the null of a session that was merged away, which no function gets.
local function head(node)
   local own = windows.head(node)
   if not node.nulls_from or not own.calls then return own end
   return {
      calls = true, keep = own.keep,
      write = function(w)
         w:enter(node)
         w:add("local result if g.left ~= %d then", WITHDRAWN)
         own.write(w, node)
         w:add("result = v end local v = result")
         panes.begin_window(w, node)
      end,
   }
end

return {
   describe = windows.describe,
   lineage = windows.lineage,
   gives_changes = true,
   takes_bytes = panes.takes_bytes,

   gather = function(w, node, t)
      panes.enter(w, node, t, w.time)
      panes.add_in_c(w, node, t)
      panes.find_slot(w, node, t)
      panes.add_with_time(w, node, t, windows.add)
   end,

   head = head,
   migration = windows.migration,
}
