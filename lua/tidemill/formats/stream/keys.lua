--- Warns where keys of a stream meet others that a database would hold equal, although they are
--- spelt otherwise (engine/formats/stream/stream_keys.h).
local abi = require "tidemill.abi"
local doubts = require "tidemill.api.doubts"
local records = require "tidemill.values.records"
local step_names = require "tidemill.api.step_names"

local C, type = abi.C, type

abi.ffi.cdef [[uint32_t mill_stream_spelling(const char *text, size_t size);
   bool mill_doubt_differs(const char *topic, uint32_t form);]]

local M = {}

local SPELLINGS_OF_KIND, PADDED = 16, 4
local PARTS_MAX = 8

local KINDS = {
   { "spell UUIDs in several ways", "Put mill.lower around them, and write all with dashes" },
   { "spell dates and times in several ways", "Convert them with mill.time" },
   { "spell addresses in several ways", 'Use mill.lower, and cut off "/32" and "/128"' },
   { "may end with blanks", "Cut off the blanks" },
}

---@param label string of the step
---@param text string
---@param spelling integer
---@param part integer of the key
local function meet(label, text, spelling, part)
   local kind = math.floor(spelling / SPELLINGS_OF_KIND)
   local topic = ("%s: spellings %d of part %d"):format(label, kind, part)
   if kind ~= PADDED and not C.mill_doubt_differs(topic, spelling) then return end
   doubts.say(topic, ("%s: its keys %s, such as %s. A stream has no types of columns, so they are "
      .. "compared byte for byte, and not as a database would. %s")
      :format(label, KINDS[kind][1], records.json.encode(text), KINDS[kind][2]))
end

--- Makes the function that sees each key of a stage.
---@param node table
---@return { watch: fun(key: any) }
function M.make(_, node)
   local label, met = ("%s: %s"):format(node.line, step_names.of(node)), {}
   local function watch_part(text, part)
      if type(text) ~= "string" then return end
      local spelling = C.mill_stream_spelling(text, #text)
      if spelling == 0 or met[spelling * PARTS_MAX + part] then return end
      met[spelling * PARTS_MAX + part] = true
      meet(label, text, spelling, part)
   end
   return {
      watch = function(key)
         if type(key) ~= "table" then return watch_part(key, 1) end
         for part = 1, math.min(#key, PARTS_MAX) do watch_part(key[part], part) end
      end,
   }
end

return M
