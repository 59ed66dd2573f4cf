--- The words of `backup`, and what `check` prints. tests/e2e/test_backup_series.py runs the rest.
require "half"
local engine = require "fake_engine"
local backups = require "tidemill.tools.backups"
local printing = require "tidemill.tools.printing"

describe("the words of backup", function()
   it("name a backup that is only verified", function()
      assert.equal("bk", backups.read_words { job = "bk", verify = true })
      assert.equal("d", backups.read_words { data = "d", verify = true })
      assert.is_nil((backups.read_words { job = "j", into = "bk", verify = true }))
      assert.is_nil((backups.read_words { job = "j", folder = "new", verify = true }))
   end)

   it("are refused if they do not go together", function()
      for text, options in pairs {
         ["needs --into"] = { job = "j", folder = "f", keep = 1 },
         ["not both"] = { data = "d", job = "f", into = "bk" },
         ["is empty"] = { job = "j", into = "" },
         ["needs a backup"] = { verify = true },
      } do
         assert.is_not_nil(select(2, backups.read_words(options)):find(text, 1, true), text)
      end
   end)
end)

describe("backup --verify", function()
   local function verify_while_keep_leaves(left)
      local names, is_folder = { "a", "b" }, engine.is_folder
      finally(function()
         engine.is_folder = is_folder
         engine.backup_origin, engine.list_backups, engine.check = nil, nil, nil
      end)
      engine.is_folder = function() return true end
      engine.backup_origin = function() return {} end
      engine.list_backups = function() return { unpack(names) } end
      engine.check = function(given)
         names = left
         local is_sound = given.path == "bk/" .. left[#left]
         return { damaged = is_sound and 0 or 1, batch = 1, findings = {} }
      end
      return (backups.verify("bk", {}))
   end

   it("skips a backup that is deleted meanwhile", function()
      assert.equal(0, verify_while_keep_leaves { "b" })
   end)

   it("fails for one that is still there", function()
      assert.equal(3, verify_while_keep_leaves { "a", "b" })
   end)

   it("looks at the new ones if all are deleted meanwhile", function()
      assert.equal(0, verify_while_keep_leaves { "c" })
   end)

   it("fails if one of those is damaged", function()
      assert.equal(3, verify_while_keep_leaves { "c", "d" })
   end)
end)

describe("check", function()
   it("says once what damage of one kind costs, and how much it leaves out", function()
      local lines, line = {}, printing.line
      finally(function() printing.line, engine.check = line, nil end)
      printing.line = function(text) lines[#lines + 1] = text:sub(1, 45) end
      engine.check = function()
         return { damaged = 5, findings = { { kind = "past", file = "past/a", what = "cut" },
            { kind = "past", file = "past/b", what = "gone" } } }
      end
      assert.equal(3, backups.check { data = "d/" })
      assert.same({ "d/past/a: cut", "d/past/b: gone",
         "  The job goes on, but diff, replay and repai",
         "d/ is not sound: 5 faults, of which 2 are lis" }, lines)
   end)
end)
