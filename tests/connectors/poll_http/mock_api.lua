--- An API whose habits come from a seed, with a simulated clock. It knows nothing of the cursor.
-- Its functions are lists of independent habits.
-- luacheck: max cyclomatic complexity 35
local M = {}

local START_S = 1714557600
local LATE_MS_MAX = 8000 -- less than the default overlap

--- The ways of paging, and the options with which a user would read each.
local PAGINGS = {
   { name = "link" },
   { name = "token", options = { next = "meta.next", parameter = "token" } },
   { name = "feed", options = { next = "meta.next", parameter = "token" } },
   { name = "opaque id", options = { cursor = "id", parameter = "after" } },
   { name = "id", options = { cursor = "id", parameter = "after" } },
   { name = "time", options = { cursor = "updated_at", parameter = "since" } },
   { name = "time before", options = { cursor = "created", parameter = "before" } },
   { name = "time and link", options = { cursor = "updated_at", parameter = "since" } },
   { name = "time and token", options = { cursor = "updated_at", parameter = "since",
      next = "meta.next", next_parameter = "token" } },
}

--- The pagings in which a record may appear anywhere in the list.
local BY_PAGE = { link = true, token = true, ["opaque id"] = true }

local Api = {}
Api.__index = Api

--- @return a function that gives a whole number from 1 to n
function M.dice(seed)
   local state = seed * 7919 % 2147483646 + 1
   local function roll(n)
      state = state * 48271 % 2147483647
      return math.floor(state / 64) % n + 1
   end
   for _ = 1, 5 do roll(2) end
   return roll
end

