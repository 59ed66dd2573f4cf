-- Goal: the rows of an output are folded by its key, and a difference names each row's fault.
-- Method: bare nodes, and rows as JSON.
require "half"
local json = require("tidemill.values.records").json
local output_table = require "tidemill.tools.tester.output_table"

local function fold(node, ...)
   local current = output_table.new(node, json.encode, json.decode)
   for _, line in ipairs { ... } do current:add(line) end
   return current
end

local PAIRS = { input = { keyed = true } }

it("a pair replaces the one with its key and window, and a null removes it", function()
   assert.same({ '["a",2]', '[false,0]' },
      fold(PAIRS, '["a",1]', '["b",1]', '[false,0]', '["a",2]', '["b",null]'):rows())
   local first, second = ',{"end_ms":1,"start_ms":0}]', ',{"end_ms":2,"start_ms":1}]'
   assert.same({ '["a",2' .. second },
      fold(PAIRS, '["a",1' .. first, '["a",2' .. second, '["a",null' .. first):rows())
end)

it("records without a key stay", function()
   assert.same({ "1", "1", "[2,null]" }, fold({ input = {} }, "1", "[2,null]", "1"):rows())
end)

it("the key of the target counts", function()
   local target = { key_of = function(r) return r.id end, needs_row = true, compares_texts = true }
   local node = { input = { target_rows = target }, target_rows = target }
   assert.same({ '{"id":"1"}' },
      fold(node, '{"id":1}', '{"id":2}', '{"id":"1"}', "[2,null]"):rows())
end)

it("a difference has missing, extra and differing rows", function()
   local current = fold(PAIRS, '["a",1]', '["b",2]', '["c",3.01]')
   assert.is_nil(current:difference({ '["c",3]', '["b",2]', '["a",1]' }, 0.1))
   assert.equal('  expected  ["a",5]\n    but is  ["a",1]\n  missing   ["d",1]\n  missing   7\n'
      .. '  extra     ["b",2]', current:difference { '["a",5]', '["c",3.01]', '["d",1]', "7" })
end)

it("changing rows without a key are refused", function()
   assert.matches("^print gets changing rows without a key",
      output_table.refusal { kind = "print", input = { changes = {} } })
   assert.is_nil(output_table.refusal { input = { changes = {}, keyed = true } })
end)
