-- Goal: mistakes are refused when the script is loaded. Method: examples.
local definition = require "tidemill.connectors.lua.definition"
local half = require "half"

local function use(fields, given)
   fields.name, fields.read = "c", print
   return definition.use(definition.declare(fields), "source", given)
end

it("says what is wrong", function()
   for message, fields in pairs {
      ["put_mark needs read_mark"] = { put_mark = print },
      ["unknown option \"sent\""] = { sent = print },
      ["the type of n must be one of"] = { options = { n = "int" } },
      ["the default of n must be"] = { options = { n = { type = "duration", default = 5 } } },
      ["the engine has the option id"] = { options = { id = "string" } },
      ["c: needs the option n"] = { options = { n = { type = "url", required = true } } },
      ["c: no way"] = { check = function() error("no way", 0) end },
   } do
      assert.matches(message, half.failure(use, fields))
   end
   assert.matches("what mill.connector returns", half.failure(definition.use, {}, "source"))
end)

it("an option of the connector means nothing to the format", function()
   local made, common = use({ options = { zone = "integer" } }, { zone = 3 })
   assert.same({ 3, "json" }, { made.options.zone, common.format, common.zone })
end)

it("a target has neither the login nor the query of a URL", function()
   assert.equal("c:nats://h/a/b",
      use({ options = { url = "string" } }, { url = "nats://u:p@h/a?key=1", id = "b" }).target)
end)
