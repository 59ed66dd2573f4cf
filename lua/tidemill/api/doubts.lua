--- Warnings about values that were processed, but perhaps not as the user wants. C logs each once
--- for all Lua states, lists it among the job's troubles, and is silent in tests
--- (engine/pipeline/data/doubts.h).
local abi = require "tidemill.abi"

local M = {}

---@param topic string only its first warning is given
---@param text string
function M.say(topic, text) abi.C.mill_doubt(topic, text) end

--- A warning about the script itself, for the start and for `lint`.
---@param place { job: table, line: string } such as a node
---@param text string
function M.at_start(place, text)
   table.insert(place.job.notes, place.line .. ": " .. text)
   table.insert(place.job.doubts, { line = place.line, text = text })
end

return M
