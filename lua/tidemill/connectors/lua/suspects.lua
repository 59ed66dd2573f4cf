--- The rows that a target has rejected alone. Such a row is at fault if the target then takes
--- another row, and rejects this one again. A target that breaks, or one that recovers, never
--- shows this sequence. Pure.
local M = {}

M.ROWS_MAX = 100000

---@class tidemill.Suspects
---@field takes integer calls in which the target has taken a row
---@field epochs table<integer, table<integer, integer>> `takes` at each row's first rejection
---@field count integer
local Suspects = {}
Suspects.__index = Suspects

---@return tidemill.Suspects
function M.new() return setmetatable({ takes = 0, epochs = {}, count = 0 }, Suspects) end

---@param place tidemill.RowPlace
---@return integer?
function Suspects:find(place)
   local rows = self.epochs[place[1]]
   return rows and rows[place[2]]
end

---@return boolean
function Suspects:is_full() return self.count >= M.ROWS_MAX end

---@param place tidemill.RowPlace
function Suspects:add(place)
   if self:find(place) then return end
   local rows = self.epochs[place[1]] or {}
   self.epochs[place[1]], rows[place[2]], self.count = rows, self.takes, self.count + 1
end

---@param place tidemill.RowPlace
function Suspects:add_if_room(place)
   if not self:is_full() then self:add(place) end
end

---@param place tidemill.RowPlace
function Suspects:remove(place)
   if not self:find(place) then return end
   local rows = self.epochs[place[1]]
   rows[place[2]], self.count = nil, self.count - 1
   if self.count == 0 then self.epochs = {} end
end

function Suspects:note_take() self.takes = self.takes + 1 end

--- Whether the target has taken a row since it first rejected this one.
---@param place tidemill.RowPlace
---@return boolean
function Suspects:has_witness(place) return (self:find(place) or self.takes) < self.takes end

--- The target has taken a suspect, so its other rejections prove nothing either.
function Suspects:acquit() self.epochs, self.count = {}, 0 end

--- Forget the rows of batches that no longer wait.
---@param oldest integer an epoch
function Suspects:forget_before(oldest)
   for epoch, rows in pairs(self.epochs) do
      if epoch < oldest then
         for _ in pairs(rows) do self.count = self.count - 1 end
         self.epochs[epoch] = nil
      end
   end
end

return M
