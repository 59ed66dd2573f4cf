-- Goal: an output writes local times where 0.3.0 wrote nothing else, and else warns. Method: the
-- schemas and notes of plans.
local half = require "half"

---@param window string options of tumbling
---@param rest string
---@return boolean is_local, string notes
local function outcome(window, rest)
   local plan = half.plan(('values:event_time("t"):key_by("k"):tumbling("1d", { %s }):count()%s')
      :format(window, rest))
   return plan.outputs[1].node.settings.schema:find('"local":true') ~= nil,
      table.concat(plan.notes, "\n")
end

local TOKYO, CSV = 'zone = "Asia/Tokyo"', ':to_stdout { format = "csv" }'

it("only windows that 0.3.0 had need the option", function()
   local is_local, notes = outcome(TOKYO, CSV)
   assert.is_false(is_local)
   assert.matches("Write local_times = true", notes)
   assert.same({ true, "" }, { outcome(TOKYO .. ', starts_at = "06:00"', CSV) })
   assert.same({ true, "" }, { outcome("zone = tostring", CSV) })
   assert.same({ false, "" }, { outcome('zone = "UTC"', CSV) })
end)

it("columns without a bound need no warning", function()
   assert.same({ false, "" },
      { outcome(TOKYO, ':to_stdout { format = "csv", columns = { "key", "value" } }') })
end)

it("days whose keys have changed are written in UTC, or refused", function()
   local is_local, notes = outcome("zone = tostring", ":map_keys(tostring)" .. CSV)
   assert.is_false(is_local)
   assert.matches("the keys have changed since the window, so their bounds are written in", notes)
   assert.error_matches(function()
      outcome("zone = tostring",
         ':map_keys(tostring):to_stdout { format = "csv", local_times = true }')
   end, "local_times: each key has its own zone")
end)
