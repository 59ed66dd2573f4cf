--- Methods that Spark's scripts call to save work or to keep data. They do nothing here, and
--- the first edition says so when the job starts.
local caller = require "tidemill.api.caller"
local editions = require "tidemill.api.editions"

local M = {}

local KEEPS = "a stream is computed once, however many operators read it"

M.OF_STREAM = { cache = KEEPS, persist = KEEPS }
M.OF_JOB = {
   remember = "operators keep the batches that they need",
   checkpoint = "each batch is stored when it is done",
}

--- Give a class these methods. They return their object.
---@param reasons table OF_STREAM or OF_JOB
---@param job_of function(object): its job
function M.install(class, reasons, job_of)
   for name, reason in pairs(reasons) do
      class[name] = function(self)
         local notes = job_of(self).notes
         notes[#notes + 1] = editions.hint(("%s at %s does nothing: %s"):format(name,
            caller.line(), reason))
         return self
      end
   end
end

return M
