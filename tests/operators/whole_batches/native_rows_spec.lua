-- Goal: the cells of C become rows, and rows become keys and values; rows are of one call.
-- Method: an engine whose readers and results are made here.
local abi = require "tidemill.abi"
local half = require "half"

local ffi = abi.ffi

--- A linker, the module over an engine that reads `numbers` in two parts, and the written rows.
local function world(numbers)
   local cells, at, written = ffi.new("struct mill_cell[8]"), 0, {}
   local row = half.buffer()
   local C = setmetatable({
      mill_batch_open = function()
         at = 0
         return ffi.new("char[1]")
      end,
      mill_batch_cells = function() return cells end,
      mill_batch_read = function()
         if numbers.fail then return 0xffffffff end
         local count = math.min(2, #numbers - at)
         for i = 0, count - 1 do
            cells[i].kind, cells[i].num = abi.NUMBER, numbers[at + i + 1]
         end
         at = at + count
         return count
      end,
      mill_batch_close = function() end,
      mill_batch_free = function() end,
      mill_batch_results = function() end,
      mill_row_begin = function()
         abi.C.mill_buffer_clear(row.pointer)
         return row.pointer
      end,
      mill_row_end = function(_, key)
         written[#written + 1] = { ffi.cast("struct half_buffer *", key).size, #row.text() }
         return numbers.refuse and -1 or 0
      end,
   }, { __index = abi.C })
   package.loaded["tidemill.abi"] = setmetatable({ C = C }, { __index = abi })
   local module = half.load_again("tidemill.operators.whole_batches.native_rows")
   package.loaded["tidemill.abi"] = abi
   local linker = {
      runtime = {}, host = { spill_folder = "." }, key = half.buffer().pointer,
      plan = { options = { collect_max = 1000 } },
   }
   return linker, module, written
end

it("rows are read in parts, as often as wanted", function()
   local linker, module = world { 1, 2, 3 }
   local rows = module.make_source(linker, nil, 0, {})()
   assert.same({ 1, 2, 3 }, rows:collect())
   assert.equal(3, rows:count())
   local step = rows:each()
   for i = 1, 3 do assert.equal(i, step()) end
   assert.is_nil(step())
   assert.is_nil(step())
end)

it("rows are of one call", function()
   local linker, module = world { 1 }
   local source = module.make_source(linker, nil, 0, {})
   local rows = source()
   source()
   assert.equal("rows used after their call; collect() them into a list",
      half.failure(rows.count, rows))
   linker, module = world { fail = true }
   rows = module.make_source(linker, nil, 0, {})()
   assert.truthy(half.failure(rows.count, rows):find "^rows used after their call")
end)

it("records have no key, and pairs do", function()
   local linker, module, written = world {}
   module.make_writer(linker, {})({ 5, "text" })
   assert.same({ { 0, 1 }, { 0, 5 } }, written)
   linker, module, written = world {}
   module.make_writer(linker, { keyed = true })({ { "a", 5 } })
   assert.same({ { 2, 1 } }, written)
end)

it("a row that is too large, or of another kind, is an error", function()
   local linker, module = world { refuse = true }
   assert.equal("a row is larger than 16 MiB",
      half.failure(module.make_writer(linker, {}), { 1 }))
   local put = module.make_put(linker, { keyed = true, windowed = true })
   assert.equal('returned pairs, and the stream before it has windows; add { gives = "pairs" }',
      half.failure(put, 1, 2))
end)
