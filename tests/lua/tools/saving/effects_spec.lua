-- Goal: a saved script has each entry that changed what its stream uses.
require "half"
local saving = require "tidemill.tools.saving"

local function write(entries, expression)
   return saving.write({ job = "job", name = "x", entries = entries, files = {} }, expression)
end

for _, entries in ipairs {
   { "t = {}", "for _, u in ipairs { 1 } do t[u] = true end" },
   { "t = {}", "for i = 1, 2 do table.insert(t, i) end" },
   { "t = 0", "for i = 1, 2 do t += i end" },
   { "t = make()", "t.a, t.b = 1, 2" },
   { "t = {}", "x = 1; t.a = 2" },
   { "t = {}", "add = u -> rawset(t, u, 1)", "add(1)" },
   { "t = { a = {} }", "inner = t.a", "inner.b = 1" },
   { "t = { 1 }", "x = table.remove(t)" },
   { "for i = 1, 2 do s = s:map(f) end" },
} do
   it("what changes a needed value is there: " .. entries[#entries], function()
      local text = write(entries, "s:map(t)")
      for _, entry in ipairs(entries) do assert.truthy(text:find(entry, 1, true), text) end
   end)
end

it("a loop that only looks at a stream is not there", function()
   local loop = "for _, e in ipairs(s:collect()) do local n = { t1 = 1, s = e }; print(n) end"
   assert.falsy(write({ "t = {}", "s = x:map(e -> t[e])", loop }, "s:map(n)"):find("collect"))
end)
