-- Goal: v2 refuses each key that does not fit, and no other. Method: the findings of plans; the
-- option that a refusal advises must pass.
local half = require "half"

---@param steps string
---@param option string
---@return string? text
local function refusal(steps, option)
   local plan = half.plan(('job:file_stream("j", { format = "json" }):event_time("at")%s'
      .. ':to_sqlite { file = "a.db", table = "t", %s }'):format(steps, option))
   for _, finding in ipairs(plan.job.edition.findings) do
      if finding.is_refusal then return finding.text end
   end
end

local A, AB = ':key_by("a")', ':key_by { "a", "b" }'
local TOTAL, MINUTES = ":running():count()", ':tumbling("1m"):count()'

for _, case in ipairs {
   { A, 'key = { "b", "a" }', 'key = { "a", "b" }' },
   { ":map(function(e) return e.x and { a = e.a, b = 1 } or f(e) end)" .. A,
      'key = { "b", "a" }', 'key = { "a", "b" }' },
   { AB .. TOTAL, 'key = { "B", "A" }', 'key = { "A", "B" }' },
   { AB .. MINUTES, 'key = { "window_end", "b", "a" }', 'key = { "a", "b", "window_end" }' },
   { A .. TOTAL, 'key = { "a", "b" }', 'key = "a"' },
   { AB .. TOTAL, 'key = "a"', 'key = { "a", "b" }' },
   { ':key_by { "a", "b", "c" }', 'key = { "a", "b" }', 'key = { "a", "b", "c" }' },
   { ":key_by(function(e) return { a = e.a, c = e.c } end)", 'key = { "a", "b" }',
      'key = { "a", "c" }' },
   { A .. ":map_values(function(e) return { b = e.b } end)", 'key = "b"', 'key = "a"' },
   { A .. MINUTES, 'key = "a"', 'key = { "a", "window_start" }' },
   { ":key_by(function(e) return e.a:lower() end)" .. MINUTES, 'key = "a"',
      'key = { "a", "window_start" }' },
   { ':key_by("day")' .. MINUTES, 'key = "day"', 'key = { "day", "window_start" }' },
   { A .. TOTAL, "", 'key = "key"' },
   { A .. MINUTES, 'key = "window_start"', 'key = { "a", "window_start" }' },
   { ":key_by(function(e) return e.a and 1 or 2 end)" .. MINUTES, 'key = "window_end"',
      'key = { "key", "window_end" }' },
} do
   it(("%s does not fit {%s}"):format(case[1], case[2]), function()
      assert.matches("rite " .. case[3], refusal(case[1], case[2]), 1, true)
      assert.is_nil(refusal(case[1], case[3]))
   end)
end

for _, case in ipairs {
   { AB .. TOTAL, 'key = { "x", "y" }' },
   { AB .. TOTAL, 'key = "key"' },
   { AB .. ":map_keys(function(k, _) return mill.json.encode(k) end)", 'key = "both"' },
   { ':key_by("list")' .. TOTAL, 'key = { "a", "b" }' },
   { ":key_by(function(e) return e.customer.id end)", 'key = { "customer_id", "id" }' },
   { ":key_by(function(e) return { a = e.b, b = e.a } end)", 'key = { "a", "b" }' },
   { A .. MINUTES, 'key = "a", keep = "last"' },
   { ':key_by(function() return "all" end)' .. MINUTES, 'key = "window_start"' },
   { A .. MINUTES .. ":top_keys(1)", 'key = "window_start"' },
   { A .. MINUTES .. ":map(function(k, n, w) return { a = k, t = w.start_ms, n = n } end)",
      'key = { "a", "t" }' },
   { A .. MINUTES .. ":map_to_pair(function(k, n, w) return k .. w:format(), n end)", 'key = "a"' },
   { A .. MINUTES .. ":map_to_pair(function(k, n) return k, n end):running():sum()", 'key = "a"' },
   { A .. MINUTES, "" },
   { ':key_by { "a", "day" }:tumbling("1d"):count()', 'key = { "a", "day" }' },
   { ":key_by(function(e) return e.a .. e.at:sub(1, 16) end)" .. MINUTES, 'key = "a"' },
   { "", 'key = { "a", "window_start" }' },
   { A .. MINUTES .. ":top_keys(3)", "" },
   { A .. MINUTES .. ":map_keys(function(k, _, w) return { k, w.start_ms } end)",
      'key = { "a", "minute" }' },
   { A .. MINUTES .. ":map_values(function(n, _, w) return { n = n, day = w:format() } end)",
      'key = { "a", "day" }' },
   { A .. TOTAL .. ":updates()", "" },
} do
   it(("%s fits {%s}"):format(case[1], case[2]), function()
      assert.is_nil(refusal(case[1], case[2]))
   end)
end

it("a bound in the key needs a window or a field", function()
   local option = 'key = { "a", "window_start" }'
   local function after(method, result)
      local step = (":%s(function(k, n, w) return %s end)"):format(method, result)
      return refusal(A .. MINUTES .. step, option)
   end
   assert.matches("neither a window", after("map", "{ a = k, n = n }"))
   assert.matches("neither a window", after("map_to_pair", "k, n"))
   assert.is_nil(after("map", "{ a = k, window_start = w.start_ms }"))
   assert.matches("part of the pair's key another name", after("map_to_pair", "{ k, n }, n"))
end)

for _, step in ipairs {
   ":map(function(k, n, w) return { a = k, n = n, window_start = w.start_ms } end)",
   ":map_to_pair(function(k, n, w) return k, { n = n, window_start = w.start_ms } end)",
} do
   it("a key lacks the window after " .. step, function()
      assert.matches("key lacks the window", refusal(A .. MINUTES .. step, 'key = "a"'))
      assert.is_nil(refusal(A .. MINUTES .. step, 'key = "a", keep = "last"'))
      assert.is_nil(refusal(A .. MINUTES .. step, 'key = { "a", "window_start" }'))
   end)
end
