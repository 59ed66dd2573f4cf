--- Reads the lineages of little jobs, for the specs of what writes them.
local half = require "half"
local description = require "tidemill.compile.description"

local M = {}

local HEAD = 'local events = job:file_stream("events", { format = "json" }) '
   .. 'local timed = events:event_time("at") '

--- The items of the last state of a job whose streams are built from `events` and `timed`.
---@return table[] {role =, input =, name =, kind =, hash =, text =}
function M.items(text)
   local lineage, items = nil, {}
   for _, stage in ipairs(description.of(half.plan(HEAD .. text .. ":print()")).stages) do
      lineage = stage.lineage or lineage
   end
   for line in lineage:gmatch("[^\n]+") do
      local role, input, name, kind, hash, shown =
         line:match("^(%a+)\t(%d)\t([^\t]*)\t([^\t]*)\t([^\t]+)\t[^\t]+\t[^\t]+\t~?([^\t]*)$")
      assert(role, line)
      items[#items + 1] =
         { role = role, input = input, name = name, kind = kind, hash = hash, text = shown }
   end
   return items
end

--- The sorted texts of the items with a role, each after its name if that is no line.
function M.texts(text, role)
   local list = {}
   for _, item in ipairs(M.items(text)) do
      local has_name = item.name ~= "" and role ~= "rule"
      if item.role == role then
         list[#list + 1] = (has_name and item.name .. ": " or "") .. item.text
      end
   end
   table.sort(list)
   return list
end

local function roles_by_meaning(text)
   local roles = {}
   for _, item in ipairs(M.items(text)) do
      local name = item.role == "rule" and "" or item.name
      local meaning = table.concat({ item.role, item.input, name, item.kind, item.hash }, "\t")
      if item.role ~= "step" then roles[meaning] = item.role end
   end
   return roles
end

--- The roles of the items that differ between two jobs: "key value". Steps only tell the line.
function M.difference(before, now)
   local a, b, seen, list = roles_by_meaning(before), roles_by_meaning(now), {}, {}
   for meaning, role in pairs(a) do seen[role] = seen[role] or not b[meaning] or nil end
   for meaning, role in pairs(b) do seen[role] = seen[role] or not a[meaning] or nil end
   for role in pairs(seen) do list[#list + 1] = role end
   table.sort(list)
   return table.concat(list, " ")
end

--- The same for a job before and after a part of its text is replaced.
function M.edited(text, from, to)
   local first, last = assert(text:find(from, 1, true))
   return M.difference(text, text:sub(1, first - 1) .. to .. text:sub(last + 1))
end

return M
