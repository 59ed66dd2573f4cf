--- The boundary to C: declares what engine/base/tidemill_ffi.h declares, once per Lua state, and
--- checks that both sides agree on the sizes of the structs.
local ffi = require "ffi"

local M = {}

-- The same numbers stand in engine/base/ffi_layout.c.
local SIZES = {
   mill_cell = 16,
   mill_slice = 16,
   mill_word = 8,
   mill_cursor = 48,
   mill_member = 56,
   mill_members = 24,
   mill_lives = 12,
   mill_range = 8,
   mill_lookup = 4,
   mill_group = 88,
   mill_call = 80,
   mill_input = 128,
   mill_control = 120,
   mill_trial = 24,
   mill_counter = 88,
   mill_event = 80,
   mill_slot = 16,
   mill_span = 16,
   mill_column = 16,
   mill_summaries = 64,
   mill_period = 24,
   mill_time_form = 24,
   mill_table = 40,
   mill_rank = 40,
   mill_place = 64,
   mill_message = 64,
   mill_sorted = 24,
   mill_csv_options = 32,
}

if not pcall(ffi.typeof, "struct mill_cell") then
   ffi.cdef(require "tidemill.header")
end

for name, size in pairs(SIZES) do
   local actual = ffi.sizeof("struct " .. name)
   assert(actual == size, ("struct %s has %d bytes, not %d"):format(name, actual, size))
end

M.ffi = ffi

--- The exported functions: those of the program itself, or of a library when the Lua half runs
--- outside of it (unit tests).
M.C = os.getenv("TIDEMILL_ABI") and ffi.load(os.getenv("TIDEMILL_ABI")) or ffi.C

--- A buffer of the engine, which the garbage collector frees.
---@param max number the most bytes that it may hold
---@return ffi.cdata*
function M.new_buffer(max) return ffi.gc(M.C.mill_buffer_create(max), M.C.mill_buffer_destroy) end

M.EMPTY = 0
M.NUMBER = 1
M.STRING = 2
M.PACKED = 3
M.BOXED = 4
M.BOOLEAN = 5
M.INT64 = 6
M.UINT64 = 7
M.RECORD = 8
M.LIST = 9
M.BAD = 10
M.DECIMAL = 11

--- The bits of enum mill_known which say that a NUMBER is a long integer or a decimal.
M.IS_EXACT = 6

M.STRING_KEY = 32 -- the first byte of a key that is a string
M.PARSED_MAX = 16 -- MILL_PARSED_MAX

return M
