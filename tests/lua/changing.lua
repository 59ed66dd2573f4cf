--- Streams of changing rows, for the specs of the operators that read them.
local half = require "half"

local M = {}

local HEAD = 'local function f() end local keyed = values:event_time("t"):map_to_pair(f) '
   .. 'local function rows() return keyed:latest() end '
   .. 'local function totals() return keyed:running():sum() end '
   .. 'local function counts() return keyed:tumbling("1m", { correct_for = "1h" }):count() end '
   .. 'local function sessions() return keyed:session("1m", { correct_for = "1h" }):count() end '
   .. 'local function updated() return keyed:tumbling("1m", { emit = "update" }):count() end '
   .. 'local function closed() return keyed:tumbling("1m"):count() end '

--- The last node of a script.
function M.node(text) return half.last_node(HEAD .. text) end

--- The plan of a script, which must have an output.
function M.plan(text) return half.plan(HEAD .. text) end

--- The fields that the first join of a script keeps, which ends in a stream; or "whole".
function M.kept_fields(text)
   for _, stage in ipairs(M.plan(text .. ":to_stdout()").stages) do
      if stage.node.stage == "changing_join" then
         return require("tidemill.compile.kept_fields").show(stage.node) or "whole"
      end
   end
end

--- The warnings of a script, in one text.
function M.notes(text) return table.concat(M.node(text).job.notes, "\n") end

--- Check that a script is refused with a message that matches a pattern.
function M.is_refused(text, pattern)
   local message = tostring(half.failure(M.node, text))
   assert(message:find(pattern), text .. ": " .. message)
end

--- The kinds of the stages of a script, in one text.
function M.stages(text)
   local kinds = {}
   for _, node in ipairs(M.node(text).job.nodes) do kinds[#kinds + 1] = node.stage end
   return table.concat(kinds, " ")
end

return M
