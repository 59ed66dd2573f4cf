--- Warnings about values that were processed, but perhaps not as the user wants. C logs each once
--- for all Lua states, lists it among the job's troubles, and is silent in tests
--- (engine/pipeline/data/doubts.h).
local abi = require "tidemill.abi"
local ignored = require "tidemill.api.ignored"

local M = {}

abi.ffi.cdef "bool mill_doubt_differs(const char *topic, uint32_t form);"

---@param topic string only its first warning is given
---@param text string
function M.say(topic, text) abi.C.mill_doubt(topic, text) end

--- A topic keeps the first number that any worker gives it. Compare a number with that one.
---@param topic string
---@param form number 0 is never kept, so it asks whether the topic has a number
---@return boolean
function M.differs(topic, form) return abi.C.mill_doubt_differs(topic, form) end

--- A warning about the script itself, for the start and for `lint`, where its code is T114.
---@param place { job: table, line: string } such as a node
---@param text string
function M.at_start(place, text)
   table.insert(place.job.notes, place.line .. ": " .. text)
   table.insert(place.job.doubts, { line = place.line, text = text })
end

---@param has_comment fun(path: string, number: integer): boolean
---@param line string such as "job.lua:7"
---@return boolean
local function is_commented(has_comment, line)
   local path, number = line:match("^(.*):(%d+)$")
   return path ~= nil and has_comment(path, tonumber(number) or 0)
end

--- Whether a comment in a line of the script has asked to leave its warnings out.
---@param plan table
---@param line string
---@return boolean
function M.is_ignored(plan, line) return is_commented(ignored.of_lines(plan.files, "T114"), line) end

--- The notes of a plan, without those that a comment in their line has asked to leave out.
---@param plan table
---@return string[]
function M.notes_of(plan)
   local notes, is_meant, has_comment = {}, {}, ignored.of_lines(plan.files, "T114")
   for _, doubt in ipairs(plan.job.doubts) do
      is_meant[doubt.line .. ": " .. doubt.text] = is_commented(has_comment, doubt.line)
   end
   for _, text in ipairs(plan.notes) do
      if not is_meant[text] then notes[#notes + 1] = text end
   end
   return notes
end

return M
