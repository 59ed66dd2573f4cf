--- `tidemill advance JOB [DURATION]` moves the clock of a job that runs with --clock manual.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"
local units = require "tidemill.api.units"

local counted = printing.counted

local M = {}

local NAMES_SHOWN = 4 -- an answer has one more name if the list goes on

--- Name the places of the unread input: " of a, b, c and more".
local function where_unread(names)
   if #names == 0 then return "" end
   local shown = math.min(#names, NAMES_SHOWN)
   return " of " .. table.concat(names, ", ", 1, shown) .. (#names > shown and " and more" or "")
end

--- Describe the answer to an advance in one line.
function M.describe(answer)
   local phrases = { "the clock is at " .. printing.time(answer.time) }
   phrases[2] = answer.batches == 0 and "no batch was due" or ("%s ran, with %s"):format(
      counted(answer.batches, "batch", "batches"), counted(answer.records, "record"))
   if answer.unread > 0 then
      phrases[#phrases + 1] = ("%s%s are not read yet"):format(printing.size(answer.unread),
         where_unread(answer.unread_in))
   end
   if answer.ended then phrases[#phrases + 1] = "the input has ended, and so has the job" end
   return table.concat(phrases, "; ")
end

--- Say how many records of the advance failed or were late; "" if there were no such records.
local function describe_rejects(answer)
   local phrases = {}
   if answer.failed > 0 then
      phrases[1] = counted(answer.failed, "record") .. " failed"
   end
   if answer.late > 0 then
      phrases[#phrases + 1] = counted(answer.late, "record was", "records were") .. " late"
   end
   return #phrases == 0 and "" or ("%s; %s says why"):format(table.concat(phrases, ", and "),
      answer.ended and "the job's log" or "`tidemill errors`")
end

--- @return table? request, string? err
local function request_of(options)
   local request = { batches = options.batches, lines = options.lines }
   if options.duration then
      local err
      request.ms, err = units.duration(options.duration)
      if not request.ms then
         return nil, ("advance: '%s' is not a duration: %s"):format(options.duration, err)
      end
   end
   return request
end

local function warn(text)
   if text ~= "" then engine.log("warn", text) end
end

--- @return integer exit code, string? message
function M.main(options)
   local request, err = request_of(options)
   if not request then return 2, err end
   local answer, code
   answer, err, code = engine.ask(options.data, "advance", request, warn)
   if not answer and err:find('does not know the request "advance"', 1, true) then
      return 3, "the job runs in an older tidemill, which has no manual clock; start the job again "
         .. "with this one, and --clock manual"
   end
   if not answer then return code, err end
   if options.json then printing.json(answer) else engine.log("info", M.describe(answer)) end
   warn(describe_rejects(answer))
   if answer.unpublished then
      return 1, ("%s; its rows wait in the data directory, and the job tries again by itself")
         :format(answer.unpublished)
   end
   return 0
end

return M
