-- Goal: each example becomes a job of the new name, which reads its own copy of the input.
-- Method: the examples of the tree, in place of those in the program.
local half = require "half"
require "fake_engine"
local new = require "tidemill.tools.new"

setup(function()
   local examples = {}
   local pipe = assert(io.popen("find scripts -type f"))
   for path in pipe:lines() do examples[path:match("^scripts/(.*)$")] = half.read(path) end
   pipe:close()
   package.loaded["tidemill.examples"] = examples
end)

it("a job has its name, its tests and its input in its folder", function()
   for _, example in ipairs(new.names()) do
      local files = new.files_of("my.job", example)
      local text = files["my.job/job.lua"]
      assert.is_nil(text:find("scripts/", 1, true), example)
      assert.truthy(text:find('mill.job("my.job"', 1, true), example)
      assert.truthy(text:find('job:test("', 1, true), example)
      assert.truthy(text:find('mill.beside("input/', 1, true), example)
      assert.is_nil(text:find('[("]data/'), example)
      assert.truthy(next(files, next(files)), example .. " has no input")
   end
end)

it("a job is written for v2", function()
   for _, example in ipairs(new.names()) do
      local text = new.files_of("a", example)["a/job.lua"]
      assert.matches('\nlocal mill = require "tidemill.v2"\n', text, 1, true)
      assert(loadstring(text, example))
   end
end)

it("the input keeps its folders", function()
   local files = new.files_of("a", "ads")
   local events = half.read("scripts/data/ads/events/part-0.json")
   assert.equal(events, files["a/input/events/part-0.json"])
   assert.equal(half.read("scripts/data/ads/ads.csv"), files["a/input/ads.csv"])
end)

it("a name that is a path is refused", function()
   local text, err = new.make("a/b", "ads")
   assert.is_nil(text)
   assert.truthy(err:find('new: "a/b" is not allowed; a name must be ', 1, true))
end)
