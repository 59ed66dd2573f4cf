--- Adds mill.transform to the table that scripts require.
local streams = require "tidemill.api.stream"

local M = {}

---@param mill table
function M.add(mill)
   function mill.transform(list, f, given)
      local batches = require "tidemill.operators.whole_batches.batches" -- few scripts need it
      return streams.new(batches.transform_all(list, f, given))
   end
end

return M
