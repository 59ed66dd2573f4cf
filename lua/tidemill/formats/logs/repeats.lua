--- The option `repeats`: rsyslog writes one line for equal messages that follow each other.
---
---     message repeated 3 times: [ Failed password for root]
---
--- A flat_map after the source makes the records, so each has its own identity and dead letter.
local editions = require "tidemill.api.editions"
local records = require "tidemill.values.records"
local step_names = require "tidemill.api.step_names"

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
function M.follow(stream, given)
   local is_implied = given.repeats == nil and editions.follows("syslog_repeats")
   if not (given.repeats or is_implied) then return stream end
   local expanded = stream:flat_map(expand)
   local node = expanded.node
   node.title, node.released_as = step_names.of(stream.node), node.kind
   if not is_implied then return expanded end
   given.implies_repeats = true -- to names and states, the node is then a part of the source
   node.decodes, node.keeps_place, node.keeps_lineage = stream.node, true, true
   return expanded
end

return M
