--- Warns if a version of a record comes after a later one, where the cursor is a time of change. A
--- stale answer can show a version that no poll has seen, and that looks like a late record.
local M = {}

---@param item tidemill.CursorItem of by_value.lua
---@return string key "" if the record has none
function M.key_of(item) return item.id:sub(1, -#item.salt - 2) end

---@param s tidemill.PolledApi
local function warn(s)
   s.net.warn("stale_versions", ("an answer seems stale, so an old version of a record may come "
      .. "after a newer one. For latest() to keep the newer, write :event_time(%q) before it")
      :format(s.o.cursor))
end

--- A pass begins.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param is_past fun(entry: tidemill.CursorEntry): boolean
function M.begin(s, pass, is_past)
   local top = s.o.key and s.cursor:find(0, is_past)
   pass.unmet_top = top and top.rank
end

--- The cursor has taken a record.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@param is_new boolean
function M.note(s, item, is_new)
   if not item.has_key or item.is_fixed or not s:is_by_value() then return end
   local key = M.key_of(item)
   local pass, newest = assert(s.pass), s.newest[key]
   if item.rank >= (pass.unmet_top or "") then pass.unmet_top = nil end
   pass.has_versions = pass.has_versions or is_new
   if not newest or newest.rank <= item.rank then
      s.newest[key] = item.entry
   elseif is_new and not newest.is_met then
      warn(s)
   end
end

--- A pass has ended. After a start, the keys of the entries are not known. But an answer that lacks
--- the newest record may be stale too.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.finish(s, pass)
   if pass.has_versions and pass.unmet_top then warn(s) end
end

return M
