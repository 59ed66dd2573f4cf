--- job:poll_http.
---
--- Each of these counters in `stats` comes with a warning:
---
---     missed_pages       an answer seems to have more pages, but the options lead to none
---     missed_records     a record has appeared among the older ones of a list that is not
---                        remembered whole. This is a lower bound, since a deletion hides one
---     shifted_pages      none of the remembered records is listed any more, the pages have
---                        shifted past them, or a backlog cannot go on from its last 500
---     stuck_pages        one cursor value fills a page; the job goes on after that value
---     short_overlaps     more records came within `overlap` than the job remembers
---     unordered_pages    the API ignores `parameter`, or the list shows no order
---     expired_pages      a poll had to go back because a token has expired
---     empty_pages        100 empty pages in a row name a next one
---     edited_records     a record was edited in its place, and is not given again
---     equal_records      records with the same text may have been taken for each other
---     repeated_records   a record is given again: it was edited and there is no `key`, or it is
---                        one of the last 500 texts that have left the list or were replaced
---     stale_versions     an old version has come after a newer one
---     changed_last_rows  the last records that were read have all changed or are gone
---
--- With `key`, a cursor whose name has "creat" or "insert" is not a time of change. A field that
--- differs in each answer, such as an age, is left out when records are compared. In a list that is
--- not remembered whole and has page numbers or offsets, deleting more than two pages of records
--- between two polls can hide new ones.
local answers = require "tidemill.connectors.poll_http.answers"
local editions = require "tidemill.api.editions"
local hearing = require "tidemill.connectors.poll_http.hearing"
local http = require "tidemill.api.http"
local passes = require "tidemill.connectors.poll_http.passes"
local positions = require "tidemill.connectors.poll_http.positions"
local reunion = require "tidemill.connectors.poll_http.reunion"
local shipped = require "tidemill.connectors.lua.shipped"

local mill = shipped.mill

local PAGING_DIGITS = 14
local ROUNDS_BETWEEN_HEARINGS = 10 -- of a list whose last records are gone
local STATUS_PAGES_MAX = 1000

--- What a source knows since its start. Unlike `net.state`, it outlives a failure.
---@class tidemill.PollMemory
---@field round integer how many polls have ended
---@field polled tidemill.PolledApi? it may hold records back
---@field hearing tidemill.Hearing? it is due, runs, or has not been concluded
---@field next_hearing integer? the round from which a pass without new records may ask for one
---@field has_begun boolean? `read` has been called
---@field was_cut_off boolean? the server could not be reached, and may have been replaced

local memories = setmetatable({}, { __mode = "k" })

---@param net table
---@return tidemill.PollMemory
local function memory_of(net)
   memories[net] = memories[net] or { round = 0 }
   return memories[net]
end

---@param o table
local function check_paging(o)
   local named = o.next or o.next_header
   if o.next and o.next_header then
      error("give only one of next and next_header", 0)
   elseif o.parameter and not (o.cursor or named) then
      error("parameter needs cursor, next or next_header to say where its value comes from", 0)
   elseif o.next_parameter and not (named and o.cursor) then
      error("next_parameter needs cursor, and next or next_header; else write parameter", 0)
   end
end

---@param o table
local function check(o)
   check_paging(o)
   local has_identity = o.cursor or o.key
   if o.repeats and has_identity then
      error("repeats gives each answer whole, so it takes neither cursor nor key", 0)
   end
   http.check_oauth("its login", o)
   o.paging = o.parameter and (o.cursor or "")
      or mill.sha256(o.url):sub(1, PAGING_DIGITS) .. (o.cursor or "")
   local is_list = has_identity or next(mill.pick(o, "records", "next", "next_header"))
   if o.repeats == nil and not is_list then
      o.reads_each_status = editions.follows("status_pages")
   end
end

--- Give all records of all pages, without a position.
---@param o table
---@param net table
---@param give function
local function read_status(o, net, give)
   local request = {}
   for _ = 1, STATUS_PAGES_MAX do
      local page = answers.ask(o, net, request)
      give(page.records)
      if page.advice then net.warn("missed_pages", page.advice) end
      if not page.next or page.has_more == false then return end
      request = page.next
   end
   net.fail(("with repeats, an answer can have at most %d pages"):format(STATUS_PAGES_MAX))
end

--- The source as the last call has left it, unless the engine has chosen another position.
---@param o table
---@param position table?
---@param net table
---@return tidemill.PolledApi
local function resume(o, position, net)
   local memory = memory_of(net)
   local s, heard = net.state.polled or memory.polled, memory.hearing
   if not s or heard or s.number ~= (position and position.number or 0) then
      s = passes.open(o, net, position)
   end
   if heard and heard.testimony and position then hearing.conclude(s, heard, memory.round == 0) end
   if heard then s:trust() end
   s.o, s.may_miss_known = o, memory.round < (memory.next_hearing or 0)
   net.state.polled, memory.polled, memory.hearing = s, nil, nil
   memory.has_begun, memory.was_cut_off = true, false
   return s
end

---@param o table
---@param position table?
---@param net table
---@param give function
local function read(o, position, net, give)
   if o.repeats then
      read_status(o, net, give)
      return net.sleep(o.every)
   end
   local memory, s = memory_of(net), resume(o, position, net)
   local ok, failure = pcall(s.catch_up, s, give, memory.round + 1)
   if not ok then
      memory.polled = reunion.holds_back(s.pass, 0) and not s.needs_hearing and s or nil
      memory.was_cut_off = not answers.is_from_server(tostring(failure))
      error(failure, 0)
   end
   if s.needs_hearing then
      net.state.polled, memory.hearing = nil, { is_urgent = true }
      memory.next_hearing = memory.round + ROUNDS_BETWEEN_HEARINGS
      return net.pause(0) -- `recognize` comes next
   end
   memory.round = memory.round + 1
   net.sleep(o.every)
end

--- A pass through a list with the newest first meets all witnesses, so it needs no hearing before
--- it. A pass that was interrupted will not meet them again.
---@param s tidemill.PolledApi
---@param memory tidemill.PollMemory
---@return boolean
local function is_hearing_due(s, memory)
   if not reunion.can_skip(s) or memory.has_begun and not memory.was_cut_off then return false end
   if s.pass then return not reunion.is_waiting(s.pass) end
   return not memory.has_begun and (s.api.order ~= "falling" or s:is_by_value())
end

---@param o table
---@param position table
---@param net table
---@return boolean|"suspect"|nil is_same
---@return string? why
local function recognize(o, position, net)
   if net.state.polled or o.repeats or not positions.fits(o, position) then return nil end
   local memory, s = memory_of(net), passes.open(o, net, position)
   if not (s.witnesses[1] and s.api.is_list) then return nil end
   local is_same_server = position.server == positions.server_of(o)
   if not memory.hearing and is_same_server and not is_hearing_due(s, memory) then return nil end
   local last = memory.hearing or {}
   memory.hearing = last.testimony and { is_urgent = last.is_urgent } or last
   return hearing.hold(s, memory.hearing, is_same_server)
end

return shipped.source("poll_http",
   { name = "poll_http", check = check, read = read, recognize = recognize })
