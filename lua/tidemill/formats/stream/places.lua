--- Carries the order of rows with equal times (engine/formats/stream/stream_places.h).
local abi = require "tidemill.abi"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local text_field = views.text_field

ffi.cdef [[
void mill_stream_add_place(const struct mill_control *c, uint32_t index, struct buffer *into);
struct stream_places *mill_stream_open_places(void);
void mill_stream_close_places(struct stream_places *places);
void mill_stream_take_place(const struct mill_control *c, struct stream_places *places,
   uint32_t index, const char *text, size_t size);
]]

local M = {}

--- Whether the rows of a stream have places. Changing rows are ordered by their keys or ids.
---@param holds tidemill.Holds
---@return boolean?
function M.are_in(holds) return holds.timed and not holds.for_ms end

M.add = C.mill_stream_add_place

---@param control ffi.cdata*
---@return fun(line: ffi.cdata*, index: integer) take
function M.taker(control)
   local places = ffi.gc(C.mill_stream_open_places(), C.mill_stream_close_places)
   return function(line, index)
      local text, size = text_field(line, "place")
      C.mill_stream_take_place(control, places, index, text, size or 0)
   end
end

return M
