-- Goal: sources and outputs take Protobuf with a type, and say what is missing otherwise.
local half = require "half"

-- message M { optional int32 n = 1; }
local SET = "\10\16\34\14\10\1M\18\9\10\1n\24\1\32\1\40\5"
local GIVEN = { read_file = function() return SET end }
local PB = '{ format = "protobuf", message = mill.protobuf("a.desc", "M") }'

it("files get a varint before each message", function()
   local node = half.plan('values:to_files("out", ' .. PB .. ")", GIVEN).outputs[1].node
   assert.same({ "pb", "\2\8\7" }, { node.settings.extension, node.encoder.encode { n = 7 } })
end)

it("mistakes are named", function()
   for text, words in pairs {
      ['job:stdin { format = "protobuf" }'] = "needs the type of its messages",
      ['values:to_stdout { format = "protobuf", message = "M" }'] = "needs the type",
      ["job:stdin { message = 1 }"] = 'message is an option of format = "protobuf"',
      ["values:to_stdout { message = 1 }"] = 'message needs format = "protobuf"',
      ['values:key_by("n"):to_stdout' .. PB] = "no place for the key of a pair",
   } do
      assert.matches(words, half.plan_refusal(text, GIVEN), 1, true)
   end
end)
