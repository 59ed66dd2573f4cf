--- Keeps the position of a source with its data. The connector's `recognize` says whether the
--- server has that data, and the engine decides what follows from a doubt
--- (engine/pipeline/source/position_guard.h).
local bookmark = require "tidemill.connectors.lua.bookmark"

local M = {}

-- enum position_finding
local ON_OTHER_DATA, IN_DOUBT, UNFIT, SUSPECT = 0, 1, 2, 3

local OF_ANOTHER_ID = "its position is of another id"
local OF_ANOTHER_TARGET = "its position is of another target, which may have the same records"
local OF_OTHER_DATA = "its position is of other data"
local MAY_BE_OF_OTHER_DATA = "its position seems to be of other data"
local LOST = "it has read this target before, and has only the position of a later one"

---@class tidemill.PositionKeeper: table
---@field now tidemill.KeptPosition what the script has; without a position
---@field kept tidemill.KeptPosition[] as in the log
---@field is_addressed boolean the target is a URL, which does not say what data is meant
---@field call tidemill.ConnectorCall
local Keeper = {}
Keeper.__index = Keeper

---@param use tidemill.ConnectorUse
---@param target string its hash
---@param call tidemill.ConnectorCall
---@return tidemill.PositionKeeper
function M.new(use, target, call)
   local c = use.definition
   return setmetatable({
      now = { maker = ("%s v%d"):format(c.name, c.version or 1), target = target,
         id = use.options.id },
      is_addressed = c.target == nil,
      kept = bookmark.decode((call("position"))), call = call,
   }, Keeper)
end

---@return string?
function Keeper:position() return self.kept[1] and self.kept[1].position end

--- Note a position that the source gives.
---@param position string?
---@param has_records boolean
---@return string bookmark
function Keeper:note(position, has_records)
   local now, last = self.now, self.kept[1] or {}
   self.kept[1] = { maker = now.maker, target = now.target, id = now.id, position = position,
      is_adopted = last.is_adopted and not has_records }
   return bookmark.encode(self.kept)
end

--- Store the session's position as that of the script's target.
---@param session table of session.lua
---@param position string?
---@param is_adopted boolean?
function Keeper:store(session, position, is_adopted)
   self.kept[1].is_adopted = is_adopted
   session.position, session.owes_ack = position, position ~= nil
   local text = self:note(position, false)
   self.call("give", { position = text, lines = "", frames = session.use.has_frames and {} or nil })
end

---@param session table of session.lua
---@param finding integer
---@param why string
---@return boolean goes_on with the position
function Keeper:judge(session, finding, why)
   local verdict, refusal = self.call("judge", { finding = finding, why = session:mask(why) })
   if not verdict then session.net.fail(refusal) end
   self.call("figure", { name = verdict.goes_on and "moved_positions" or "dropped_positions",
      value = 1, message = verdict.warning })
   return verdict.goes_on
end

--- Begin without a position. The old one is set aside, in case its target comes back.
---@param session table of session.lua
function Keeper:leave_target(session)
   if self.kept[1].position then table.insert(self.kept, 1, {}) end
   self:store(session, nil)
end

--- Take out what is kept of the script's target, if the source has read that earlier.
---@return tidemill.KeptPosition?
function Keeper:take_earlier()
   for i, earlier in ipairs(self.kept) do
      if earlier.target == self.now.target then return (table.remove(self.kept, i)) end
   end
end

---@param session table of session.lua
---@param earlier tidemill.KeptPosition
function Keeper:return_to(session, earlier)
   if not self.kept[1].position then table.remove(self.kept, 1) end
   table.insert(self.kept, 1, earlier)
   self:store(session, earlier.position, earlier.is_adopted)
   self:check(session)
end

--- Go on from the position, or begin without it, as the engine decides.
---@param session table of session.lua
---@param finding integer
---@param why string
function Keeper:adopt_or_drop(session, finding, why)
   local goes_on = self:judge(session, finding, why)
   self:store(session, goes_on and self.kept[1].position or nil, goes_on)
end

--- Like adopt_or_drop, for the position of another target.
---@param session table of session.lua
---@param finding integer
---@param why string
function Keeper:adopt_or_leave(session, finding, why)
   local goes_on = self:judge(session, finding, why)
   self:take_earlier()
   if goes_on then return self:store(session, self.kept[1].position, true) end
   self:leave_target(session)
end

---@param finding string
---@param why any from the connector
---@return string
local function with_reason(finding, why) return finding .. (why and ": " .. tostring(why) or "") end

--- The source has not read the script's target before, and cannot simply go on. Other data under
--- another name is new input. At another address, it replaces the data of the position.
---@param session table of session.lua
---@param is_same boolean? from `recognize`
---@param why any
function Keeper:enter_target(session, is_same, why)
   local last = self.kept[1]
   local has_new_id = last.id ~= self.now.id
   if is_same == false and self.is_addressed and not has_new_id then
      return self:adopt_or_leave(session, ON_OTHER_DATA, with_reason(OF_OTHER_DATA, why))
   end
   if is_same == false or not last.position then return self:leave_target(session) end
   self:adopt_or_leave(session, IN_DOUBT, has_new_id and OF_ANOTHER_ID or OF_ANOTHER_TARGET)
end

--- The position is of another target.
---@param session table of session.lua
function Keeper:check_moved(session)
   local last, is_same, why = self.kept[1], session:recognize()
   local earlier = self:take_earlier()
   if is_same and last.id == self.now.id then return self:store(session, last.position) end
   if earlier and earlier.position and earlier.maker == self.now.maker then
      return self:return_to(session, earlier)
   elseif earlier then
      table.insert(self.kept, earlier) -- a refusal must not forget it
      return self:adopt_or_leave(session, UNFIT, LOST)
   end
   self:enter_target(session, is_same, why)
end

--- Call this before each `read`. It may change the session's position, and raises a refusal.
---@param session table of session.lua
function Keeper:check(session)
   local last = self.kept[1]
   if not last then return end
   if last.position and last.maker ~= self.now.maker then
      return self:adopt_or_drop(session, UNFIT,
         ("its position is from %s, and this is %s"):format(last.maker, self.now.maker))
   end
   if last.target ~= self.now.target then return self:check_moved(session) end
   local is_same, why, is_unsure = session:recognize()
   if is_same ~= false then
      last.is_adopted = false
   elseif not last.is_adopted then
      self:adopt_or_drop(session, is_unsure and SUSPECT or ON_OTHER_DATA,
         with_reason(is_unsure and MAY_BE_OF_OTHER_DATA or OF_OTHER_DATA, why))
   end
end

return M
