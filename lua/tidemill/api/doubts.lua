--- Warnings about values that were processed, but perhaps not as the user wants. C logs each once
--- for all Lua states, lists it among the job's troubles, and is silent in tests
--- (engine/pipeline/data/doubts.h).
local abi = require "tidemill.abi"
local ignored = require "tidemill.api.ignored"

local M = {}

---@param topic string only its first warning is given
---@param text string
function M.say(topic, text) abi.C.mill_doubt(topic, text) end

--- A warning about the script itself, for the start and for `lint`, where its code is T114.
---@param place { job: table, line: string } such as a node
---@param text string
function M.at_start(place, text)
   table.insert(place.job.notes, place.line .. ": " .. text)
   table.insert(place.job.doubts, { line = place.line, text = text })
end

--- The notes of a job that a comment in their line has asked to leave out.
---@param job table
---@param files {path: string, text: string}[]?
---@return table<string, true>
function M.ignored_notes(job, files)
   local notes, is_ignored = {}, ignored.of_lines(files, "T114")
   for _, doubt in ipairs(job.doubts) do
      local path, number = doubt.line:match("^(.*):(%d+)$")
      if path and is_ignored(path, tonumber(number) or 0) then
         notes[doubt.line .. ": " .. doubt.text] = true
      end
   end
   return notes
end

return M
