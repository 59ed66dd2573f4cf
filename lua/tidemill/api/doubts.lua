--- Warnings about values that were processed, but perhaps not as the user wants. C logs each once
--- for all Lua states, lists it among the job's troubles, and is silent in tests
--- (engine/pipeline/data/doubts.h).
local abi = require "tidemill.abi"
local ignored = require "tidemill.api.ignored"

local M = {}

abi.ffi.cdef "double mill_doubt_first(const char *topic, double round, double value);"

---@param topic string only its first warning is given
---@param text string
function M.say(topic, text) abi.C.mill_doubt(topic, text) end

--- The first value that any worker has given for a topic.
---@param topic string
---@param value number? not negative; nil only asks
---@param batch_ms number? with it, each batch has a first value of its own
---@return number? first
function M.first(topic, value, batch_ms)
   local first = abi.C.mill_doubt_first(topic, batch_ms or 0, value or -1)
   return first >= 0 and first or nil
end

--- Whether any worker has first given another form for this topic.
---@param topic string
---@param form number
---@return boolean
function M.differs(topic, form) return M.first(topic, form) ~= form end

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
function M.is_ignored(plan, line)
   return is_commented(ignored.of_lines(plan.files, "T114"), line)
end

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
