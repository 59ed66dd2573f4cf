--- One run of a connector with given faults. A trial stands between the engine's session and the
--- server. Each call is a point at which a fault can strike.
---
--- A life is the job from a start to a kill. It is a coroutine, which a kill leaves suspended: so
--- no pcall of the connector sees the kill, and none of its code runs afterwards.
local faults = require "tidemill.connectors.kit.faults"
local variants = require "tidemill.connectors.kit.variants"

local M = {}

local CALLS_MAX = 10000
local FAILURES_MAX = 10
local DOWN_CALLS, DOWN_FAILURES = 12, 5 -- more than a connector is likely to try by itself
local RECOVERY_MS = 1000
local POLL_MS = 20
local BROKEN = "the test has broken the connection"

--- What the engine does around a source or an output.
---@class tidemill.KitRole
---@field live fun(use: table, call: function) one life; it returns when all work is done
---@field calls table<string, function> the calls of a session that the engine answers
---@field has_unsynced fun(): boolean
---@field restart fun(loses_unsynced: boolean)
---@field rows fun(): string[] what has arrived
---@field on_wait function?
---@field read_page (fun(body: string): integer[], function)? of a source: as pages.read

---@class tidemill.KitTrial
---@field faults table<string, string> by the id of the point
---@field variant tidemill.KitVariant
---@field backend function answers the calls of the network
---@field is_real boolean
---@field patience_ms number
---@field clock fun(): number seconds
---@field control table has the time for os.time and mill.now
---@field now_ms number when the trial began, plus the time that the connector has slept
---@field role tidemill.KitRole
---@field points { id: string, [integer]: string }[] the faults that were possible at each point
---@field events tidemill.KitEvent[]
---@field stuck string? why the job would not get on
---@field mistake string? an error in the test's own code
---@field page_max integer the most records that an answer has had
---@field newest integer the last place in `reads` that an answer has had
---@field has_received boolean?
---@field has_left_bytes boolean? in the last read since a source has waited
---@field is_full boolean? the server has no room, until the connector has heard of it
---@field down_calls integer? that fail yet; an outage also ends when a source has caught up
---@field down_status integer? which requests get meanwhile
---@field sockets table<integer, { held: string, is_silent: boolean? }> those that are open
local Trial = {}
Trial.__index = Trial

---@param fields table up to now_ms
---@return tidemill.KitTrial
function M.new(fields)
   fields.points, fields.events, fields.sockets, fields.counts = {}, {}, {}, {}
   fields.call_count, fields.failure_count, fields.began = 0, 0, fields.clock()
   fields.variant, fields.page_max, fields.newest = fields.variant or variants.PLAIN, 0, 0
   fields.control.time_ms = fields.now_ms
   return setmetatable(fields, Trial)
end

--- Move the clocks that the connector sees.
---@param ms number
---@return integer now
function Trial:pass(ms)
   local real_ms = self.is_real and (self.clock() - self.began) * 1000 or 0
   self.now_ms = self.now_ms + ms
   self.control.time_ms = math.floor(self.now_ms + real_ms)
   return self.control.time_ms
end

