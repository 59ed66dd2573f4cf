--- The option `repeats`: rsyslog writes one line for equal messages that follow each other.
---
---     message repeated 3 times: [ Failed password for root]
---
--- A flat_map after the source makes the records, so each has its own identity and dead letter.
local records = require "tidemill.values.records"

local M = {}

local COUNT_MAX = 100000
local BEGINNING = "message repeated "

---@param e any a record of syslog
---@param emit fun(record: any)
local function expand(e, emit)
   local message = e.message
   local count, text
   if message:sub(1, #BEGINNING) == BEGINNING then
      count, text = message:match("^message repeated ([1-9]%d*) times: %[ ?(.*)%] *$")
   end
   if not count then
      emit(e)
   elseif tonumber(count) > COUNT_MAX then
      error(("repeats: a line can stand for at most %d messages"):format(COUNT_MAX), 0)
   else
      for _ = 1, tonumber(count) do emit(records.with(e, { message = text })) end
   end
end

---@param stream table of a source
---@param given table its options
---@return table stream
function M.follow(stream, given) return given.repeats and stream:flat_map(expand) or stream end

return M
