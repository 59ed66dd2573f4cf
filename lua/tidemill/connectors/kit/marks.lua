--- Makes and judges the marks of an output with the engine's own code (kit_marks.h).
local abi = require "tidemill.abi"
local ffi, C = abi.ffi, abi.C

ffi.cdef [[
void mill_kit_mark(uint32_t batch, uint32_t rows, uint32_t total, char *text, size_t size);
int mill_kit_judge(const char *text, uint32_t published, uint32_t sent);
uint32_t mill_kit_rows_of(const char *text, uint32_t batch, uint32_t total);
]]

local TEXT_BYTES = 96

local M = { GOOD = 0, UNUSED = 1, judge = C.mill_kit_judge, rows_of = C.mill_kit_rows_of }

---@param batch integer
---@param rows integer how many of its rows the target has
---@param total integer
---@return string
function M.after(batch, rows, total)
   local text = ffi.new("char[?]", TEXT_BYTES)
   C.mill_kit_mark(batch, rows, total, text, TEXT_BYTES)
   return ffi.string(text)
end

return M
