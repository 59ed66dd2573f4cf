--- Finds the rows at fault when a target only says that it refuses a call. Pure.
---
--- A list that is rejected is halved until one row is left. A broken target rejects that row too,
--- so later rows are sent ahead as probes. Once the target takes one, the row is sent again, and is
--- blamed if it is rejected again (suspects.lua). If no probe is taken, the search is stuck.
local M = {}

local PROBES = 24

---@class tidemill.HalvingTarget
---@field try fun(list: integer[]): "taken"|"rejected"|"neither", integer[]
---@field left_after fun(row: integer): integer[] the rows that are not settled
---@field probe fun(row: integer): boolean whether the target has taken it
---@field is_promising fun(row: integer): boolean it is worth a probe, whatever others cost
---@field is_at_fault fun(row: integer): boolean it was just rejected alone
---@field blame fun(row: integer)

--- Some places among `count`, spread evenly, with the first and the last. Other rounds get others.
---@param count integer
---@param most integer
---@param round integer
---@return integer[] places rising
function M.spread(count, most, round)
   local stride = math.ceil(count / most)
   local places = { count > 0 and 1 or nil }
   for place = 2 + round % math.max(stride, 1), count - 1, math.max(stride, 1) do
      places[#places + 1] = place
   end
   places[#places + 1] = count > 1 and count or nil
   return places
end

--- Probe rows until the target takes one: first each promising row, then a sample. A row that is
--- rejected here needs no probe of its own later, so one success can settle a run of bad rows.
---@param target tidemill.HalvingTarget
---@param rows integer[] rising
---@param most integer of the sample
---@param round integer
---@return boolean is_taken
function M.probe(target, rows, most, round)
   local others = {}
   for _, row in ipairs(rows) do
      if not target.is_promising(row) then
         others[#others + 1] = row
      elseif target.probe(row) then
         return true
      end
   end
   for _, place in ipairs(M.spread(#others, most, round)) do
      if target.probe(others[place]) then return true end
   end
   return false
end

---@param list integer[]
---@param first integer
---@param last integer
---@return integer[]
local function part(list, first, last) return table.move(list, first, last, 1, {}) end

--- Send rows in their order, and blame those at fault.
---@param target tidemill.HalvingTarget
---@param rows integer[] rising
---@param round integer
---@return boolean is_done false: it is stuck, and has not sent the rows from some row on
function M.send(target, rows, round)
   local function search(list)
      local outcome, rest = target.try(list)
      if outcome ~= "rejected" then return true end
      if #rest > 1 then
         local middle = math.ceil(#rest / 2)
         return search(part(rest, 1, middle)) and search(part(rest, middle + 1, #rest))
      elseif #list > 1 then
         return search(rest)
      elseif not target.is_at_fault(rest[1]) then
         return M.probe(target, target.left_after(rest[1]), PROBES, round) and search(rest)
      end
      target.blame(rest[1])
      return true
   end
   return search(rows)
end

return M
