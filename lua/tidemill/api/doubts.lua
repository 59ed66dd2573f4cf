--- Warnings about values that were processed, but perhaps not as the user wants. C logs each once
--- for all Lua states, lists it among the job's troubles, and is silent in tests
--- (engine/pipeline/data/doubts.h).
local abi = require "tidemill.abi"

abi.ffi.cdef "void mill_doubt(const char *topic, const char *text);"

local M = {}

---@param topic string only its first warning is given
---@param text string
function M.say(topic, text) abi.C.mill_doubt(topic, text) end

return M
