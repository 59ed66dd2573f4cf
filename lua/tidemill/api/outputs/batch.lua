--- for_each_batch: a function of the script gets the rows of each batch (api/rows.lua).
local backlog = require "tidemill.api.outputs.backlog"
local options = require "tidemill.api.options"

local OPTIONS = backlog.schema { timeout = { type = "duration", default = "60s" } }

return function(f, given)
   options.check_function("for_each_batch", f)
   local checked = options.check("for_each_batch", OPTIONS, given)
   return {
      target = "", format = "rows", fn = f, gets_batches = true,
      settings = backlog.settings({ timeout_ms = checked.timeout }, checked),
   }
end
