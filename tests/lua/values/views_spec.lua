-- Goal: a view reads the fields of its text, and says what it cannot.
-- Method: views of strings; those of a chunk's rows need C: tests/cases/views and
-- tests/engine/pipeline/script/test_block_run.c.
local half = require "half"
local marks = require "tidemill.values.marks"
local views = require "tidemill.values.views"
local ffi = require "ffi"

local of = views.of_string

it("a field is read by its name", function()
   local e = of '{"n":1.5,"s":"a\\nb","yes":true,"no":false,"null":null,"\\u0061":7}'
   assert.equal(1.5, e.n)
   assert.equal("a\nb", e.s)
   assert.is_true(e.yes)
   assert.is_false(e.no)
   assert.is_nil(e.null)
   assert.is_nil(e.missing)
   assert.equal(7, e.a)
end)

it("wide integers are exact", function()
   local e = of '{"i":-9223372036854775808,"u":18446744073709551615}'
   assert.is_true(e.i == -2LL ^ 63)
   assert.is_true(ffi.istype("uint64_t", e.u))
   assert.equal("18446744073709551615", tostring(e.u))
end)

it("what is nested is a view, or a list of values and views", function()
   local e = of '{"o":{"p":{"q":1}},"l":[1,null,[2],{"r":3}]}'
   assert.equal(1, e.o.p.q)
   assert.equal(4, #e.l)
   assert.equal(1, e.l[1])
   assert.equal(marks.null, e.l[2])
   assert.same({ 2 }, e.l[3])
   assert.equal(3, e.l[4].r)
end)

it("a nested view keeps the text that it stands on", function()
   local nested = {}
   for i = 1, 1000 do nested[i] = of(('{"o":{"p":%d}}'):format(i)).o end
   collectgarbage()
   collectgarbage()
   for i = 1, 1000 do assert.equal(i, nested[i].p) end
end)

it("so does one in a list, and one of a record that is kept for the chunk", function()
   for _, make in ipairs { of, views.of_kept } do
      local nested = {}
      for i = 1, 1000 do
         local text = ('{"o":{"p":%d},"l":[[{"q":{"p":%d}}]]}'):format(i, i)
         nested[i] = i % 2 == 0 and make(text).o or make(text).l[1][1]
      end
      for _ = 1, 3 do collectgarbage() end
      for i = 1, 1000 do nested[-i] = ("%040d"):format(i) end -- in the memory that was freed
      for i = 1, 1000 do assert.equal(i, (nested[i].q or nested[i]).p) end
   end
end)

it("a value that is spelled wrong is an error that names the field", function()
   assert.equal("n: no JSON value", half.failure(function() return of('{"n":nul}').n end))
   assert.equal("an element: a number that is too large",
      half.failure(function() return of('{"n":[1e999]}').n end))
end)

it("it is told from other values", function()
   assert.is_true(views.is_view(of "{}"))
   for _, v in ipairs { 1, "{}", {}, 5LL, true, marks.null, ffi.new("int[1]") } do
      assert.is_false(views.is_view(v))
   end
end)

it("it is compared with none of its kind, and equals nothing else", function()
   local e, f = of "{}", of "{}"
   assert.is_false(e == nil)
   assert.is_true(e ~= nil)
   assert.is_false(e == 5LL)
   assert.truthy(half.failure(function() return e == f end):find("views cannot be compared"))
end)

it("it cannot be changed, measured or indexed by other than names", function()
   local e = of "{}"
   assert.truthy(half.failure(function() e.x = 1 end)
      :find("a view cannot be changed; mill.with(e, {x = ...}) makes a table with it", 1, true))
   assert.truthy(half.failure(function() return #e end):find("a view has no length", 1, true))
   for _, f in ipairs {
      function() return e + 1 end, function() return 1 / e end, function() return -e end,
      function() return "a" .. e end, function() return e .. "a" end, function() return e < e end,
      function() return e <= 5 end,
   } do
      assert.truthy(half.failure(f)
         :find("a view is a record, neither a number nor a string; read its fields", 1, true))
   end
   assert.truthy(half.failure(function() return e() end):find("not a function", 1, true))
   assert.truthy(half.failure(function() return e[1] end)
      :find("the name of a view's field must be a string, not number", 1, true))
end)

it("rows that are over take their views with them", function()
   local e = of '{"n":1}'
   views.end_rows()
   local failure = half.failure(half.as_script, "return (...).n + 0", e)
   assert.equal("job.lua:1: view used after its call; keep mill.copy(e)", failure)
   for _, f in ipairs { tostring, views.to_table, views.text_of } do -- no line of ours is named
      assert.equal("view used after its call; keep mill.copy(e)", half.failure(f, e))
   end
end)

it("it is its text", function()
   assert.equal('{ "a" : 1 }', tostring(of '{ "a" : 1 }'))
   local text, size = views.text_of(of "{}")
   assert.equal("{}", ffi.string(text, size))
end)

it("C's records are looked at in place or copied", function()
   local text = '{"n":1}'
   local memory = ffi.new("char[?]", #text, text)
   local before = views.copy_from_c(true)
   local copied = views.from_c(memory, #text)
   assert.is_true(views.copy_from_c(false))
   local seen = views.from_c(memory, #text)
   ffi.copy(memory, '{"n":2}', #text)
   assert.equal(1, copied.n)
   assert.equal(2, seen.n)
   views.copy_from_c(before)
end)

it("a table of it has no views, no nulls, and the first of one name", function()
   local e = of '{"a":{"b":[{"c":1},null]},"d":null,"a":2,"e":{},"f":[]}'
   local t = views.to_table(e)
   assert.same({ a = { b = { { c = 1 }, marks.null } }, e = {}, f = {} }, t)
   assert.equal(marks.OBJECT, debug.getmetatable(t.e))
   assert.is_nil(debug.getmetatable(t.f))
   assert.same({ "a", "d", "e", "f" }, views.fields(e))
   assert.same({}, views.fields(of "{}"))
end)

it("its text gives the same table, unless that cannot be made", function()
   for _, text in ipairs {
      "{}", '{"a":null,"a":1,"b":2,"b":null}', '{"a":[1,null,[{"b":"\\u0041"}]],"c":{"d":[]}}',
      ('{"a":'):rep(63) .. "{}" .. ("}"):rep(63),
   } do
      assert.is_true(views.is_readable(of(text)))
      assert.same(views.to_table(of(text)), views.table_at(text, #text))
   end
   for _, text in ipairs { '{"a":1e999}', '{"a":[{"b":nul}]}', '{"\\u00":1}' } do
      assert.is_false(pcall(views.to_table, of(text)))
      assert.is_false(views.is_readable(of(text)))
   end
end)

it("any JSON is decoded, with nulls", function()
   assert.same({ 1, { x = marks.null } }, (views.decode '[1,{"x":null}]'))
   assert.equal("a", (views.decode '"a"'))
   assert.equal(marks.null, (views.decode "null"))
   assert.is_false((views.decode "false"))
   local value, wrong = views.decode "[1"
   assert.is_nil(value)
   assert.equal("it ends too early", wrong)
end)

describe("a view of a row", function()
   local ROWS = 10000
   local texts = { "view", "click", "ad1", "ad2" }

   -- The module again, with columns made here in place of C's. To busted one text is one FFI type,
   -- so the types of this instance have texts of their own.
   local function load_with_columns(columns)
      local real = require "tidemill.abi"
      local function mill_records_field(_, name) return columns[name] end
      local function typeof(text) return ffi.typeof(text .. " ") end
      package.loaded["tidemill.abi"] = setmetatable({
         ffi = setmetatable({ typeof = typeof }, { __index = ffi }),
         C = setmetatable({ mill_records_field = mill_records_field }, {
            __index = function(_, name) return real.C[name] end,
         }),
      }, { __index = real })
      finally(function() package.loaded["tidemill.abi"] = real end)
      local text = half.read "lua/tidemill/values/views.lua"
      return assert(loadstring(text, "=tidemill.values.views"))()
   end

   local function make_columns()
      local columns = {}
      for name, first in pairs { event_type = 1, ad_id = 3 } do
         local cells = ffi.new("struct mill_cell[?]", ROWS)
         for i = 0, ROWS - 1 do
            local text = texts[first + i % 2]
            cells[i].kind, cells[i].ptr, cells[i].len = 2, text, #text
         end
         columns[name] = cells
      end
      return columns
   end

   -- What is generated for filter(...):map_to_pair(...), with a count behind it.
   local LOOP = [[local view, open, f1, f2, slots, cells = ... return function(n)
      local generation = open(1)
      for i = 0, n - 1 do
         local r = view(i, generation)
         if not f1(r) then goto next0 end
         do local k, v = f2(r) local q = slots[k] cells[q] = cells[q] + v end
      ::next0:: end
   end]]

   local function make_loop()
      local columns = make_columns()
      local fresh = load_with_columns(columns)
      local lives = ffi.new("struct mill_lives")
      local open = fresh.bind { lives = lives, records = { ffi.new("char[1]") } }
      local counts = ffi.new("double[2]")
      local f1 = half.as_script('return function(e) return e.event_type == "view" end')
      local f2 = half.as_script("return function(e) return e.ad_id, 1 end")
      local loop = assert(loadstring(LOOP, "=segment1"))(fresh.view, open, f1, f2,
         { ad1 = 0, ad2 = 1 }, counts)
      return loop, counts, columns
   end

   it("is never made by a loop that is compiled", function()
      local loop, counts, columns = make_loop()
      local grown
      half.compile_afresh(function()
         for _ = 1, 20 do loop(ROWS) end
         local before = collectgarbage "count"
         for _ = 1, 20 do loop(ROWS) end
         grown = collectgarbage "count" - before
      end)
      assert.same({ 40 * ROWS / 2, 0 }, { counts[0], counts[1] })
      assert.is_true(grown < 16, grown .. " KiB for 200,000 records")
      assert.is_not_nil(columns)
   end)
end)

describe("a wide record", function()
   local function wide(count, times)
      local members = {}
      for i = 1, count do members[i] = ('"k%d" : %d'):format(i, i * times) end
      return of('{ "\\u006b1":-1, "\\ud800":0, "null":null, "s":"a\\nb", "o":{"p":1.50}, "n":2.50, '
         .. table.concat(members, " , ") .. " }")
   end

   it("gives the same fields at each read, also in turn with another", function()
      local records = { wide(200, 1), wide(200, 2) }
      for round = 1, 6 do
         local times = round % 2 + 1
         local e = records[times]
         for i = 200, 2, -1 do assert.equal(i * times, e["k" .. i]) end
         assert.same({ -1, "a\nb", 1.5 }, { e.k1, e.s, e.o.p })
         assert.is_nil(e.null)
         assert.is_nil(e.k201)
         assert.same({ 2.5, "2.50" }, { e.n, views.spelling(e, "n") })
      end
   end)

   it("is read in linear time", function()
      local e, sum, began = wide(50000, 1), 0, os.clock()
      for i = 2, 50000 do sum = sum + e["k" .. i] end
      assert.equal(50000 * 50001 / 2 - 1, sum)
      assert.is_true(os.clock() - began < 5) -- a search for each field takes half a minute
   end)
end)

describe("a reader", function()
   local TEXTS = {
      '{"n":1.50,"s":"plain","o":{"n":2,"s":"inner"},"l":[{"n":3}],"null":null}',
      '{"n":2,"s":"a\\nb","o":{"n":3,"s":"other"},"l":[{"n":4}]}',
      '{ "s" : "blanks", "n":123456789012345678901234567890, "o":{}, "l":[{}], "n":0 }',
      '{"o":{},"l":[{}]}',
   }

   local function fields_of(e)
      return {
         tostring(e.n), views.spelling(e, "n"), e.s, e.o.n, e.o.s, e.l[1].n, e.missing,
         tostring(e.null), views.spelling(e, "null"),
      }
   end

   it("gives the fields that any view gives, also of its earlier records", function()
      local read, other = views.reader(), views.reader()
      local before, before_text = nil, nil
      for i = 0, 99 do
         local text = TEXTS[math.floor(i / 3) % #TEXTS + 1]
         local e = (i % 7 == 0 and other or read)(text, #text)
         assert.same(fields_of(of(text)), fields_of(e))
         if before then assert.same(fields_of(of(before_text)), fields_of(before)) end
         before, before_text = e, text
      end
   end)

   it("has a cell for a field that was read of an earlier record", function()
      local read, text = views.reader(), TEXTS[1]
      local first = read(text, #text)
      assert.is_nil(views.cell_of(first, "n"))
      local second = read(text, #text)
      assert.equal(1.5, views.cell_of(second, "n").num)
      assert.is_nil(views.cell_of(first, "n"))
      assert.is_nil(views.cell_of(second.o, "n"))
   end)

   it("reads more fields than it has cells", function()
      local read, members = views.reader(), {}
      for i = 1, 50 do members[i] = ('"k%d":%d'):format(i, i) end
      local text = "{" .. table.concat(members, ",") .. "}"
      for _ = 1, 2 do
         local e = read(text, #text)
         for i = 50, 1, -1 do assert.equal(i, e["k" .. i]) end
      end
   end)
end)

it("another text in the same memory has its own fields", function()
   local bytes = ffi.new("char[200]")
   for i = 1, 9 do
      local text = ('{"pad":"%s","n":%d,"rest":"%s"}'):format(("x"):rep(i), i, ("y"):rep(90 - i))
      ffi.copy(bytes, text)
      assert.equal(i, views.of_chunk(bytes, #text).n)
   end
end)
