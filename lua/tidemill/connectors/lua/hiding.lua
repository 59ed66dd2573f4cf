--- Takes secrets out of messages and positions, in any spelling (engine/base/spellings.h).
---
--- A position gets a *recipe* in place of each: the secret's reference, and how it was encoded. So
--- the position comes back as the server wrote it, or with the new value after a rotation. A recipe
--- is JSON between the bytes 3 and 4. JSON has neither byte, so a server cannot name a secret.
local abi = require "tidemill.abi"
local codings = require "tidemill.api.text.codings"
local collections = require "tidemill.values.collections"
local json = require("tidemill.values.records").json
local split_url = require("tidemill.api.url").split

local ffi, C = abi.ffi, abi.C

ffi.cdef [[
struct mill_spelling { size_t from, to; char codings[6]; };
void mill_spellings_find(const char *text, size_t text_size, const char *value, size_t value_size,
   struct buffer *found);
]]

local M = {}

---@class tidemill.Coding
---@field kind string "%", "\\", or "b" or "u" for base64 and base64url
---@field odd table<string, string>? punctuation that is spelled in an unusual way
---@field hex string? the format of an escaped byte or character, if it is unusual
---@field keeps_high boolean? bytes beyond ASCII are not percent-encoded
---@field pads boolean? of base64

---@class tidemill.Recipe
---@field codings tidemill.Coding[] the outermost first
---@field secret string? a reference
---@field part string? of a secret that is a URL
---@field pieces (string|tidemill.Recipe)[]? within base64; the strings are base64 too

---@alias tidemill.Needle { text: string, secret: string, part: string? }

local BYTES_MIN = 8 -- a shorter value is in a position by chance...
local PARAMETER_BYTES_MIN = 4 -- ...unless it is a whole value of a query
local LONG_BYTES = 12
local MESSAGE_BYTES_MAX = 64 * 1024
local PERCENT, JSON = "%", "\\"
local BASE64 = { b = codings.base64, u = codings.base64url }
local CHARACTER = "[%z\1-\127\194-\244][\128-\191]*"

--- What stands before a value, and the codings that a value has there. A secret of plain letters
--- shows none of them, but the next one may need them.
local PLACES = {
   { "[=/]$", "%" }, { "%%3[Dd]$", "%%" }, { "%%253[Dd]$", "%%%" }, { '\\"$', "\\\\" },
   { '"$', "\\" }, { "%%22$", "%\\" }, { "%%2522$", "%%\\" },
}

-- --- finding ---

--- A server that gets a secret URL repeats only parts of it.
---@param value string
---@return table<string, string> parts by name
local function parts_of(value)
   local url = split_url(value)
   local parts = { password = url.password, path = url.path }
   for name, part in (value:find("^http") and url.query or ""):gmatch("([^?&=]+)=([^&]*)") do
      parts["?" .. name] = codings.url.decode(part)
   end
   return parts
end

