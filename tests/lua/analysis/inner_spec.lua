require "half"
local summary = require "tidemill.analysis.summary"

local function trees_of(body)
   return summary.of(loadstring(body, "@job.lua")):inner_uses(function() return false end)
end

local function changed(line)
   return { members = {}, use = { path = "job.lua", line = line, is_change = true } }
end

it("a tree has the keys that lead to changed tables", function()
   local trees = trees_of [[local id, state = ... local s = state:get()
      s.by[id].n = s.other.n
      table.insert(s[1], id)]]
   local members = { changed(3), by = { members = {}, any = changed(2) } }
   assert.same({ { argument = 2, members = members } }, trees)
end)

it("the outermost table, new tables and metatables do not count", function()
   assert.same({}, trees_of "local s, t = ..., { {} } t[1].n, s.n = 1, 2 setmetatable(s.row, {})")
end)

it("a function that is too long for the analysis may change any table", function()
   local all = trees_of("local s = ... " .. ("s.n = s.n + 1 "):rep(7000))[1]
   assert.equal(all, all.any)
   assert.equal("job.lua", all.use.path)
end)
