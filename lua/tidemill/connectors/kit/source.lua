--- Stands in for the log of a source: what was given counts, and a crash may undo what was given
--- after the last sync.
local pages = require "tidemill.connectors.kit.pages"
local session = require "tidemill.connectors.lua.session"
local story = require "tidemill.connectors.kit.story"

--- A source is done when it has caught up this often in a row. One round would not show a repeat.
local ROUNDS_IF_WHOLE, ROUNDS_IF_LACKING = 2, 5
--- A `read` that neither returns nor sleeps has caught up after this many waits.
local WAITS_MAX = 5

---@param log table[] the requests of give
---@return string? position
local function position_of(log)
   for i = #log, 1, -1 do
      if log[i].position then return log[i].position end
   end
end

---@param log table[]
---@return string[]
local function records_of(log)
   local records = {}
   for _, given in ipairs(log) do
      for _, frame in ipairs(given.frames or {}) do records[#records + 1] = frame end
      for line in (given.lines or ""):gmatch("([^\n]-)\r?\n") do
         records[#records + 1] = line ~= "" and line or nil
      end
   end
   return records
end

---@param trial tidemill.KitTrial
---@param test tidemill.KitTest
---@param server table what the test's `server` has returned
---@return tidemill.KitRole
return function(trial, test, server)
   local role, log, synced, idle_rounds, waits, lacked = { calls = {} }, {}, 0, 0, 0, nil

   local function add_more()
      local has_more = server.more and trial:ask(server.more)
      if has_more then trial:note("the server gets more records") end
      return has_more
   end

   local function catch_up()
      local lacks = #test.compare(records_of(log))
      idle_rounds = (add_more() or lacks ~= lacked) and 1 or idle_rounds + 1
      waits, lacked = 0, lacks
      local is_done = lacks == 0 and idle_rounds >= ROUNDS_IF_WHOLE
         or idle_rounds >= ROUNDS_IF_LACKING and not trial:wait()
      if is_done then trial:halt("end") end
   end

   function role.calls.give(_, request)
      log[#log + 1] = request
      return true
   end

   function role.calls.sync()
      synced = #log
      return true
   end

   function role.on_wait(has_caught_up)
      waits = waits + 1
      if not trial.has_left_bytes and (has_caught_up or waits >= WAITS_MAX) then catch_up() end
      trial.has_left_bytes = false
   end

   function role.read_page(body)
      return pages.read(body, test.places or {}, test.texts_of)
   end

   function role.has_unsynced() return #log > synced end

   function role.rows() return records_of(log) end

   function role.restart(loses_unsynced)
      while loses_unsynced and #log > synced do log[#log] = nil end
      add_more()
      synced, idle_rounds, waits = #log, 0, 0
      local position = position_of(log)
      trial:note("the job starts again " .. (position and "at position " .. story.rows { position }
         or "without a position"))
   end

   function role.live(use, call)
      local reader = session.new(use, call,
         { job = test.job, position = position_of(log), once = false })
      while not trial.ending do
         local state, err = reader:read()
         waits = 0
         if not state then
            trial:fail(err)
            add_more()
            idle_rounds = 0
         end
      end
   end

   return role
end
