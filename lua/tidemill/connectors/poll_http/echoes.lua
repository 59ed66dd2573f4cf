--- Finds *echoes*: records that an API repeats at the beginning of each page. Its token may include
--- the last records of the previous page, or it may pin a record to all pages. Twins (twins.lua)
--- look the same, but lie on only some of the seams. `api.echoes` is above 0 if most seams echo.
local identity = require "tidemill.connectors.poll_http.identity"
local json_text = require "tidemill.connectors.lua.json_text"
local places = require "tidemill.connectors.poll_http.places"

local M = {}

local SCORE_MAX, SCORE_TO_TRUST = 4, 2 -- one echo may be a shift
local SEAMS_AHEAD = 4 -- are looked at before the first echo is believed

---@param a tidemill.CursorItem[]
---@param from integer
---@param b tidemill.CursorItem[]
---@return integer count of the first records of `b` that equal those of `a` from an index on
local function count_equal(a, from, b)
   local count = 0
   while a[from + count] and b[count + 1] and a[from + count].version == b[count + 1].version do
      count = count + 1
   end
   return count
end

--- How many different texts a page has.
---@param items tidemill.CursorItem[]
---@return integer
local function count_texts(items)
   local texts, count = {}, 0
   for _, item in ipairs(items) do
      if not texts[item.version] then texts[item.version], count = true, count + 1 end
   end
   return count
end

--- How many of a page's first records repeat the end or the beginning of the previous page.
---@param previous tidemill.CursorItem[]
---@param items tidemill.CursorItem[]
---@return integer
local function count_repeated(previous, items)
   local last = #previous
   for from = math.min(2, last), last do
      local count = count_equal(previous, from, items)
      if count > last - from then return count end
   end
   local pinned = count_equal(previous, 1, items)
   return pinned < last and pinned or 0
end

--- Whether a seam may look like an echo by chance.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function has_twins(s, items) return s.api.has_twins or count_texts(items) < #items end

--- Whether a run of several records may repeat by chance, as texts do that come in turn.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function is_monotonous(s, items)
   return (s.api.has_shared_ids or has_twins(s, items)) and not identity.has_time(items[1].text)
end

--- Judge a seam. In a list with twins, a single seam without an echo outweighs all others.
---@param s tidemill.PolledApi
---@param previous tidemill.CursorItem[]
---@param items tidemill.CursorItem[]
---@return integer count of the records that the seam repeats
---@return integer score with this seam
local function judge_seam(s, previous, items)
   local score = s.api.echoes or 0
   local count = is_monotonous(s, items) and count_equal(previous, #previous, items)
      or count_repeated(previous, items)
   local is_uniform = previous[2] and count_texts(previous) == 1
   if count > 0 and not is_uniform then return count, math.min(score + 1, SCORE_MAX) end
   return count, has_twins(s, items) and -SCORE_MAX or math.max(score - 2, -SCORE_MAX)
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
local function judge_next_seams(s, page, items)
   local next_items = s:look_ahead(page, math.huge)
   for _ = 1, page.next and SEAMS_AHEAD or 0 do
      local later = s.api.echoes > 0 and next_items()
      if not later then return end
      s.api.echoes = select(2, judge_seam(s, items, later))
      items = later
   end
end

--- The echoes of a page whose previous page is not at hand: the first records that are known.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return integer count
local function count_expected(s, items)
   if (s.api.echoes or 0) < SCORE_TO_TRUST then return 0 end
   local may_be_forgotten = s.pass.is_whole and s.cursor.floor
   if not (may_be_forgotten or s.cursor:has_text(items[1])) then return 0 end
   if is_monotonous(s, items) then return 1 end
   local count = 1
   while items[count + 1] and s.cursor:has_text(items[count + 1]) do
      local entry = items[count + 1].entry
      if entry and places.is_ahead(s.pass, entry) then break end
      count = count + 1
   end
   return count
end

--- Whether the records that a seam repeats are echoes. Among twins, or at a single seam, that is
--- not sure.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function is_believed(s, items)
   if s.api.echoes <= 0 then return false end
   local needed = has_twins(s, items) and SCORE_MAX or 1
   if needed == 1 and s.api.echoes >= SCORE_TO_TRUST then return true end
   s:doubt("equal_records", "records have the same text, and the pages seem to overlap, so one "
      .. "may be missed or come twice; set key, or page by a cursor")
   return s.api.echoes >= needed
end

--- The echoes of a page. Its seam counts for the score only once: when the page ends with news.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param previous tidemill.CursorItem[]
---@param items tidemill.CursorItem[]
---@return integer count
local function count_echoes(s, page, previous, items)
   local has_id = json_text.field(items[1].text, s.o.key or "id") ~= nil
   local is_first = not s.api.echoes
   local count, score = judge_seam(s, previous, items)
   if has_id or is_first or not items[#items].entry then s.api.echoes = score end
   if has_id and items[1].version == previous[#previous].version then return count end
   if is_first then judge_next_seams(s, page, items) end
   return count > 0 and is_believed(s, items) and count or 0
end

--- Note a page that is not judged, for the next seam.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
function M.skip(s, items) s.met.previous = items end

--- Set `is_echo` in the first records of a page. An API that has an empty page has no echoes.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched; at least one
function M.mark(s, page, items)
   local previous, noted = s.met.previous, s.pass.previous
   if noted and not previous and is_monotonous(s, items) then
      previous = { { text = "", rank = "", version = noted.last } }
   end
   s.met.previous = items
   if s.api.has_empty_end or not s.pass.request.page then return end
   local count = previous and count_echoes(s, page, previous, items) or count_expected(s, items)
   for i = 1, count do items[i].is_echo = true end
end

return M
