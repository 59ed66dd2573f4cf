--- Maximum bipartite matching: pairs what a test expects with what came.
local M = {}

--- Find a partner for each of n things among m others, as many as there can be.
---@param n integer
---@param m integer
---@param fits fun(i: integer, j: integer): boolean
---@return table<integer, integer> j_of_i, table<integer, integer> i_of_j
function M.match(n, m, fits)
   local partner_of, taken_by = {}, {}
   local function find(i, tried)
      for j = 1, m do
         if not tried[j] and fits(i, j) then
            tried[j] = true
            if not taken_by[j] or find(taken_by[j], tried) then
               partner_of[i], taken_by[j] = j, i
               return true
            end
         end
      end
      return false
   end
   for i = 1, n do find(i, {}) end
   return partner_of, taken_by
end

return M
