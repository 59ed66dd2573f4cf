-- Goal: the job's script alone decides the edition. Method: the default of `nulls`, which differs,
-- with scripts and modules that require either name.
local half = require "half"
local rooms = require "tidemill.api.rooms"

local MODULES = {
   old = { path = "old.lua", text = 'return (require("tidemill").job("j"))' },
   new = { path = "new.lua", text = 'return (require("tidemill.v2").job("j"))' },
}

local function is_v2(text) return half.load(text, { modules = MODULES }).options.nulls == "keep" end

it("the name that a script requires is its edition", function()
   assert.is_true(is_v2 'return require("tidemill.v2").job("j")')
   assert.is_false(is_v2 'return require("tidemill").job("j")')
   assert.is_true(is_v2 'local name = "tidemill.v" .. 2 return require(name).job("j")')
end)

it("a comment or a string with that name decides nothing", function()
   assert.is_false(is_v2 [[-- require "tidemill.v2"
      local topic = "tidemill.v2" return require("tidemill").job(topic)]])
end)

it("modules follow the script, even those that it requires first", function()
   assert.is_true(is_v2 'local job = require "old" require "tidemill.v2" return job')
   assert.is_false(is_v2 'local job = require "new" require "tidemill" return job')
end)

it("a script that names no edition has that of its modules, which must agree", function()
   assert.is_true(is_v2 'return require "new"')
   assert.is_false(is_v2 'return require "old"')
   assert.matches("choose one in the first line",
      half.refusal('require "old" return require "new"', { modules = MODULES }))
end)

it("v2 rebuilds a state whose meaning has changed; a cluster cannot, and refuses", function()
   local function on_change(module, given)
      return half.load(("return require(%q).job('j', { %s })"):format(module, given))
         .options.on_change
   end
   local cluster = "cluster = { brokers = 'localhost:9092' }"
   assert.equal("rebuild", on_change("tidemill.v2", ""))
   assert.equal("refuse", on_change("tidemill.v2", cluster))
   assert.equal("keep", on_change("tidemill.v2", cluster .. ", on_change = 'keep'"))
   assert.equal("keep", on_change("tidemill", cluster))
end)

it("each difference has its four texts, and the code asks for it", function()
   local pipe = assert(io.popen("find lua -name '*.lua' -exec cat {} +"))
   local code = pipe:read("*a")
   pipe:close()
   for name, difference in pairs(rooms.DIFFERENCES) do
      for _, text in ipairs { "of", "v1", "v2", "write" } do
         assert.is_string(difference[text], name)
      end
      assert.truthy(code:find(('"%s"'):format(name), 1, true), name)
   end
end)
