-- Goal: options of Avro and the registry become settings, and mistakes are named when the script is
-- loaded.
-- Method: one mistake at a time.
require "half"
local schemas = require "tidemill.formats.avro.schemas"

local URL = "http://127.0.0.1:1"

local function refused(words, f, checked)
   assert.error_matches(function() f("kafka", {}, checked) end, words, 1, true)
end

describe("schemas", function()
   it("make a source of Avro one of JSON", function()
      local settings = {}
      local checked = { format = "avro", key = "text", registry = { url = URL, token = "t" } }
      schemas.set_up_source("kafka", settings, checked)
      assert.same({ "json", "text" }, { checked.format, checked.key })
      assert.same({ value_format = "avro", ["registry.url"] = URL,
         ["registry.authorization"] = "Authorization: Bearer t" }, settings)
   end)

   it("are given as JSON, as a table, or by name", function()
      for given, text in pairs { [' "int"'] = ' "int"', int = '"int"', [{ "int" }] = '["int"]' } do
         local settings = {}
         schemas.set_up_output("out", settings, { format = "avro", registry = URL, schema = given })
         assert.equal(text, settings.value_schema)
      end
   end)

   it("name the mistakes of a source", function()
      refused("schemas need a registry", schemas.set_up_source, { key = "avro" })
      refused("must be a URL", schemas.set_up_source, { key = "avro", registry = "127.0.0.1:1" })
      refused("not of avro", schemas.set_up_source, { format = "avro", encoding = "latin1" })
      refused('only format = "avro"', schemas.set_up_source, { format = "text", registry = URL })
   end)

   it("name the mistakes of an output", function()
      for words, checked in pairs {
         ["needs the schema"] = { format = "avro" },
         ["registry has no effect"] = { format = "json" },
         ["is an option of"] = { format = "text", schema = "int" },
         ["must be JSON or a table"] = { format = "avro", schema = "order.avsc" },
         ["key_schema: there is no type"] = { format = "avro", schema = "int", key_schema = "x" },
         ['add format = "avro"'] = { format = "json", schema = { type = "record" } },
      } do
         checked.registry = URL
         refused(words, schemas.set_up_output, checked)
      end
   end)
end)
