--- Finds the objects that a function is given: its arguments, the results of their methods, such
--- as state:get(), and the members of both.
local M = {}

---@param found table<tidemill.Object, integer>
---@param object tidemill.Object
---@param argument integer
local function add_parts(found, object, argument)
   if found[object] then return end
   found[object] = argument
   for _, member in pairs(object.members) do add_parts(found, member, argument) end
end

--- Whether an object is another one, or one of its members at any depth.
---@param whole tidemill.Object
---@param part tidemill.Object
---@return boolean
function M.has_part(whole, part)
   local found = {}
   add_parts(found, whole, 1)
   return found[part] ~= nil
end

---@param objects tidemill.Set
---@param given table<tidemill.Object, any>
---@return boolean
function M.has_any(objects, given)
   for _, object in ipairs(objects) do
      if given[object] then return true end
   end
   return false
end

--- The argument that a site calls, or whose method it calls.
---@param site tidemill.Site
---@return integer?
function M.called_argument(site)
   local callee = site.ins.op:find("^CALL") and (site.operands[1] or {})[1]
   return callee and callee.argument
end

---@param frames tidemill.Frame[]
---@return table<tidemill.Object, integer> found the argument that each one comes from
function M.objects(frames)
   local found = {}
   for n, set in ipairs(frames[1] and frames[1].arguments or {}) do add_parts(found, set[1], n) end
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local argument = site.made and M.called_argument(site)
         if argument then add_parts(found, site.made, argument) end
      end
   end
   return found
end

--- Like M.objects, with what library functions such as mill.copy make of a whole one.
---@param frames tidemill.Frame[]
---@return table<tidemill.Object, integer>
function M.with_copies(frames)
   local found = M.objects(frames)
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         for _, from in ipairs(site.made and site.operands[2] or {}) do
            if found[from] and from.depth == 0 then add_parts(found, site.made, found[from]) end
         end
      end
   end
   return found
end

return M
