-- Goal: mill.protobuf reads and writes what the encoding's specification says, and each refusal
-- names its field. Method: descriptor sets and messages that are built here, without protoc.
local half = require "half"
local json = require("tidemill.values.records").json
local types = require "tidemill.formats.protobuf.types"

local function varint(n)
   return n < 128 and string.char(n) or string.char(n % 128 + 128) .. varint(math.floor(n / 128))
end

local function item(number, v)
   if type(v) == "number" then return varint(number * 8) .. varint(v) end
   return v and varint(number * 8 + 2) .. varint(#v) .. v or ""
end

local INT32, STRING, MESSAGE, BYTES, UINT64, REQUIRED, REPEATED = 5, 9, 11, 12, 4, 2, 3

local function message(name, fields)
   local bytes = item(1, name)
   for number, f in ipairs(fields) do
      bytes = bytes .. item(2, item(1, f[1]) .. item(3, number) .. item(4, f.label or 1)
         .. item(5, f[2]) .. item(6, f[3]) .. item(7, f.default) .. item(9, f.oneof))
   end
   return bytes
end

local function file(syntax, ...)
   local bytes = item(2, "t") .. item(12, syntax)
   for _, one in ipairs { ... } do bytes = bytes .. item(4, one) end
   return item(1, bytes)
end

local SET = file("proto3", message("M", {
   { "n", INT32 }, { "s", STRING, oneof = 0 }, { "m", MESSAGE, ".t.M", oneof = 0 },
   { "list", UINT64, label = REPEATED }, { "map", MESSAGE, ".t.M.E", label = REPEATED },
   { "b", BYTES, oneof = 1 },
}) .. item(3, message("E", { { "key", INT32 }, { "value", STRING } }) .. item(7, item(7, 1))))
   .. file("proto2", message("Old", {
      { "a", INT32, label = REQUIRED }, { "d", INT32, default = "-5" }, { "o", MESSAGE, ".t.Old" },
   }), message("Long", {
      { "s", STRING, default = ("x"):rep(2 ^ 20) }, { "l", MESSAGE, ".t.Long", label = REPEATED },
   }) .. item(3, message("Inner", {})))

local function make(name, given, set)
   local mill = {}
   types.add(mill, { beside = {}, modules = { ["file:a"] = { text = set or SET } } })
   return mill.protobuf("a", name, given)
end

local function fails(words, f, ...) assert.matches(words, half.failure(f, ...), 1, true) end

local M, Old = make "t.M", make "t.Old"

it("writes fields in order, and leaves out zeros that have no presence", function()
   assert.equal("", M:encode { n = 0, list = {}, map = {} })
   assert.equal("\8\150\1\18\0\34\2\1\2", M:encode { list = { 1, 2 }, s = "", n = 150 })
   assert.equal("\42\5\8\1\18\1a", M:encode { map = { "a" } })
   assert.equal("\42\5\8\7\18\1\0", M:encode { map = { [7] = "\0" } })
   assert.is_true(M:decode(M:encode { list = { 0ULL - 1 } }).list[1] == 0ULL - 1)
end)

it("merges the parts of a message, unless another field of its oneof came between", function()
   local first, second = item(3, "\8\1\32\1"), item(3, "\34\1\2")
   assert.equal('{"list":[1,2],"map":{},"n":1}', json.encode(M:decode(first .. second).m))
   assert.equal('{"list":[2],"map":{},"n":0}', json.encode(M:decode(first .. "\18\0" .. second).m))
   assert.equal('{"0":"b"}', json.encode(M:decode(item(5, "\8\0\18\1a") .. item(5, "\18\1b")).map))
   assert.same({ a = 1, d = -5, o = { a = 3, d = 2 } }, Old:decode "\26\2\16\2\8\1\26\2\8\3")
   assert.same({ a = 1 }, make("t.Old", { defaults = false }):decode "\8\1")
end)

it("names the field of a bad message", function()
   for bytes, words in pairs {
      ["\26\1\8"] = "t.M: m.n: the bytes are cut off", ["\18\1\255"] = "s: the string is not UTF-8",
      ["\34\1\128"] = "list: the packed list", ["\10\0"] = "n: it was written with another type",
      ['{"n":1}'] = "t.M: the bytes", ["\75\84"] = "t.M: the bytes", ["\0\1"] = "Confluent",
      [("\75"):rep(1e6)] = "t.M: the bytes",
   } do
      fails(words, M.decode, M, bytes)
   end
   fails("o.a: the required field is missing", Old.decode, Old, "\8\1\26\0")
   local Long = make "t.Long"
   fails("larger than 112 MiB", Long.decode, Long, ("\18\0"):rep(200))
end)

it("names the field of a row that does not fit", function()
   for words, row in pairs {
      ["m.n: int32 needs a whole number"] = { m = { n = 2 ^ 31 } }, ["not 1.5"] = { n = 1.5 },
      ["list: uint64 needs"] = { list = { -1 } }, ["needs a list"] = { list = 1 },
      ["x: t.M has no such field"] = { x = 1 }, ["m: s of the same oneof"] = { s = "", m = {} },
      ["map: a key needs"] = { map = { k = "" } }, ["s: string needs UTF-8"] = { s = "\255" },
      ["b: bytes needs"] = { b = "?" }, ["needs a record"] = "text",
      ["larger than 16 MiB"] = { s = ("x"):rep(2 ^ 24) },
   } do
      fails(words, M.encode, M, row)
   end
   fails("a: the required field is missing", Old.encode, Old, { d = 1 })
end)

it("reads 32 levels", function()
   local bytes = "\8\1"
   for _ = 2, 32 do bytes = "\8\1" .. item(3, bytes) end
   assert.equal(1, Old:decode(bytes).o.o.a)
   fails("o.o: messages are nested deeper than 32 levels", Old.decode, Old, item(3, bytes))
end)

it("writes and checks the indexes of Confluent's header", function()
   assert.equal("\0\0\0\1\2\0\8\1", make("t.M", { schema_id = 258 }):encode { n = 1 })
   local Inner = make("t.Long.Inner", { schema_id = 1 })
   assert.equal("\0\0\0\0\1\4\2\0", Inner:encode {})
   assert.same({}, Inner:decode(Inner:encode {}))
   fails("names another message", M.decode, M, Inner:encode {})
   assert.equal(1, make("t.M", { check_indexes = false }):decode(Inner:encode {} .. "\8\1").n)
end)

it("says what is wrong with a descriptor set", function()
   fails("no message Old; it has t.Old", make, "Old")
   fails("it has t.Long, t.M, t.Old", make, "t.New")
   fails("not a descriptor set", make, "t.M", nil, 'syntax = "proto3";')
   fails("not a descriptor set", make, "t.M", nil, "")
   fails("an edition", make, "t.M", nil, file("editions", message("M", {})))
   fails("it lacks u.X, the type of t.M.x; give protoc --include_imports", make, "t.M", nil,
      file("proto3", message("M", { { "x", MESSAGE, ".u.X" } })))
end)
