-- Demands "exactly once" of the connector of zoo.lua that --set name names. The server is a fake,
-- unless --set url names one.
local mill = require "tidemill"
local one = require("zoo")[mill.arg("name")]
local url = mill.arg("url")

local job = mill.job("job", { allow = { "net" } })
local options = { url = url or "http://127.0.0.1:1" }
if one.connector.read then
   job:from(one.connector, options):map(function(line) return tonumber(line) end):to_files("out")
else
   job:queue_stream({ { 1, 2 }, { 3, 4 } }):to(one.connector, options)
end

local function fake(net)
   local queue, rows, keys, marks, verbs = { 1, 2, 3, 4 }, {}, {}, {}, {}
   function verbs.page(r) return { queue[r.after + 1], queue[r.after + 2] } end
   function verbs.peek() return { queue[1], queue[2] } end
   function verbs.pop() return { (table.remove(queue, 1)) } end
   function verbs.mark(r) return { marks[r.name or ""] } end
   function verbs.drop(r)
      while queue[1] and queue[1] <= r.upto do table.remove(queue, 1) end
   end
   function verbs.offer(r)
      local declined = {}
      for i, row in ipairs(r.rows) do
         if net.has_room() then rows[#rows + 1] = row else declined[#declined + 1] = i end
      end
      return declined
   end
   function verbs.put(r)
      local name = r.name or ""
      if keys[r.key] or r.after and r.after ~= marks[name] then return end
      for _, row in ipairs(r.rows or {}) do rows[#rows + 1] = row end
      keys[r.key or "none"], marks[name] = true, r.mark or marks[name]
   end
   return {
      stored = function() return rows end,
      http = function(request)
         return { json = verbs[request.path:sub(2)](mill.json.decode(request.body)) or {} }
      end,
      tcp = function(connection)
         for line in connection:lines() do
            for row in line:gmatch("%S+") do rows[#rows + 1] = row end
            connection:write("ok\r\n")
         end
      end,
   }
end

local function real(net, trial)
   local own = url .. "/" .. trial
   return { options = { url = own }, stored = function()
      return mill.json.decode(net.http { method = "POST", url = own .. "/rows", body = "{}" }.body)
   end }
end

job:test("zoo", function(t)
   t:connector(one.connector, { [one.connector.read and "reads" or "sends"] = { 1, 2, 3, 4 },
      guarantee = "exactly once", server = url and real or fake,
      faults = not url and one.faults or 1, patience = "0s" })
end)

return job