--- @param habits replace those of the seed; `paging` is a name, and `count` the first records
function M.new(seed, habits)
   habits = habits or {}
   local roll = M.dice(seed)
   local function one_in(n) return roll(n) == 1 end
   local paging = PAGINGS[seed % #PAGINGS + 1]
   for _, other in ipairs(PAGINGS) do paging = other.name == habits.paging and other or paging end
   local by_time = paging.name:find("time") ~= nil
   local api = setmetatable({
      roll = roll, paging = paging.name, rows = {}, versions = {}, requests = 0,
      now = START_S * 1000 + 3600000, size = ({ 3, 5, 10, 25 })[roll(4)],
      is_falling = paging.name ~= "feed" and one_in(paging.name == "time" and 6 or 2),
      is_inclusive = one_in(2), is_iso = one_in(2), by_offset = paging.name ~= "feed" and one_in(2),
      has_late = paging.name ~= "feed" and one_in(2), has_more_field = one_in(3),
      has_updates = (by_time or paging.name == "feed") and one_in(2),
      has_empty_pages = paging.name:find("link") or paging.name:find("token"),
      error_rate = ({ 1e9, 30, 6 })[roll(3)], ties = ({ 1, 2, 4, 12 })[roll(4)],
      has_age = one_in(5), has_times = by_time or not one_in(3),
   }, Api)
   api.has_empty_pages = api.has_empty_pages and one_in(3)
   api.is_by_creation = paging.name:find("time and") and one_in(3)
   api.has_deletions = not api.has_updates and one_in(4)
   if paging.name == "time before" then api.is_falling, api.has_updates = true, false end
   api.tokens_expire = (paging.name == "token" or paging.name == "time and token") and one_in(4)
   api.is_by_name = BY_PAGE[paging.name] and one_in(5)
   api.has_backdated = BY_PAGE[paging.name] and one_in(4)
   api.is_undated = paging.name ~= "time before" and one_in(3)
   for name, value in pairs(habits) do api[name] = value end
   api.options = { url = "http://127.0.0.1/items", records = "items", every = roll(8) .. "s" }
   for name, value in pairs(paging.options or {}) do api.options[name] = value end
   api.options.key = (api.has_age or one_in(2)) and "id" or nil
   local count = habits.count or ({ 0, 1, 20, 80 })[roll(4)]
   for i = 1, count do api:insert(START_S + math.floor(i / api.ties), 0) end
   return api
end

function Api:describe()
   local words = {}
   for name, value in pairs(self) do
      if value == true then words[#words + 1] = name end
   end
   table.sort(words)
   return ("%s, pages of %d, %d ties, key %s, every %s: %s"):format(self.paging, self.size,
      self.ties, self.options.key, self.options.every, table.concat(words, " "))
end

function Api:insert(second, visible_ms)
   local n = #self.rows + 1
   local is_opaque = self.paging == "opaque id" or self.paging ~= "id" and not self.has_times
   self.rows[n] = { n = n, id = is_opaque and ('"r%x"'):format(n * 2654435761 % 2 ^ 31) or n,
      created = second, updated = second, version = 1, order = n, visible_ms = visible_ms }
   if self.is_by_name then self.rows[n].order = n * 7919 % 100003 end
   return self.rows[n]
end

--- A record that is listed among those of long ago.
function Api:backdate()
   local other = self.rows[self.roll(#self.rows + 1)]
   if not other then return end
   self:insert(other.created, 0).order = other.order + (#self.rows + 1) / 1e5
end

--- The server gets other data: records with the same ids and other values, but for one.
function Api:replace()
   self.is_replaced, self.twin = true, self.rows[#self.rows - 1]
end

--- Let time pass. While the API is busy, records come and change.
function Api:pass(ms)
   local roll, last = self.roll, math.floor(self.now / 1000)
   self.now = self.now + ms
   for second = last + 1, self.is_busy and math.floor(self.now / 1000) or 0 do
      for _ = 1, roll(3) == 1 and roll(self.ties) or 0 do
         local delay = self.has_late and roll(3) == 1 and roll(LATE_MS_MAX) or 0
         self:insert(second, second * 1000 + delay)
      end
      if roll(4) == 1 then self:update(second) end
      if self.has_backdated and roll(20) == 1 then self:backdate() end
      local row = self.has_deletions and roll(10) == 1 and self.rows[roll(#self.rows + 1)]
      if row then row.visible_ms, row.is_deleted = math.huge, true end
   end
   if self.is_busy and roll(8) == 1 then self:update(math.floor(self.now / 1000), #self.rows) end
end

function Api:update(second, n)
   local row = self.has_updates and self.rows[n or self.roll(#self.rows + 1)]
   if not row or row.visible_ms > self.now then return end
   self.changes = (self.changes or 0) + 1
   row.updated, row.version = second, row.version + 1
   row.order = #self.rows + self.changes / 1e6
end

function Api:time(second)
   return self.is_iso and os.date('!"%Y-%m-%dT%H:%M:%SZ"', second) or tostring(second)
end

function Api:text(row)
   local name = self.is_replaced and row ~= self.twin and "other" or "n"
   local shift = name == "other" and 1 or 0
   local created = self.is_undated and "" or ',"created":'
      .. self:time(row.created - shift)
   local updated = row.updated - (self.paging:find("time") and 0 or shift)
   local times = self.has_times and created .. ',"updated_at":' .. self:time(updated) or ""
   return ('{"id":%s,"name":"%s%d","version":%d%s%s}'):format(row.id, name, row.n,
      row.version + shift, times, self.has_age and ',"age":' .. self.requests or "")
end

--- A number by which the list is sorted.
function Api:sort_key(row)
   local key = self.is_by_creation and row.n or row.order
   return self.is_falling and -key or key
end

function Api:select(query)
   local list, after = {}, nil
   for _, row in ipairs(self.rows) do
      if tostring(row.id):gsub('"', "") == query.after then after = self:sort_key(row) end
   end
   if self.paging == "id" and query.after then
      after = self.is_falling and -tonumber(query.after) or tonumber(query.after)
   end
   for _, row in ipairs(self.rows) do
      local time = self:time(row.updated):gsub('"', "")
      local is_new = not query.since or time > query.since
         or self.is_inclusive and time == query.since
      if query.before then
         is_new = time < query.before or self.is_inclusive and time == query.before
      end
      if row.visible_ms <= self.now and is_new and (not after or self:sort_key(row) > after) then
         list[#list + 1] = row
      end
   end
   table.sort(list, function(a, b) return self:sort_key(a) < self:sort_key(b) end)
   return list
end

local function parse_query(url)
   local query = {}
   for name, value in url:gmatch("[?&]([^=&]+)=([^&]*)") do
      query[name] = value:gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end)
   end
   return query
end

--- @return the rows of a page, and whether more follow, and the place after them
function Api:cut(list, place)
   local first, page = 1, {}
   if place and self.by_offset then first = place + 1 end
   while place and not self.by_offset and list[first] and self:sort_key(list[first]) <= place do
      first = first + 1
   end
   local is_empty = self.has_empty_pages and list[first] and self.roll(4) == 1
   for i = first, is_empty and 0 or math.min(first + self.size - 1, #list) do
      page[#page + 1] = list[i]
   end
   local after = self.by_offset and first - 1 + #page
      or page[1] and self:sort_key(page[#page]) or place or -1e9
   return page, list[first + #page] ~= nil, after
end

--- A page of one time, in an API without links, hides the other records of that time.
function Api:note_reach(list)
   if self.paging ~= "time" and self.paging ~= "time before" or #list <= self.size then return end
   self.is_unreadable = self.is_unreadable or self.is_falling and self.paging == "time"
      or list[1].updated == list[self.size].updated
end

--- @return status, headers, body
function Api:answer(url)
   self.requests = self.requests + 1
   self:pass(self.roll(60))
   if self.roll(self.error_rate) == 1 then return ({ 500, 429, 200 })[self.roll(3)], {}, '{"ite' end
   local query = parse_query(url)
   local place, issued = (query.token or ""):match("^(.*)_(%d+)$")
   if self.tokens_expire and issued and self.now - tonumber(issued) > 40000 then
      return 400, {}, "the token has expired"
   end
   local list = self:select(query)
   self:note_reach(list)
   local page, has_more, after = self:cut(list, tonumber(place))
   local texts, fields, headers = {}, {}, {}
   for i, row in ipairs(page) do texts[i] = self:text(row) end
   if texts[1] or not self.has_empty_pages then
      fields[1] = '"items":[' .. table.concat(texts, ",") .. "]"
   end
   local token = (has_more or self.paging == "feed")
      and ("%.6f_%.0f"):format(after, self.paging == "feed" and 0 or self.now)
   if token and self.paging:find("link") then
      headers.link = ('<?token=%s%s>; rel="next"'):format(token,
         query.since and "&since=" .. query.since or "")
   elseif self.options.next then
      fields[#fields + 1] = '"meta":{"next":' .. (token and '"' .. token .. '"' or "null") .. "}"
   end
   if self.has_more_field then fields[#fields + 1] = '"has_more":' .. tostring(has_more) end
   return 200, headers, "{" .. table.concat(fields, ",") .. "}"
end

return M
