-- Goal: a name means one job, in a fixed order, or is refused with the way on.
-- Method: an engine that has the data directories that a spec lists.
local half = require "half"
local engine = require "fake_engine"
local finding = require "tidemill.tools.finding"

before_each(function()
   engine.answers = { names = { "a", "b", "c", "files" }, places = {
      ["/services/a"] = { notes = "job=c\n" },
      ["/services/b"] = { notes = "job=twice\n" },
      ["/services/c"] = { notes = "folder=/srv/c\njob=twice\n", stranger = "ann" },
      ["some/path"] = {},
   } }
end)

--- @return the data directory, or the message
local function locate(name, options)
   options = options or { command = "stop" }
   options.job = name
   local err
   half.capture(function() err = select(2, finding.locate(options)) end)
   return err or options.data
end

describe("a name", function()
   it("is that of a service before that of a service's job", function()
      assert.equal("/services/c", locate("c"))
   end)

   it("of two jobs is refused", function()
      assert.equal("twice may be any of 2 jobs; add --data /services/b, or --data /services/c",
         locate("twice"))
   end)

   it("gives way to --data, and to this folder", function()
      assert.equal("d", locate("a", { data = "d" }))
      engine.answers.is_folder = true
      assert.equal(".tidemill/a", locate("a"))
   end)

   it("may be a path", function()
      assert.equal("some/path", locate("some/path"))
   end)

   it("of no job is the place of a new one", function()
      assert.equal(".tidemill/files", locate("files"))
   end)

   it("of an import is no service that the user cannot open", function()
      engine.answers.places["/services/c"].is_closed = true
      assert.equal(".tidemill/c", locate("c", { command = "state", import = "file" }))
   end)
end)

describe("the name in a script's text", function()
   it("counts only if it is plain, and the only one", function()
      assert.equal("a", finding.name_in('local job = mill.job("a", {})'))
      assert.equal("a", finding.name_in("local job = mill.job 'a'\n"))
      assert.is_nil(finding.name_in('mill.job("a" .. suffix)'))
      assert.equal("b", finding.name_in('-- mill.job("a")\nmill.job("b")'))
      assert.is_nil(finding.name_in('--[[\nmill.job("a")\n]] mill.job(name)'))
      assert.is_nil(finding.name_in('local job = x and mill.job("a") or mill.job(name)'))
   end)
end)