---@param text string what the engine does
function Trial:note(text)
   if not self.ending then self.events[#self.events + 1] = { name = text } end
end

--- End the life. Where it cannot yield, as in a callback of gsub, all its further calls fail.
---@param ending "kill"|"cut"|"end"
function Trial:halt(ending)
   self.ending = self.ending or ending
   if coroutine.running() == self.life then pcall(coroutine.yield) end
end

---@param why string
function Trial:give_up(why)
   if not self.ending then self.stuck = why end
   self:halt("end")
end

--- Call a function of the test. Its error must not look like a failure of the server.
---@param f function
---@return any, any
function Trial:ask(f, ...)
   local ok, result, err = pcall(f, ...)
   if ok then return result, err end
   self.mistake = self.mistake or tostring(result)
   self:halt("end")
   return nil, BROKEN
end

--- Give a real server some time. Returns false once the test's patience is used up.
---@return boolean
function Trial:wait()
   self.deadline = self.deadline or self.clock() + self.patience_ms / 1000
   if not self.is_real or self.ending or self.clock() >= self.deadline then return false end
   self.backend("sleep", { ms = POLL_MS })
   return true
end

--- A function of the connector has failed. Returns if the engine should try again.
---@param message string
function Trial:fail(message)
   if self.ending then return self:halt(self.ending) end
   self:note(message:find(BROKEN, 1, true) and "the connector raises that error"
      or "the connector raises: " .. message:match("[^\n]*"))
   self:pass(self.variant.recovery_ms or RECOVERY_MS)
   self.failure_count = self.failure_count + 1
   if self.failure_count >= DOWN_FAILURES then self.down_calls = nil end
   if self.failure_count >= FAILURES_MAX and not self:wait() then
      self:give_up("it fails again and again: " .. message)
   end
end

function Trial:disconnect()
   self.sockets = {}
   self:ask(self.backend, "reset", {})
end

--- Name a point so that other trials find it. Its number among all calls would not do: the bytes of
--- a real server come in other pieces each time.
---@param name string
---@return string id such as "write 3"
function Trial:identify(name)
   if name == "receive" then name = ("write %d, receive"):format(self.counts.write or 0) end
   self.counts[name] = (self.counts[name] or 0) + 1
   return name .. " " .. self.counts[name]
end

--- Begin a point.
---@param name string
---@param request table?
---@return tidemill.KitEvent event with the fault that is planned
---@return string[] possible the faults to try here, for the caller to fill in
function Trial:begin(name, request)
   local possible = { id = self:identify(name) }
   local event = { name = name, request = request, fault = self.faults[possible.id] }
   self.events[#self.events + 1], self.points[#self.points + 1] = event, possible
   return event, possible
end

--- For a fake server: whether it takes the next row.
---@return boolean
function Trial:has_room()
   if self.ending or self.is_full then return not self.is_full end
   local event, possible = self:begin("the server gets a row")
   if self.variant.faults ~= "none" then possible[1], possible[2] = "declined", "full" end
   if not event.fault then self.events[#self.events] = nil end
   self.is_full = event.fault == "full"
   return not event.fault
end

--- Let a page end early, if it can.
---@param body string
---@param fault string?
---@param possible string[]
---@return string body
function Trial:shorten(body, fault, possible)
   local places, cut = self.role.read_page(body)
   local count = #places
   self.page_max = math.max(self.page_max, count)
   for i = 1, self.variant.faults ~= "none" and math.min(#places - 1, #faults.SHORT) or 0 do
      if places[i + 1] > self.newest then
         possible[#possible + 1] = faults.SHORT[i]
         count = fault == faults.SHORT[i] and i or count
      end
   end
   self.newest = math.max(self.newest, places[count] or 0)
   return count < #places and cut(count) or body
end

--- Like shorten, for the result of any call. A header may tell where the next page begins.
---@param event tidemill.KitEvent
---@param possible string[]
function Trial:shorten_result(event, possible)
   local result = event.result
   if not (result and self.role.read_page) then return end
   if event.name == "query" then
      event.result = self:shorten(result, event.fault, possible)
   elseif event.name == "http" and result.status == 200 and not next(result.headers) then
      result.body = self:shorten(result.body, event.fault, possible)
   end
end

--- The faults that need code of their own. Each returns the call's result.
---@type table<string, fun(self: tidemill.KitTrial, event: tidemill.KitEvent, act: function): any>
local SPECIAL = {}

function SPECIAL.void(self) return true, self:disconnect() end

function SPECIAL.down(self)
   self.down_calls = DOWN_CALLS
   return self:disconnect()
end

function SPECIAL.overloaded(self)
   self.down_calls, self.down_status = DOWN_CALLS, 503
   return faults.answer(self.down_status)
end

function SPECIAL.silent(self, event)
   self.sockets[event.request.socket].is_silent = true
   return true
end

--- An error of the fake server counts as its way to hang up.
function SPECIAL.torn(self, event, act)
   local request, result = event.request, true
   if event.name == "receive" then
      result = self:ask(act, event.name, request)
      local line_end = event.fault == "last_line" and result and result:find("\n[^\n]+\n?$")
      result = result and result:sub(1, line_end or math.ceil(#result / 2))
   else
      local half = request.bytes:sub(1, math.floor(#request.bytes / 2))
      pcall(act, "write", { socket = request.socket, bytes = half })
   end
   pcall(self.backend, "close", { socket = request.socket })
   self:disconnect()
   return result
end

SPECIAL.last_line = SPECIAL.torn

--- Add the faults that a call can have, whatever its result is.
---@param possible string[]
---@param name string
function Trial:add_faults(possible, name)
   for i, fault in ipairs(faults.OF_CALLS[name] or {}) do possible[i] = fault end
   -- A source may wait for ever on a quiet connection.
   if name == "write" and not self.role.read_page then possible[#possible + 1] = "silent" end
end

--- Let a call reach the server, unless its fault keeps it away.
---@param event tidemill.KitEvent
---@param act function?
---@return string? err
function Trial:act(event, act)
   local fault, err = faults.ALL[event.fault] or {}, nil
   if act and event.fault ~= "before" and (not fault.status or fault.takes_effect) then
      event.result, err = self:ask(act, event.name, event.request)
   end
   if fault.status then event.result, err = faults.answer(fault.status), nil end
   return err
end

local BREAKS = { before = true, after = true, kill = true, cut = true }

--- Do something, or let the fault strike that is planned for this point.
---@param name string
---@param request table?
---@param act function?
---@return any result, string? err
function Trial:point(name, request, act)
   local event, possible = self:begin(name, request)
   local fault, has_faults = event.fault, self.variant.faults == "all"
   if has_faults then self:add_faults(possible, name) end
   self.is_full = self.is_full and name == "write"
   if SPECIAL[fault] then return SPECIAL[fault](self, event, act), BROKEN end
   local err = self:act(event, act)
   if has_faults then
      possible[#possible + 1] = "kill"
      possible[#possible + 1] = self.role.has_unsynced() and "cut" or nil
   end
   self:shorten_result(event, possible)
   if not BREAKS[fault] then return event.result, err end
   if fault == "kill" or fault == "cut" then self:halt(fault) else self:disconnect() end
   return nil, BROKEN
end

--- Time passes at once.
---@param ms number
---@param has_caught_up boolean?
function Trial:sleep(ms, has_caught_up)
   self:pass(ms)
   if has_caught_up then self.down_calls = nil end
   if self.role.on_wait then self.role.on_wait(has_caught_up) end
end

--- The calls that no fault strikes.
---@type table<string, fun(self: tidemill.KitTrial, request: table): any, string?>
local QUIET = {
   figure = function() return true end,
   reset = function(self) return true, self:disconnect() end,
   sleep = function(self, request) return true, self:sleep(request.ms, request.has_caught_up) end,
   now = function(self) return self:pass(0) end,
   secret = function(self, request)
      self.has_secrets = self.is_real
      return self.backend("secret", request)
   end,
   close = function(self, request)
      if not self.sockets[request.socket] then return true end
      self.sockets[request.socket] = nil
      return self:ask(self.backend, "close", request)
   end,
}

--- The next piece of the bytes that a socket holds back.
---@param socket { held: string }
---@return string
function Trial:take_piece(socket)
   local piece = socket.held:sub(1, assert(self.variant.piece_size)(socket.held))
   socket.held = socket.held:sub(#piece + 1)
   self.has_left_bytes = socket.held ~= ""
   return piece
end

--- Answer a call of the session.
---@param name string
---@param request table
---@return any result, string? err
function Trial:call(name, request)
   local socket = name == "receive" and self.sockets[request.socket]
   if socket and socket.held ~= "" and not self.ending then return self:take_piece(socket) end
   self.call_count = self.call_count + 1
   if self.call_count > CALLS_MAX then
      self:give_up(("it is not done after %d calls"):format(CALLS_MAX))
   end
   if self.ending then
      self:halt(self.ending)
      return nil, BROKEN
   end
   if QUIET[name] then return QUIET[name](self, request) end
   return self:reach(name, request)
end

--- Answer a call on a connection whose other end is gone without a word.
---@param name string
---@param request table
---@return any result, string? err
function Trial:stay_silent(name, request)
   if name == "start_tls" then return nil, BROKEN end
   if name == "receive" then self:sleep(request.timeout) end
   return name == "write" or ""
end

--- What the connector gets of the bytes that have come.
---@param socket { held: string }
---@param bytes string
---@param timeout number
---@return string
function Trial:receive(socket, bytes, timeout)
   if bytes == "" then self:sleep(self.is_real and 0 or timeout) end
   self.has_received = self.has_received or #bytes > 1
   if not self.variant.piece_size then return bytes end
   socket.held = bytes
   return self:take_piece(socket)
end

---@param name string of a call
---@return boolean
function Trial:is_down(name)
   if self.down_status and name ~= "http" then return false end
   return self.down_calls ~= nil and faults.OF_CALLS[name] ~= nil
end

--- Answer a call during an outage.
---@param name string
---@return any result, string? err
function Trial:stay_down(name)
   self.down_calls = self.down_calls > 1 and self.down_calls - 1 or nil
   self:note(name .. " fails")
   return self.down_status and faults.answer(self.down_status), BROKEN
end

--- A call that a fault can strike.
---@param name string
---@param request table
---@return any result, string? err
function Trial:reach(name, request)
   local socket = self.sockets[request.socket]
   if request.socket and not socket then return nil, BROKEN end
   if socket and socket.is_silent then return self:stay_silent(name, request) end
   if self:is_down(name) then return self:stay_down(name) end
   local result, err = self:point(name, request, self.role.calls[name] or self.backend)
   if name == "connect" and result then self.sockets[result] = { held = "" } end
   if name == "receive" and result then return (self:receive(socket, result, request.timeout)) end
   return result, err
end

--- Run lives until one is not killed.
---@param role tidemill.KitRole
---@param load fun(): table the connector and its options, from a new run of the script
function Trial:run(role, load)
   self.role = role
   local function call(name, request) return self:call(name, request or {}) end
   repeat
      self.life = coroutine.create(role.live)
      local ok, err = coroutine.resume(self.life, load(), call)
      if not ok then error(err, 0) end
      self:disconnect()
      local ending = self.ending
      self.ending, self.deadline = nil, nil
      local is_killed = ending == "kill" or ending == "cut"
      self:pass(is_killed and self.variant.recovery_ms or RECOVERY_MS)
      if is_killed then role.restart(ending == "cut") end
   until not is_killed or self.mistake
end

return M
