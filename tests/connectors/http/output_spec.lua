-- Goal: to_http is known by its id, and refuses wrong options at the start. Method: small scripts.
local half = require "half"

local function call(text)
   return ('values:to_http { url = "http://127.0.0.1", %s } '):format(text)
end

it("two outputs need an id", function()
   assert.equal("http:b", half.plan(call("") .. call('id = "b"')).outputs[2].node.target)
   assert.matches("give one of them an id", half.plan_refusal(call("") .. call("")))
end)

it("wrong options are refused", function()
   for text, wanted in pairs {
      ["key = tostring"] = 'key is an option of format = "elastic"',
      ['format = "loki", labels = {}'] = "labels must be a table such as",
      ['max_bytes_per_request = "65MiB"'] = "at most 64MiB",
   } do
      assert.matches(wanted, half.plan_refusal(call(text)))
   end
   assert.matches("to_http.*url", half.plan_refusal("values:to_http()"))
end)
