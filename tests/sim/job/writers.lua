--- The ways in which a lane writes its records to files (histories.lua).
local world = require "world"

local M = {}

local function put(lane, name, bytes, mode)
   local path = lane.folder .. "/" .. name
   local known = io.open(path)
   local file = assert(io.open(path, mode))
   assert(file:write(bytes))
   assert(file:close())
   world.touch(path, lane.age_ms)
   if known then known:close() else world.touch(lane.folder, 0) end
end
M.put = put

local function get(lane, name)
   local file = assert(io.open(lane.folder .. "/" .. name, "rb"))
   local bytes = file:read("*a")
   file:close()
   return bytes
end

--- A writer may pause within a line, or within a compressed file.
local function put_slowly(lane, name, bytes)
   local cut = lane.cuts_lines and lane.age_ms == 0 and math.random(#bytes) or #bytes
   if lane.is_emptied then cut, lane.is_emptied = #bytes, nil end -- a part may equal the old start
   put(lane, name, bytes:sub(1, cut), "ab")
   if cut < #bytes then
      world.sleep(math.random(150))
      put(lane, name, bytes:sub(cut + 1), "ab")
   end
end

local function is_packed(lane)
   local packs = math.random() < lane.packs
   world.count("packed_files", packs and 1 or 0)
   return packs
end

local function next_name(lane, form)
   lane.count = (lane.count or 0) + 1
   return form:format(lane.name, lane.count)
end

function M.append(lane, lines)
   put_slowly(lane, lane.name .. ".log", table.concat(lines, "\n") .. "\n")
end

function M.files(lane, lines)
   local from = 1
   while from <= #lines do
      local to = math.random(2) == 1 and #lines or math.random(from, #lines)
      local name, text = next_name(lane, "%s-%03d.json"), table.concat(lines, "\n", from, to)
      if is_packed(lane) then
         put_slowly(lane, name .. ".gz", world.gzip(text .. "\n"))
      else
         put_slowly(lane, name, text .. (lane.cuts_lines and math.random(2) == 1 and "" or "\n"))
      end
      from = to + 1
      world.sleep(1) -- the times of the files give their order
   end
end

local function rotating(rotate)
   return function(lane, lines)
      if lane.has_log and math.random(3) == 1 then
         world.count("rotations")
         rotate(lane, lane.name .. ".log", next_name(lane, "%s.log.%d"))
         world.sleep(1)
      end
      lane.has_log = true
      M.append(lane, lines)
   end
end

M.rotate = rotating(function(lane, log, old)
   assert(os.rename(lane.folder .. "/" .. log, lane.folder .. "/" .. old))
   if is_packed(lane) then
      put(lane, old .. ".gz", world.gzip(get(lane, old)), "wb")
      assert(os.remove(lane.folder .. "/" .. old))
   end
end)

M.truncate = rotating(function(lane, log, old)
   put(lane, old, get(lane, log), "wb")
   put(lane, log, "", "wb")
   lane.is_emptied = true
end)

return M
