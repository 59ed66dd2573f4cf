-- Goal: C writes, reads and copies tables as plain Lua does: the same bytes, values and errors, in
-- the interpreter and in traces. Method: random values from seeds, against plain_values.lua.
local half = require "half"
local abi = require "tidemill.abi"
local ffi = require "ffi"
local joined = require "tidemill.values.joined"
local marks = require "tidemill.values.marks"
local marshal = require "tidemill.values.marshal"
local plain = require "plain_values"
local records = require "tidemill.values.records"
local spelling = require "tidemill.values.spelling"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local random = math.random
local ROUNDS = 1500

local function one_of(list) return list[random(#list)] end

local NUMBERS = {
   0, -0.0, 1, -1, 1.5, -32, -33, 127, 128, 255, 256, 65535, 65536, 2 ^ 32 - 1, 2 ^ 32, -2 ^ 31,
   2 ^ 53, 2 ^ 53 + 2, -2 ^ 53, 2 ^ 60, 1e300, 5e-324, 1750000000000, 5LL, 5ULL, 2LL ^ 53 + 1,
   -2LL ^ 53 - 1, 2LL ^ 60, 2ULL ^ 63, 2ULL ^ 63 + 5000, -1ULL,
}
local SIDE = '{"b":1.50,"a":[1,{"c":null}]}'
local CAPTURED = { 1 }

local function some_string()
   if random(10) == 1 then return ("x"):rep(one_of { 15, 16, 17, 31, 32, 255, 256 }) end
   local parts = {}
   for i = 1, random(0, 9) do parts[i] = one_of { "a", "a", "a", "b", "\0", "\255", '"' } end
   return table.concat(parts)
end

local function some_scalar()
   local kind = random(7)
   if kind <= 3 then return one_of(NUMBERS) end
   if kind <= 6 then return some_string() end
   return random(2) == 1
end

local some_value

local function fill(t, depth, maker)
   local count = random(8) == 1 and depth < 3 and random(14, 40) or random(0, 4)
   local kind = random(6)
   for i = 1, count do
      local name = kind <= 2 and i or kind == 3 and count + 1 - i or kind <= 5 and some_string()
      t[name or some_scalar()] = some_value(depth + 1, maker)
   end
   if random(8) == 1 then t[one_of { 0, 1, 2, "a" }] = random(2) == 1 or nil end
end

local function some_table(depth, maker)
   local t, texts = {}, {}
   fill(t, depth, maker)
   local kind = random(20)
   if kind <= 3 then
      for _ = 1, random(3) do
         local name = one_of { 1, 2, "a", "b", "aaaab" }
         texts[name] = one_of { "null", "1.50", "1e0" }
         if random(2) == 1 then t[name] = one_of { 1.5, 1 } end
      end
      spelling.attach(t, texts, random(2) == 1)
   elseif kind <= 5 then
      setmetatable(t, kind == 4 and marks.OBJECT or {})
   end
   maker.tables[#maker.tables + 1] = t
   return t
end

function some_value(depth, maker)
   local kind = random(100)
   if depth == 1 and kind > 10 or depth < 5 and kind > 75 then return some_table(depth, maker) end
   if kind <= 2 then return marks.null end
   if kind == 3 then return one_of(maker.tables) end
   if kind <= 7 and #maker.others > 0 then return one_of(maker.others) end
   return some_scalar()
end

--- Call a function with random values. Each has at most one kind of thing that may be refused.
local function each_value(check)
   local view, itself = views.of_string '{"a":1}', {}
   itself.a, itself.b = itself, itself
   local OTHERS = {
      {}, {}, {}, { view }, { view, joined.of(SIDE, #SIDE) }, { print }, { 0 / 0 }, { math.huge },
      { itself }, { { [{}] = 1 } }, { { [view] = 1 } }, { { [print] = 1 } }, { ffi.new("int[1]") },
   }
   for seed = 1, ROUNDS do
      math.randomseed(seed)
      check(some_value(1, { tables = { CAPTURED }, others = one_of(OTHERS) }), "seed " .. seed)
   end
end

local buffer = half.buffer()

--- The bytes and the result of a writer, or its error.
local function written(write, ...)
   buffer.struct.size, buffer.struct.failed = 0, false
   local is_done, result = pcall(write, buffer.pointer, ...)
   return (is_done and buffer.text() or "") .. " " .. tostring(result)
end

local function refuse(path) error("a view at " .. path, 0) end

local function shown_flat(v)
   if type(v) == "string" then return ("%q"):format(v) end
   if type(v) == "number" then return ("%.17g"):format(v) end
   if type(v) == "cdata" then return tostring(ffi.typeof(v)) .. written(plain.pack, v) end
   return type(v) == "table" and v ~= marks.null and "a table" or tostring(v)
end

--- All that can be seen of a value, as text.
local function shown(v, depth)
   if type(v) ~= "table" or v == marks.null or depth == 8 then return shown_flat(v) end
   local parts, texts, is_object = {}, spelling.texts_of(v)
   for name, inner in next, v do
      parts[#parts + 1] = shown_flat(name) .. "=" .. shown(inner, (depth or 0) + 1)
   end
   table.sort(parts)
   local meta = texts and shown(texts) .. tostring(is_object) or tostring(debug.getmetatable(v))
   return "{" .. table.concat(parts, ",") .. "}" .. meta
end

local function made(make, ...)
   return shown((select(2, pcall(make, ...))))
end

before_each(function() spelling.set_nulls "keep" end)
after_each(function() spelling.set_nulls "drop" end)

it("tables are written as plain Lua writes them", function()
   each_value(function(v, seed)
      assert.equal(written(plain.pack, v), written(values.pack, v), seed)
      assert.equal(written(plain.json, v, 1), written(values.json, v, 1), seed)
      assert.equal(written(plain.key, v), written(values.key, v), seed)
      assert.equal(written(plain.pack_kept, v, refuse), written(values.pack_kept, v, refuse), seed)
      local captured = { [CAPTURED] = true }
      assert.equal(written(plain.pack_kept, v, refuse, captured),
         written(values.pack_kept, v, refuse, captured), seed)
      if type(v) == "table" then assert.equal(plain.list_length(v), values.list_length(v), seed) end
   end)
end)

it("a small table is plain if it is written without a hole or a change", function()
   local captured, plain_count = { [CAPTURED] = true }, 0
   each_value(function(v, seed)
      if type(v) ~= "table" then return end
      buffer.struct.size, buffer.struct.failed = 0, false
      local is_plain = marshal.pack_kept(buffer.pointer, v, captured) == 0
      local is_found = marshal.is_plain(v, captured) ~= 0
      assert.is_true(is_found == is_plain or is_plain and #buffer.text() > 400, seed)
      plain_count = plain_count + (is_found and 1 or 0)
   end)
   assert.is_true(plain_count > ROUNDS / 10)
   assert.equal(0, marshal.is_plain({ ("x"):rep(5000) }, captured))
end)

it("objects that share their texts are written each with its own numbers", function()
   local function read(text) return marshal.read_json(text, #text) end
   local TEXT, captured = '{"a":1.50,"b":0.0,"c":3}', { [CAPTURED] = true }
   assert.equal(getmetatable(read(TEXT)), getmetatable(read(TEXT)))
   for _, change in ipairs { {}, { a = 2.5 }, { b = -0.0 }, { b = "0.0" }, { c = 1.5 }, { 7 } } do
      local t = read(TEXT)
      for name, value in pairs(change) do t[name] = value end
      assert.equal(written(plain.pack, t), written(values.pack, t))
      t.a = nil
      assert.equal(written(plain.pack_kept, t, refuse, captured),
         written(values.pack_kept, t, refuse, captured))
      assert.equal(0, marshal.is_plain(t, captured))
   end
   for i = 1, 2000 do
      local text = ('{"a":%d.0,"%s":0.%d0}'):format(i % 90, one_of { "b", "c" }, i % 7)
      assert.equal(text .. " nil", written(values.json, read(text), 1))
   end
end)

it("a table that a large state has twice is found", function()
   local state = {}
   for i = 1, 100 do state[i] = {} end
   assert.is_false(values.pack_kept(buffer.pointer, state, refuse, {}))
   state[101] = state[37]
   assert.is_true(values.pack_kept(buffer.pointer, state, refuse, {}))
end)

it("the aliases of a table include the tables inside them, also in countless places", function()
   local inner, once = {}, {}
   local t = { inner }
   for _ = 1, 28 do t = { t, t, t } end
   local is_twice = marshal.aliases { t, once, values.null, values.null }
   assert.same({ true, false, false }, { is_twice[inner], is_twice[t], is_twice[once] })
   assert.is_nil(is_twice[values.null])
end)

it("a buffer takes exactly as much as its maximum, and tables without end are given up", function()
   for _, v in ipairs { { "abc", 70000, {} }, { a = 1.5 }, { views.of_string "{}", 1 } } do
      local size = #written(plain.pack, v) - #" nil"
      for max = size - 1, size do
         local b = half.buffer(max)
         values.pack(b.pointer, v)
         assert.equal(max < size, b.struct.failed)
      end
   end
   local wide = {}
   for _ = 1, 30 do wide = { wide, wide, wide, wide } end
   for _, write in ipairs { values.pack, values.json, values.key } do
      local b = half.buffer(1000)
      pcall(write, b.pointer, wide, 1)
      assert.is_true(b.struct.failed)
   end
end)

it("what is read back is written as the same bytes", function()
   each_value(function(v, seed)
      for read, write in pairs {
         [marshal.unpack] = plain.pack, [marshal.read_key] = plain.key,
      } do
         buffer.struct.size = 0
         if pcall(write, buffer.pointer, v) then
            local bytes = buffer.text()
            local back = read(bytes, #bytes, views.from_c)
            -- A list with a hole, whose text is null, comes back in another form the first time.
            if not bytes:find("null", 1, true) then
               assert.equal(bytes .. " nil", written(write, back), seed)
            end
            if write == plain.pack then -- a key forgets texts, and whether 2^60 was an integer
               assert.equal(written(plain.json, v, 1), written(plain.json, back, 1), seed)
            end
         end
      end
   end)
end)

it("damaged msgpack is refused where a scan refuses it", function()
   each_value(function(v, seed)
      buffer.struct.size = 0
      if not pcall(plain.pack, buffer.pointer, v) then return end
      local bytes, is_cut = buffer.text(), random(2) == 1
      local at = random(#bytes)
      local rest = is_cut and "" or string.char(random(0, 255)) .. bytes:sub(at + 1)
      bytes = bytes:sub(1, at - 1) .. rest
      local is_read, why = pcall(marshal.unpack, bytes, #bytes, views.from_c)
      if marshal.is_value(bytes, #bytes) then
         assert.is_true(is_read or why == "table index is NaN", seed)
      elseif is_cut then
         assert.equal("a stored value is damaged", why, seed)
      end
   end)
   local long, deep = "\221\255\255\255\255", ("\145"):rep(32) .. "\144"
   assert.equal("a stored value is damaged", half.failure(marshal.unpack, long, #long))
   assert.equal("a stored value is damaged", half.failure(marshal.unpack, deep, #deep))
   assert.is_table(marshal.unpack(deep:sub(2), #deep - 1))
   local nan = marshal.unpack("\145\203\255\250\0\0\0\0\0\8", 10)[1] -- the bits of an object
   assert.is_true(type(nan) == "number" and nan ~= nan)
end)

it("a copy is what plain Lua makes", function()
   each_value(function(v, seed)
      assert.equal(made(plain.copy, v), made(values.copy, v), seed)
   end)
   local copied = records.copy { 1, { e = views.of_string '{"a":[1]}' } }
   assert.same({ 1, { e = { a = { 1 } } } }, copied)
end)

--- What # gives while a list of so many elements gets holes.
local function lengths(list, count, seed)
   math.randomseed(seed)
   local seen = { #list }
   for i = 2, 5 do
      list[random(count + 1)] = nil
      seen[i] = #list
   end
   return table.concat(seen, " ")
end

it("# finds the same end of a list with holes as after plain Lua", function()
   for seed = 1, ROUNDS do
      math.randomseed(seed)
      local count, parts = random(0, random(2) == 1 and 8 or 40), {}
      for i = 1, count do parts[i] = i end
      local text = "[" .. table.concat(parts, ",") .. "]"
      assert.equal(lengths(plain.read_json(text, #text, nil, true), count, seed),
         lengths(marshal.read_json(text, #text, nil, true), count, seed), text)
      for _ = 1, random(0, 2) do parts[#parts + 1] = ("[%d]=0"):format(random(0, count + 4)) end
      text = "return {" .. table.concat(parts, ",") .. "}"
      for _, t in ipairs { loadstring(text)(), plain.copy(loadstring(text)()) } do
         local wanted = lengths(plain.copy(t), count, seed)
         assert.equal(wanted, lengths(values.copy(t), count, seed), text)
      end
   end
end)

it("a copy of many tables is whole, and one without end can be stopped", function()
   local many = {}
   for i = 1, 10000 do many[i] = { i, { views.of_string '{"a":1}' } } end
   local copied = records.copy(many)
   for i = 1, #many do assert.is_true(copied[i][1] == i and copied[i][2][1].a == 1) end
   assert.is_false(rawequal(many[9999][2], values.copy(many)[9999][2]))
   local wide = {}
   for _ = 1, 12 do wide = { wide, wide, wide } end
   for _ = 1, 19 do many[10000] = { many[10000] } end
   for _ = 1, 10 do many = { many } end
   assert.is_table(values.copy(many)) -- 32 deep
   assert.matches("deeper than 32", half.failure(values.copy, { many }))
   jit.flush() -- compiled code calls no hook
   local before = collectgarbage "count"
   debug.sethook(function() error("stopped", 0) end, "", 100)
   local _, why = pcall(values.copy, wide)
   debug.sethook()
   assert.equal("stopped", why)
   assert.is_true(collectgarbage "count" - before < 10000)
end)

local function some_json_scalar()
   if random(200) == 1 then return one_of { '"\\x"', "1e999", "tru" } end
   return one_of {
      "null", "true", "false", "1", "1.50", "-0", "1e3", "9007199254740993", '"a\\nb"', '""',
      "18446744073709551615", "123456789012345678901234567890", '"text"',
   }
end

local function some_json_name(i)
   if random(2000) == 1 then return '"\\x": ' end
   return ('"%s%s": '):format(("n"):rep(random(0, 17)), one_of { "", "\\t", "x", i })
end

local function some_json(depth)
   local kind, parts = random(depth == 1 and 2 or 12), {}
   if kind > 2 or depth > 3 then return some_json_scalar() end
   for i = 1, random(6) == 1 and random(30, 45) or random(0, 5) do
      parts[i] = (kind == 1 and some_json_name(i) or "") .. some_json(depth + 1)
   end
   return (kind == 1 and "{%s}" or "[%s]"):format(table.concat(parts, ","))
end

it("JSON becomes the tables that plain Lua makes", function()
   for seed = 1, ROUNDS / 2 do
      math.randomseed(seed)
      local text, nulls = some_json(1), ({ false, marks.null })[random(3)]
      local is_list = text:sub(1, 1) == "["
      spelling.set_nulls(one_of { "keep", "drop" })
      assert.equal(made(plain.read_json, text, #text, nulls, is_list),
         made(marshal.read_json, text, #text, nulls, is_list), text)
   end
end)

it("a loop is compiled whole, and C sees each store before a call", function()
   local own = half.load_again "tidemill.values.marshal" -- LuaJIT may have given up on the other
   local b, seen, ends, has_loop = half.buffer(), {}, {}, false
   local function note(what, trace, _, _, why)
      local link = what == "stop" and require("jit.util").traceinfo(trace).linktype
      ends[#ends + 1], has_loop = link or what .. " " .. tostring(why), has_loop or link == "loop"
   end
   half.compile_afresh(function()
      local pointer, bytes, t = b.pointer, b.struct, { n = 0 }
      jit.attach(note, "trace")
      for i = 1, 3000 do
         bytes.size = 0
         t.n = i
         own.pack(pointer, { t, i }, 1)
         t.n = -1
         local size = tonumber(bytes.size)
         local back = own.unpack(bytes.data, size)
         abi.C.mill_pack_number(pointer, i)
         local boxed = own.unpack(bytes.data + size, tonumber(bytes.size) - size)
         seen[i] = back[1].n + back[2] + boxed
      end
      jit.attach(note)
   end)
   assert.equal(jit.status(), has_loop, table.concat(ends, ", "))
   for i = 1, #seen do assert.equal(3 * i, seen[i]) end
end)