---@param values table<string, string> by reference
---@return tidemill.Needle[]
local function needles_of(values)
   local needles = {}
   for _, reference in ipairs(collections.sorted_keys(values)) do
      local parts = parts_of(values[reference])
      needles[#needles + 1] = { text = values[reference], secret = reference }
      for _, name in ipairs(collections.sorted_keys(parts)) do
         if #parts[name] >= BYTES_MIN then
            needles[#needles + 1] = { text = parts[name], secret = reference, part = name }
         end
      end
   end
   return needles
end

local buffer, size = nil, ffi.new("size_t[1]")

--- All spellings, by where they begin. Of those, the longest comes first.
---@param text string
---@param needles tidemill.Needle[]
---@return { from: integer, to: integer, kinds: string, needle: tidemill.Needle }[]
local function find(text, needles)
   local found = {}
   buffer = buffer or abi.new_buffer(2 ^ 31)
   for _, needle in ipairs(needles) do
      C.mill_buffer_clear(buffer)
      C.mill_spellings_find(text, #text, needle.text, #needle.text, buffer)
      local list = ffi.cast("const struct mill_spelling *", C.mill_buffer_text(buffer, size))
      for i = 0, tonumber(size[0]) / ffi.sizeof("struct mill_spelling") - 1 do
         found[#found + 1] = { from = tonumber(list[i].from) + 1, to = tonumber(list[i].to),
            kinds = ffi.string(list[i].codings), needle = needle, rank = #found }
      end
   end
   table.sort(found, function(a, b)
      if a.from ~= b.from then return a.from < b.from end
      return a.to > b.to or a.to == b.to and a.rank < b.rank
   end)
   return found
end

---@param text string
---@param values table<string, string> by reference
---@return string? reference of a secret that is in the text, and too long to be there by chance
function M.find_long(text, values)
   for _, found in ipairs(find(text:sub(1, MESSAGE_BYTES_MAX), needles_of(values))) do
      if #found.needle.text >= LONG_BYTES and found.needle.part ~= "path" then
         return found.needle.secret
      end
   end
end

--- Hide the secrets of a message, and cut off what no message would show.
---@param text string
---@param values table<string, string> by reference
---@return string
function M.mask(text, values)
   local parts, copied = {}, 0
   text = text:sub(1, MESSAGE_BYTES_MAX)
   for _, found in ipairs(find(text, needles_of(values))) do
      if found.from > copied then
         parts[#parts + 1] = text:sub(copied + 1, found.from - 1) .. "***"
      end
      copied = math.max(copied, found.to)
   end
   return table.concat(parts) .. text:sub(copied + 1)
end

--- Like M.mask, but nothing is cut off.
---@param text string
---@param values table<string, string> by reference
---@return string
function M.mask_whole(text, values)
   return M.mask(text, values) .. text:sub(MESSAGE_BYTES_MAX + 1)
end

-- --- codings ---

---@param character string beyond ASCII
---@param format string
---@return string
local function escape_character(character, format)
   local code = character:byte() % 2 ^ (7 - #character)
   for i = 2, #character do code = code * 64 + character:byte(i) % 64 end
   if code < 0x10000 then return (format:format(code)) end
   return format:format(0xd7c0 + math.floor(code / 1024)) .. format:format(0xdc00 + code % 1024)
end

---@param coding tidemill.Coding
---@param character string
---@return string
local function spell(coding, character)
   local odd, is_high = (coding.odd or {})[character], character:byte() > 127
   if odd then return odd end
   if coding.kind == JSON then
      if is_high then return coding.hex and escape_character(character, coding.hex) or character end
      return (json.encode(character):sub(2, -2))
   end
   if is_high and coding.keeps_high or character:find("^[%w._~-]$") then return character end
   return ((coding.hex or "%%%02X"):format(character:byte()))
end

---@param coding tidemill.Coding
---@param text string
---@return string
local function encode(coding, text)
   if BASE64[coding.kind] then
      local word = BASE64[coding.kind].encode(text):gsub("=", "")
      return word .. ("="):rep(coding.pads and -#word % 4 or 0)
   end
   local unit = coding.kind == JSON and CHARACTER or "."
   return (text:gsub(unit, function(character) return spell(coding, character) end))
end

--- The escape or the byte at an offset.
---@param kind string
---@param text string
---@param at integer
---@return string spelled
---@return string plain
local function read_unit(kind, text, at)
   local spelled
   if kind == PERCENT then
      spelled = text:match("^%%%x%x", at)
      if spelled then return spelled, codings.url.decode(spelled) end
   else
      spelled = text:match("^\\u[Dd][89ABab]%x%x\\u[Dd][C-Fc-f]%x%x", at)
         or text:match("^\\u%x%x%x%x", at) or text:match("^\\[\"\\/'bfnrt]", at)
      if spelled then
         return spelled, spelled == "\\'" and "'" or json.decode('"' .. spelled .. '"')
      end
   end
   return text:sub(at, at), text:sub(at, at)
end

---@param coding tidemill.Coding
---@param is_high boolean the character is beyond ASCII
---@param escape string? nil: it stands for itself
local function note_hex(coding, is_high, escape)
   local is_lower = (escape or ""):find("[a-f]") ~= nil
   if coding.kind == PERCENT then
      coding.hex = is_lower and "%%%02x" or coding.hex
      if is_high and not escape then coding.keeps_high = true end
   elseif is_high and escape then
      coding.hex = is_lower and "\\u%04x" or coding.hex or "\\u%04X"
   end
end

--- Note how a coding spells a character. Of letters and digits it notes nothing, or the recipe
--- would have the secret's; they come back without an escape, which means the same.
---@param coding tidemill.Coding
---@param plain string
---@param spelled string
local function note(coding, plain, spelled)
   local is_high = plain:byte() > 127
   note_hex(coding, is_high, plain ~= spelled and spelled or nil)
   if not (is_high or plain:find("%w")) and spell(coding, plain) ~= spelled then
      coding.odd = coding.odd or {}
      coding.odd[plain] = spelled
   end
end

---@param kind string
---@param text string
---@return tidemill.Coding
---@return string decoded
local function decode(kind, text)
   if BASE64[kind] then
      local word = text:gsub("=", "")
      local pads = #word < #text or kind == "b" and #word % 4 == 0
      if not (pads or word:find("[+/]")) then kind = "u" end -- its usual form
      return { kind = kind, pads = pads }, BASE64[kind].decode(word)
   end
   local coding, plain, at = { kind = kind }, {}, 1
   while at <= #text do
      local spelled, character = read_unit(kind, text, at)
      note(coding, character, spelled)
      plain[#plain + 1], at = character, at + #spelled
   end
   return coding, table.concat(plain)
end

--- A coding that has changed no byte of a text.
---@param kind string
---@param text string
---@return tidemill.Coding
local function unseen_coding(kind, text)
   local coding = { kind = kind }
   for byte in text:gmatch(".") do note(coding, byte, byte) end
   return coding
end

-- --- recipes ---

---@param text string
---@param from integer of a value
---@return string kinds
local function kinds_at(text, from)
   local before = text:sub(math.max(from - 5, 1), from - 1)
   for _, place in ipairs(PLACES) do
      if before:find(place[1]) then return place[2] end
   end
   return ""
end

--- Undo the escapes of a spelling.
---@param text string
---@param seen string the kinds that have changed it
---@param wanted string those that its place calls for
---@return tidemill.Coding[]
---@return string decoded
local function peel(text, seen, wanted)
   local list = {}
   while seen ~= "" or wanted ~= "" do
      local kind, next_wanted = seen:sub(1, 1), wanted:sub(1, 1)
      if kind == next_wanted or kind == JSON or next_wanted == "" then
         list[#list + 1], text = decode(kind, text)
         seen, wanted = seen:sub(2), kind == next_wanted and wanted:sub(2) or wanted
      else
         list[#list + 1], wanted = unseen_coding(next_wanted, text), wanted:sub(2)
      end
   end
   return list, text
end

--- Make the codings write a + for a blank.
---@param list tidemill.Coding[]
---@param text string as they decode it
local function note_plus(list, text)
   local coding
   for _, own in ipairs(list) do coding = own.kind == PERCENT and own or coding end
   if not (coding and coding.odd and coding.odd["+"] == "+") then
      coding = unseen_coding(PERCENT, text)
      list[#list + 1] = coding
   end
   local odd = assert(coding.odd)
   odd[" "], odd["+"] = "+", nil
end

--- Letters after a word of base64 may seem to be a part of it.
---@param kind string
---@param word string
---@return string word that comes back as it is
local function trim_word(kind, word)
   local coding, plain = decode(kind, word)
   if plain and encode(coding, plain) == word then return word end
   return word:sub(1, #word:match("^[^=]*") - #word:match("^[^=]*") % 4)
end

local split

---@param text string
---@param found table of `find`
---@param needles tidemill.Needle[]
---@return tidemill.Recipe
local function recipe_of(text, found, needles)
   local needle, seen, kind = found.needle, found.kinds:match("^([%%\\]*)(.?)")
   local is_path = needle.part == "path" and kind == "" -- it has its escapes already
   local list, rest = peel(text:sub(found.from, found.to), seen,
      is_path and "" or kinds_at(text, found.from))
   if kind == "" then
      if rest ~= needle.text then note_plus(list, rest) end
      return { codings = list, secret = needle.secret, part = needle.part }
   end
   local word = trim_word(kind, rest)
   local coding, plain = decode(kind, word)
   local inner = { codings = { coding }, pieces = split(plain, needles, codings.base64.encode) }
   return { codings = list, pieces = { inner, codings.base64.encode(rest:sub(#word + 1)) } }
end

---@param text string
---@param found table of `find`
---@return boolean
local function is_chance(text, found)
   local length = #found.needle.text
   return length < BYTES_MIN and (length < PARAMETER_BYTES_MIN
      or not found.kinds:find("[bu]") and (text:sub(found.from - 1, found.from - 1) ~= "="
         or text:find("^[^&\"\\]", found.to + 1) ~= nil))
end

---@param text string
---@param needles tidemill.Needle[]
---@param keep fun(text: string): string for the text between the secrets
---@return (string|tidemill.Recipe)[] pieces
function split(text, needles, keep)
   local pieces, copied = {}, 0
   for _, found in ipairs(find(text, needles)) do
      if found.from > copied and not is_chance(text, found) then
         pieces[#pieces + 1] = keep(text:sub(copied + 1, found.from - 1))
         pieces[#pieces + 1], copied = recipe_of(text, found, needles), found.to
      end
   end
   pieces[#pieces + 1] = keep(text:sub(copied + 1))
   return pieces
end

--- Take the secrets out of a position, such as the URL of the next page.
---@param position string JSON
---@param values table<string, string> by reference
---@return string
function M.hide(position, values)
   local pieces = split(position, needles_of(values), tostring)
   for i = 2, #pieces, 2 do
      local list = pieces[i].codings
      if (list[1] or {}).kind ~= JSON then table.insert(list, 1, { kind = JSON }) end
      pieces[i] = "\3" .. json.encode(pieces[i]) .. "\4"
   end
   return table.concat(pieces)
end

---@param position string JSON
---@param values table<string, string> by reference
---@return string? reference of a secret that M.hide would leave, although it is a whole word there
function M.find_short(position, values)
   for _, found in ipairs(find(position, needles_of(values))) do
      local around = position:sub(found.from - 1, found.from - 1)
         .. position:sub(found.to + 1, found.to + 1)
      if is_chance(position, found) and not around:find("%w") then return found.needle.secret end
   end
end

---@param recipe tidemill.Recipe
---@param value_of fun(reference: string): string
---@return string
local function follow(recipe, value_of)
   local parts = { recipe.secret and value_of(recipe.secret) }
   if recipe.part then parts[1] = parts_of(parts[1])[recipe.part] end
   for i, piece in ipairs(recipe.pieces or {}) do
      if type(piece) == "string" then
         parts[i] = codings.base64.decode(piece)
      else
         parts[i] = follow(piece, value_of)
      end
   end
   local text = table.concat(parts)
   for i = #recipe.codings, 1, -1 do text = encode(recipe.codings[i], text) end
   return text
end

--- The reverse of M.hide. Up to 0.4.0, byte 1 marked a plain secret, and byte 2 an escaped one.
---@param text string
---@param value_of fun(reference: string): string
---@return string json
function M.restore(text, value_of)
   return (text:gsub("\3(.-)\4", function(recipe) return follow(json.decode(recipe), value_of) end)
      :gsub("([\1\2])(%${secret:[%w_]+})", function(mark, reference)
         return mark == "\2" and codings.url.encode(value_of(reference)) or value_of(reference)
      end))
end

return M
