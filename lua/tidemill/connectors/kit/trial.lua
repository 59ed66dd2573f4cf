--- One run of a connector with given faults. A trial stands between the engine's session and the
--- server. Each call is a point at which a fault can strike.
---
--- A life is the job from a start to a kill. It is a coroutine, which a kill leaves suspended: so
--- no pcall of the connector sees the kill, and none of its code runs afterwards.
local M = {}

local CALLS_MAX = 10000
local FAILURES_MAX = 10
local RECOVERY_MS = 1000
local POLL_MS = 20
local BROKEN = "the test has broken the connection"

--- The faults of the network, by the calls that they can strike.
local FAULTS = {
   http = { "before", "after", "busy" }, query = { "before", "after" },
   write = { "before", "after", "void" }, connect = { "before" }, start_tls = { "before" },
   receive = { "after" },
}

--- What the engine does around a source or an output.
---@class tidemill.KitRole
---@field live fun(use: table, call: function) one life; it returns when all work is done
---@field calls table<string, function> the calls of a session that the engine answers
---@field has_unsynced fun(): boolean
---@field restart fun(loses_unsynced: boolean)
---@field rows fun(): string[] what has arrived
---@field on_wait function?

---@class tidemill.KitTrial
---@field faults table<string, string> by the id of the point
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
local Trial = {}
Trial.__index = Trial

---@param fields table up to now_ms
---@return tidemill.KitTrial
function M.new(fields)
   fields.points, fields.events, fields.sockets, fields.counts = {}, {}, {}, {}
   fields.call_count, fields.failure_count, fields.began = 0, 0, fields.clock()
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
   self:pass(RECOVERY_MS)
   self.failure_count = self.failure_count + 1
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

--- Do something, or let the fault strike that is planned for this point.
---@param name string
---@param request table?
---@param act function?
---@return any result, string? err
function Trial:point(name, request, act)
   local possible = { id = self:identify(name), unpack(FAULTS[name] or {}) }
   local event = { name = name, request = request }
   self.events[#self.events + 1], self.points[#self.points + 1] = event, possible
   local fault, err = self.faults[possible.id], nil
   event.fault = fault
   if fault == "busy" then return { status = 503, headers = {}, body = "" } end
   if fault == "void" then return true, self:disconnect() end
   if act and fault ~= "before" then event.result, err = self:ask(act, name, request) end
   possible[#possible + 1] = "kill"
   possible[#possible + 1] = self.role.has_unsynced() and "cut" or nil
   if not fault then return event.result, err end
   if fault == "kill" or fault == "cut" then self:halt(fault) else self:disconnect() end
   return nil, BROKEN
end

--- Time passes at once.
---@param ms number
---@param has_caught_up boolean?
function Trial:sleep(ms, has_caught_up)
   self:pass(ms)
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

--- Answer a call of the session.
---@param name string
---@param request table
---@return any result, string? err
function Trial:call(name, request)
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

--- A call that a fault can strike.
---@param name string
---@param request table
---@return any result, string? err
function Trial:reach(name, request)
   if request.socket and not self.sockets[request.socket] then return nil, BROKEN end
   local result, err = self:point(name, request, self.role.calls[name] or self.backend)
   if name == "connect" and result then self.sockets[result] = true end
   if name == "receive" and result == "" then self:sleep(self.is_real and 0 or request.timeout) end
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
      self:pass(RECOVERY_MS)
      local ending = self.ending
      self.ending, self.deadline = nil, nil
      local is_killed = ending == "kill" or ending == "cut"
      if is_killed then role.restart(ending == "cut") end
   until not is_killed or self.mistake
end

return M
