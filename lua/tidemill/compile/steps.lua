--- Makes the steps of a job visible, for `tidemill peek` and `trace`: each stream that is wanted
--- also gets an output, whose rows are captured.
local graph = require "tidemill.compile.graph"
local stream = require "tidemill.api.stream"

local M = {}

--- Names of these outputs begin so; the number is that of the step's node.
M.PREFIX = "step-"

local function is_wanted(node, wanted)
   if node.output then return false end
   return wanted == "" or node.name == wanted or node.kind == wanted or graph.label(node) == wanted
end

--- @param wanted string a step's name, kind or label; "" for all
function M.add(job, wanted)
   local nodes, count = {}, 0
   local needed = graph.find_needed(job) -- the others do not run, and would change the sources
   for _, node in ipairs(job.nodes) do
      if needed[node] then nodes[#nodes + 1] = node end
   end
   for _, node in ipairs(nodes) do
      if is_wanted(node, wanted) then
         -- Windows without an aggregate give nothing yet.
         local ok, shown = pcall(function() return stream.new(node):to_stdout() end)
         if ok then
            shown:named(M.PREFIX .. node.id)
            count = count + 1
         end
      end
   end
   if count == 0 then
      local names = {}
      for _, node in ipairs(nodes) do
         if not node.output then names[#names + 1] = node.name or node.kind end
      end
      error(("the job has no step %q; it has: %s"):format(wanted, table.concat(names, ", ")), 0)
   end
end

return M
