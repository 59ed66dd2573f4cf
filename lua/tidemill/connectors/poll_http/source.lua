--- job:poll_http. The position names the page to ask for, and the records that it may repeat.
local json_text = require "tidemill.connectors.poll_http.json_text"
local links = require "tidemill.connectors.poll_http.links"
local shipped = require "tidemill.connectors.lua.shipped"

local mill = shipped.mill

---@class tidemill.PagePosition
---@field page string? a cursor with the option `parameter`, else a path; nil for the first page
---@field seen string[] digests of records that were given
---@field paging string the options under which `page` has its meaning

local DIGEST_DIGITS, SEEN_MAX = 14, 3000 -- a position has room for 60 KiB
local EMPTY_PAGES_MAX = 10 -- some APIs never stop naming a next page
local REDIRECTS = { 301, 302, 303, 307, 308 }

---@param o table
local function check(o)
   local ways = #mill.fields(mill.pick(o, "cursor", "next", "next_header"))
   if ways > 1 then
      error("give only one of cursor, next and next_header", 0)
   elseif o.cursor and not o.parameter then
      error('cursor needs the query parameter that takes it, such as parameter = "after"', 0)
   elseif o.parameter and ways == 0 then
      error("parameter needs cursor, next or next_header to say where its value comes from", 0)
   end
   o.paging = o.parameter and (o.cursor or "") or mill.sha256(o.url):sub(1, DIGEST_DIGITS)
end

---@param o table
---@param body string
---@return string[]
local function records_of(o, body)
   if o.records and body ~= "" then
      body = json_text.field(body, o.records) or ""
      if not body:find("^%[") and body ~= "null" then
         error(("the answer has no list %q; check the option records"):format(o.records), 0)
      end
   end
   return body:find("^null%s*$") and {} or json_text.records(body)
end

---@param o table
---@param body string
---@param headers table<string, string>
---@return string? link_or_cursor
local function next_of(o, body, headers)
   if o.next then
      local value = json_text.field(body, o.next) or ""
      if value == "true" or value:find("^[[{]%s*[^%s%]}]") then
         error(("the field %q is neither a URL nor a cursor; check the option next")
            :format(o.next), 0)
      end
      return json_text.scalar(body, o.next)
   end
   if o.next_header then return (headers[o.next_header:lower()] or ""):match(".+") end
   return links.next(headers.link or "")
end

