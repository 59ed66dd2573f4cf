-- Goal: steps that make no sense are refused with the reason, and a function is taken to ignore
-- a step's records only if it surely does. Method: refusals, and functions of many forms.
local pattern_steps = require "tidemill.operators.match.steps"

local function f() return true end

it("wrong steps are refused", function()
   local many = {}
   for i = 1, 31 do many[i] = { "s" .. i, f } end
   for wrong, steps in pairs {
      ["needs a list of steps"] = {},
      ["the limit is 30"] = many,
      ['step 1 is "a"; the steps must be a list'] = { "a", f },
      ['"within" is in the list of steps'] = { { "a", f }, within = "1s" },
      ["step 1 needs a name first"] = { { f } },
      ['cannot be named "key"'] = { { "key", f } },
      ['two steps are named "a"'] = { { "a", f }, { "a", f } },
      ["needs a function, not nil"] = { { "a" } },
      ['unknown option "time"'] = { { "a", f, time = 2 } },
      ["times must be a whole number"] = { { "a", f, times = 0 } },
      ["or a minimum and a maximum"] = { { "a", f, times = { 3, 2 } } },
      ["such as {2, 5}"] = { { "a", f, times = math.huge } },
      ["all steps are optional"] = { { "a", f, times = { 0, 2 } } },
      ["the option next has no effect"] = { { "a", f, next = true } },
      ["the first step cannot have never = true"] = { { "a", f, never = true }, { "b", f } },
      ["cannot have times or optional"] = { { "a", f }, { "b", f, never = true, times = 2 } },
      ["has never = true too"] = { { "a", f }, { "b", f, never = true }, { "c", f, never = true } },
      ['cannot follow the optional step "b"'] =
         { { "a", f }, { "b", f, optional = true }, { "c", f, never = true } },
      ["all steps after it are optional"] =
         { { "a", f }, { "b", f, never = true }, { "c", f, optional = true } },
      ['m has no step "veiw"; did you mean "view"?'] =
         { { "view", f }, { "b", function(_, m) return m.veiw end } },
   } do
      local ran, message = pcall(pattern_steps.check, steps)
      assert.truthy(not ran and message:find(wrong, 1, true), wrong)
   end
end)

--- @return boolean whether the last step ignores m, boolean whether it ignores the step "b"
local function judge(last)
   local steps = pattern_steps.check { { "a", f }, { "b", f }, { "c", last } }
   return pattern_steps.ignores_match(steps[3]), pattern_steps.is_unread(steps, 2)
end

it("it sees which steps a function reads", function()
   assert.same({ true, true }, { judge("field") })
   assert.same({ true, true }, { judge(function(e) local b = e.b return b.b end) })
   assert.same({ true, true }, { judge(function(e, _) return e.b end) })
   assert.same({ false, true }, { judge(function(e, m) return e.b == m.a.b end) })
   assert.same({ false, false }, { judge(function(_, m) return m.a and m.b end) })
end)

it("anything else that a function does with m may read all", function()
   for _, last in ipairs {
      function(e, m) return m[e.name] end,
      function(e, m) return e[m] end,
      function(_, m) return f(m) end,
      function(_, m) return ({ m })[1].b end,
      function(e, m) return (e.other or m).b end,
      function(_, m) return (function() return m.b end)() end,
      function(...) return select(2, ...).b end,
      rawequal,
   } do
      assert.same({ false, false }, { judge(last) })
   end
end)
