-- Goal: a position is used only on its data, and each doubt comes before the engine. Method: a
-- played session and engine, for a source whose target is 1.
local keeper = require "tidemill.connectors.lua.keeper"

local OTHER, DOUBT, UNFIT, SUSPECT = 0, 1, 2, 3

--- @return table the position to read from, the bookmark, and the finding
local function check(stored, is_same, way, id, is_addressed)
   local finding
   local use = { definition = { name = "c", target = not is_addressed and tostring or nil },
      options = { id = id } }
   local k = keeper.new(use, "1", function(name, request)
      if name == "give" then stored = request.position end
      if name ~= "judge" then return stored end
      finding = request.finding
      return way and { goes_on = way == "on" }, "refused"
   end)
   local session = { use = use, position = k:position(), net = { fail = error } }
   function session.mask(_, text) return text end
   function session:recognize()
      if not self.position then return nil end
      if is_same == "suspect" then return false, nil, true end
      if type(is_same) == "string" then return self.position == is_same end
      return is_same
   end
   local has_passed = pcall(k.check, k, session) and pcall(k.check, k, session)
   return { not has_passed and "refused" or session.position, stored, finding }
end

it("goes on where the data is the same, or nothing has changed", function()
   assert.same({ "7", "c v1 1\n7" }, check("c v1 1\n7", nil))
   assert.same({ "7", "c v1 1\n7" }, check("c v1 2\n7", true))
end)

it("obeys the engine on other data, and remembers an adoption", function()
   assert.same({ "refused", "c v1 1\n7", OTHER }, check("c v1 1\n7", false))
   assert.same({ nil, "c v1 1\n", OTHER }, check("c v1 1\n7", false, "start"))
   assert.same({ "7", "c v1 1 adopted\n7", OTHER }, check("c v1 1\n7", false, "on"))
   assert.same({ "7", "c v1 1 adopted\n7" }, check("c v1 1 adopted\n7", false))
end)

it("asks about suspect data, and about other data at another address", function()
   assert.same({ "refused", "c v1 1\n7", SUSPECT }, check("c v1 1\n7", "suspect"))
   assert.same({ "refused", "c v1 2\n7", OTHER }, check("c v1 2\n7", false, nil, nil, true))
   assert.same({ nil, "c v1 1\n\nc v1 2\n7", OTHER },
      check("c v1 2\n7", false, "start", nil, true))
end)

it("asks about another version, id, or a target that it cannot tell", function()
   assert.same({ "refused", "c v2 1\n7", UNFIT }, check("c v2 1\n7", true))
   assert.same({ "refused", "c v1 2\n7", DOUBT }, check("c v1 2\n7", nil))
   assert.same({ "refused", "c v1 2\n7", DOUBT }, check("c v1 2\n7", true, nil, "b"))
   assert.same({ nil, "c v1 1\n\nc v1 2\n7", DOUBT }, check("c v1 2\n7", nil, "start"))
end)

it("reads a new target from its start, and an earlier one from where it ended", function()
   assert.same({ nil, "c v1 1\n\nc v1 2\n7" }, check("c v1 2\n7", false))
   assert.same({ "3", "c v1 1\n3\nc v1 2\n7" }, check("c v1 2\n7\nc v1 1\n3", "3"))
   assert.same({ "refused", "c v1 2\n7\nc v1 1\n", UNFIT }, check("c v1 2\n7\nc v1 1\n", false))
end)