---@param o table
---@param net table
---@param url string
---@return string[] records
---@return string? page the next one
local function fetch(o, net, url)
   local answer = net.http {
      url = url, headers = o.headers, token = o.token, user = o.user, password = o.password,
      ca_file = o.ca_file, certificate_file = o.certificate_file, key_file = o.key_file,
      timeout = o.timeout, accept = REDIRECTS,
   }
   if answer.status >= 300 then
      net.fail(("the server redirects to %s; if you trust that address, make it the url")
         :format((answer.headers.location or "nowhere"):match("^[^?]*")))
   end
   local body = answer.body:gsub("^\239\187\191", "")
   local records = records_of(o, body)
   if o.cursor then
      return records, records[1] and (json_text.scalar(records[#records], o.cursor) or net.fail(
         ("the page's last record has no %q; check cursor and records"):format(o.cursor)))
   end
   local page = next_of(o, body, answer.headers)
   if o.parameter or not page then return records, page end
   return records, links.follow(url, page) or net.fail(("the next page, %s, has another scheme, "
      .. "host or port; if you trust it, make it the url"):format(page:match("^[^?]*")))
end

---@param a string
---@param b string
---@return boolean? is_before nil for cursors that are neither numbers nor times
local function is_before(a, b)
   a, b = mill.number(a) or mill.time(a), mill.number(b) or mill.time(b)
   return a and b and a < b
end

---@param o table
---@param records string[]
---@return boolean
local function never_rises(o, records)
   local previous = ""
   for _, record in ipairs(records) do
      local cursor = json_text.scalar(record, o.cursor) or previous
      if is_before(previous, cursor) then return false end
      previous = cursor
   end
   return true
end

--- Notice an API that a cursor cannot page through.
---@param o table
---@param net table
---@param records string[]
---@param sent string? the cursor of the request
---@param last string that of the last record
local function check_order(o, net, records, sent, last)
   local first = json_text.scalar(records[1], o.cursor) or last
   if not sent and is_before(last, first) and never_rises(o, records) then
      net.fail("the newest records come first; ask for ascending order in the url")
   elseif sent and (is_before(first, sent) or is_before(last, first)) then
      net.warn("unordered_pages", ("with %s=%s, the page goes from %s to %s, so records may be "
         .. "missed; check parameter, and the API's order"):format(o.parameter, sent, first, last))
   end
   net.state.largest = math.max(net.state.largest or 2, #records)
   if first == sent and last == sent and #records == net.state.largest then
      net.warn("stuck_pages", ("all %d records of the page have the cursor %s. If the page is "
         .. "full, later records cannot be reached; ask for larger pages"):format(#records, sent))
   end
end

---@param o table
---@param record string
---@return string digest
---@return string cursor "" without one
local function identify(o, record)
   local cursor = o.cursor and json_text.scalar(record, o.cursor) or ""
   local key = o.key and json_text.field(record, o.key) or record
   return mill.sha256(key .. " " .. cursor):sub(1, DIGEST_DIGITS), cursor
end

---@param o table
---@param records string[]
---@param position tidemill.PagePosition
---@param page string? the one that is read next
---@return string[] new
---@return string[] seen those that the next request may repeat
---@return boolean has_moved a known record has another place on the page
local function sift(o, records, position, page)
   local copies, new, seen, has_moved = {}, {}, {}, false
   -- An API that rounds its cursor repeats more than the records that have that cursor.
   local may_repeat = page == position.page or o.cursor and #records <= SEEN_MAX
   for _, digest in ipairs(position.seen) do copies[digest] = (copies[digest] or 0) + 1 end
   for i, record in ipairs(records) do
      local digest, cursor = identify(o, record)
      copies[digest] = (copies[digest] or 0) - 1
      if copies[digest] < 0 then new[#new + 1] = record end
      has_moved = has_moved or copies[digest] >= 0 and position.seen[i] ~= digest
      if may_repeat or cursor == page then seen[#seen + 1] = digest end
   end
   return new, seen, has_moved
end

---@param o table
---@param net table
---@param position tidemill.PagePosition
---@return string server
---@return string path
local function locate(o, net, position)
   local page, server, path = position.page, links.split(o.url)
   if not page then return server, path end
   if position.paging ~= o.paging then
      net.fail("the stored page belongs to another url or kind of cursor; undo that change, "
         .. "or give the source a new id to read from the start")
   end
   return server, o.parameter and links.with_parameter(path, o.parameter, page) or page
end

--- Notice pages that lead in a circle. One page is remembered, for twice as long each time.
---@param net table
---@param page string the next one
local function check_circle(net, page)
   local state = net.state
   if page == state.landmark then
      net.fail("the pages link in a circle, so records were read twice; check the options that "
         .. "name the next page")
   end
   state.pages = (state.pages or 0) + 1
   if state.pages >= 2 * (state.landmark_number or 0) then
      state.landmark, state.landmark_number = page, state.pages
   end
end

--- Like check_order, for an API that names its next page.
---@param o table
---@param net table
---@param current string?
---@param page string? the next one
---@param has_moved boolean
local function check_paging(o, net, current, page, has_moved)
   if o.cursor then return end
   if page ~= current then check_circle(net, page) end
   if has_moved and current then
      net.warn("shifted_pages", "records have moved on the last page, so others may be missed or "
         .. "come twice; ask for the oldest records first, and page by a cursor")
   end
end

---@param net table
---@param records string[]
---@return boolean
local function stays_empty(net, records)
   local state = net.state
   state.empty = #records == 0 and (state.empty or 0) + 1 or 0
   if net.once and state.empty == EMPTY_PAGES_MAX then
      net.warn("empty_pages", ("the input ends after %d empty pages, but the API names a next "
         .. "one; the next run goes on there"):format(EMPTY_PAGES_MAX))
   end
   return state.empty >= EMPTY_PAGES_MAX
end

---@param o table
---@param position tidemill.PagePosition?
---@param net table
---@param give fun(records: string[], position: tidemill.PagePosition)
local function read(o, position, net, give)
   position = position or { seen = {} }
   local server, path = locate(o, net, position)
   local records, page = fetch(o, net, server .. path)
   if o.cursor and page then check_order(o, net, records, position.page, page) end
   if not page or page == path then page = position.page end

   local new, seen, has_moved = sift(o, records, position, page)
   if #seen > SEEN_MAX then
      net.fail(("the last page has more than %d records; ask for smaller pages"):format(SEEN_MAX))
   end
   local is_last = page == position.page
   if #new > 0 then check_paging(o, net, position.page, page, has_moved) end
   -- A cache may answer with an older, shorter page. That must not make us forget records.
   if #new > 0 or not is_last then give(new, { page = page, seen = seen, paging = o.paging }) end
   if stays_empty(net, records) or is_last then net.sleep(o.every) end
end

return shipped.source("poll_http", { name = "poll_http", check = check, read = read })
