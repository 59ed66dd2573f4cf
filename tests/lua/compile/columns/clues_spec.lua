-- Goal: v2 refuses a column with a time's name only if the script hides what it gets. Method: the
-- findings of plans; each option that the refusal advises must pass.
local half = require "half"

---@param steps string
---@param option string
---@return boolean
local function is_refused(steps, option)
   local plan = half.plan(('job:file_stream("csv", { format = "csv", types = { at = "time", '
      .. 'to = "time" } })%s:to_stdout { format = "csv", %s }'):format(steps, option))
   for _, finding in ipairs(plan.job.edition.findings) do
      if finding.is_refusal and finding.text:find('units = { at = "ms" }') then return true end
   end
   return false
end

local LOOP = ":map(function(e) for _ = 1, 2 do end return %s end)"
local AT = ":map(function(e) return { at = %s } end)"
local LIST = ':key_by("k"):group_by_key():map_values(function(l) return %s end)'
local STATE = ':key_by("k"):map_with_state(function(_, e, s) local old = s:get() s:update(e.at) '
   .. "return %s end)"

for steps, wanted in pairs {
   [LOOP:format("{ at = e.at }")] = true,
   [LOOP:format("e")] = true,
   [LOOP:format("mill.with(e, { n = 1 })")] = true,
   [LOOP:format("{ n = e.at % 2 }")] = false,
   [AT:format("math.floor(e.at / 1000) * 1000")] = true,
   [AT:format("e.at + e.wait")] = true,
   [AT:format("e.at or 0")] = true,
   [AT:format("e.at + 0")] = false,
   [AT:format("e.at + 1000")] = false,
   [AT:format("(e.to - e.at) / 1000")] = false,
   [AT:format("tostring(e.at)")] = false,
   [AT:format("e.n")] = false,
   [STATE:format("{ at = old }")] = true,
   [STATE:format("{ n = old }")] = false,
   [':key_by("k"):running():count()'] = false,
   [LIST:format("{ at = l[1].at }")] = true,
   [LIST:format("{ at = l[#l].at }")] = true,
   [LIST:format("{ at = l[1].at + 0 }")] = false,
   [LIST:format("{ at = #l }")] = false,
} do
   it(steps .. (wanted and " is refused" or " passes"), function()
      assert.equal(wanted, is_refused(steps, ""))
      assert.is_false(is_refused(steps, 'units = { at = "ms" }'))
      assert.is_false(is_refused(steps, 'types = { at = "integer" }'))
   end)
end
