-- Goal: a result that only looks false is said once, with its field; others are not.
-- Method: conditions that are called directly, with a stub for the warnings.
local conditions = require "tidemill.api.conditions"
local doubts = require "tidemill.api.doubts"
local field_names = require "tidemill.api.field_names"

local places = 0

---@param f function|string
---@param ... table records
---@return string[] warnings
local function warnings_of(f, ...)
   local said, say = {}, doubts.say
   function doubts.say(_, text) said[#said + 1] = text end
   places = places + 1
   f = conditions.checked(field_names.check_condition("filter", f), false, "place " .. places)
   for _, record in ipairs { ... } do assert.truthy(f(record)) end
   doubts.say = say
   return said
end

it("only the first text that says false is said", function()
   local said = warnings_of("is on", { ["is on"] = "fAlSe" }, { ["is on"] = "0" })
   assert.equal(1, #said)
   assert.matches('e["is on"] ~= "fAlSe"', said[1], 1, true)
   assert.matches('e["is on"] ~= nil', said[1], 1, true)
   assert.matches('types = { ["is on"] = "boolean" }', said[1], 1, true)
end)

it("other values are not said", function()
   assert.same({}, warnings_of("a", { a = "offer" }, { a = "" }, { a = 0 }, { a = "00" }))
end)

it("an id of 0, and the codes of Norway, are no flags", function()
   for field, text in pairs { id = "0", channel_id = "0", userId = "0", country = "NO",
      countryCode = "NO", lang = "no", ui_language = "no" } do
      assert.same({}, warnings_of(field, { [field] = text }))
      assert.same({}, warnings_of(function(e) return e[field] end, { [field] = text }))
   end
   for field, text in pairs { paid = "0", has_id = "0", error_code = "0", user_id = "false",
      same_country = "no", isHomeCountry = "NO", slang = "no" } do
      assert.equal(1, #warnings_of(field, { [field] = text }), field)
   end
end)

it("a function's field is named only if no other has the text", function()
   local function f(e) return e.a end
   assert.matches('the field "a"', warnings_of(f, { a = "no", b = "yes" })[1], 1, true)
   assert.matches("the function returns", warnings_of(f, { a = "no", b = "no" })[1], 1, true)
end)

it("what a search has found is no flag", function()
   assert.same({}, warnings_of(function(e) return e.a:match("%d") end, { a = "x0" }))
end)
