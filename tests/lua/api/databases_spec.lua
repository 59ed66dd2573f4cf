-- Goal: no password gets into the settings or a message. Method: the ways to write one.
local half = require "half"

local function call(text) return ('values:to_postgres { table = "t", %s }'):format(text) end

it("a password must be a secret", function()
   for _, text in ipairs {
      'url = "postgres://u:sesame@127.0.0.1/d"', 'url = "postgres://127.0.0.1/d?password=sesame"',
      'url = "postgres://127.0.0.1/d", password = "sesame"',
      'url = "postgres://u:p?sesame@127.0.0.1/d"', 'url = "postgres://u:p/sesame@127.0.0.1/d"',
   } do
      assert.matches("mill.secret", half.plan_refusal(call(text)))
      assert.not_matches("sesame", half.plan_refusal(call(text)))
   end
end)

it("the address is not a part of the target", function()
   for _, url in ipairs {
      'mill.secret("U")', '"postgresql://u:" .. mill.secret("P") .. "@127.0.0.1:1/d"',
      '"postgres://u@127.0.0.1:1/d"', '"postgres://127.0.0.1:1/d?user=a@b"',
   } do
      assert.equal("postgres:t/b",
         half.plan(call('id = "b", url = ' .. url)).outputs[1].node.target)
   end
end)

it("a wrong url gets an example", function()
   assert.matches('such as "postgres://', half.plan_refusal(call('url = "127.0.0.1"')))
   assert.matches('such as "postgres://', half.plan_refusal(call("")))
end)
