--- A *need* says which parts of a value may be read. It is `true` for the whole value, or a table
--- with the needs of some fields. An empty table needs only to know whether the value is there.
--- `{ [2] = need }` stands for a list of a key and such a value. Needs are never changed.
local M = {}

---@alias tidemill.Need boolean|table

-- Of engine/pipeline/data/narrow.h.
local FIELDS_MAX, NAME_BYTES_MAX, BYTES_MAX, DEPTH_MAX, SECOND = 63, 255, 65535, 32, "\255"

local NAMES_MAX = 1000

---@param need any
---@param room integer
---@return integer room what its names leave of it; negative if they are too many
local function room_after(need, room)
   for _, inner in next, need ~= true and need or {} do
      if room < 0 then break end
      room = room_after(inner, room - 1)
   end
   return room
end

--- A need, or the whole value if it has very many names. Each step may multiply them.
---@param need tidemill.Need
---@return tidemill.Need
function M.bounded(need) return room_after(need, NAMES_MAX) < 0 or need end

--- The smallest need that covers two others.
---@param a tidemill.Need?
---@param b tidemill.Need?
---@return tidemill.Need
function M.unite(a, b)
   if a == true or b == true then return true end
   ---@cast a table?
   ---@cast b table?
   if not (a and next(a)) then return b or {} end
   if not (b and next(b)) then return a end
   if (a[2] == nil) ~= (b[2] == nil) then return true end
   local both = {}
   for name, need in next, a do both[name] = need end
   for name, need in next, b do both[name] = M.unite(both[name], need) end
   return both
end

--- What is needed of one field of a value.
---@param need tidemill.Need
---@param name string|integer
---@return tidemill.Need
function M.of_field(need, name) return need == true or need[name] or {} end

---@param need any a table
---@return string[]
local function names_of(need)
   local names = {}
   for name in next, need do names[#names + 1] = name end
   table.sort(names)
   return names
end

--- The bytes for narrow_packed. A part beyond its limits is whole.
---@param need tidemill.Need
---@param depth integer? of the value, from 0
---@return string
function M.encode(need, depth)
   depth = (depth or 0) + 1
   if need == true or depth > DEPTH_MAX then return "" end
   if need[2] then
      local inner = M.encode(need[2], depth)
      return inner == "" and "" or SECOND .. inner
   end
   local parts = {}
   for i, name in ipairs(names_of(need)) do
      local inner = M.encode(need[name], depth)
      if i > FIELDS_MAX or #name > NAME_BYTES_MAX or #inner > BYTES_MAX then return "" end
      parts[i] = string.char(#name, math.floor(#inner / 256), #inner % 256) .. name .. inner
   end
   return string.char(#parts) .. table.concat(parts)
end

--- For people: "{a, b {c}}", or "all".
---@param need tidemill.Need
---@return string
function M.show(need)
   if need == true then return "all" end
   if need[2] then return M.show(need[2]) end
   local parts = {}
   for i, name in ipairs(names_of(need)) do
      parts[i] = name:gsub("%c", "?") .. (need[name] == true and "" or " " .. M.show(need[name]))
   end
   return "{" .. table.concat(parts, ", ") .. "}"
end

return M
