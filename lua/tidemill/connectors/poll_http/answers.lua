--- Asks an API for one page, and takes its answer apart.
local json_text = require "tidemill.connectors.lua.json_text"
local links = require "tidemill.connectors.poll_http.links"
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

--- With neither field, it is the request for `url` itself.
---@class tidemill.PageRequest
---@field value string? of the option `cursor`
---@field page string? what an answer has named as the next page: a token, or else a path

---@class tidemill.PageAnswer
---@field records string[]
---@field next tidemill.PageRequest? what it names as the next page
---@field has_more boolean? if it says so in a field
---@field advice string? it names a next page in a field that the options do not name
---@field is_one_object boolean it is no list

M.EMPTY_PAGES_MAX = 100 -- some APIs never stop naming a next page

local REDIRECTS = { 301, 302, 303, 307, 308 }
local PASSED_ON = { "headers", "token", "user", "password", "oauth", "ca_file", "certificate_file",
   "key_file", "timeout" }
--- Fields that say whether there are more records, with the value that means yes.
local MORE = { has_more = "true", hasMore = "true", end_of_stream = "false" }
--- Fields that name a next page, by their letters.
local NEXT = { next = true, nextlink = true, odatanextlink = true, nexturl = true, nextpage = true,
   nextpageurl = true, nextpageuri = true, nextpagetoken = true, nexttoken = true,
   nextcursor = true, nextrecordsurl = true }
local STALE = { ["400"] = true, ["404"] = true, ["410"] = true, ["422"] = true }

--- The query parameter for the token of a page.
---@param o table
---@return string?
local function token_parameter(o)
   if not (o.next or o.next_header) then return nil end
   return o.next_parameter or not o.cursor and o.parameter or nil
end

---@param o table
---@param request tidemill.PageRequest
---@return string server
---@return string path
local function locate(o, request)
   local server, path = links.split(o.url)
   local parameter = token_parameter(o)
   if request.page and not parameter then return server, request.page end
   if request.value then path = links.with_parameter(path, o.parameter, request.value) end
   if request.page and parameter then path = links.with_parameter(path, parameter, request.page) end
   return server, path
end

--- The size of a page that the URL asks for.
---@param url string
---@return number?
function M.asked_size(url)
   for name, value in url:lower():gmatch("[?&]([^=&]*)=(%d+)") do
      if name:find("limit") or name:find("size") or name:find("per_?page") or name:find("top$")
         or name:find("max_?results") then
         return tonumber(value)
      end
   end
   return nil
end

--- An API that is made from Protobuf leaves an empty list out. An error in its place, or another
--- list of records, is no empty page.
---@param fields table<string, string>
---@return boolean
local function is_empty_page(fields)
   for name, value in pairs(fields) do
      local is_error = name:lower():find("^error") and value ~= "null" and value ~= "[]"
      if is_error or name == "ok" and value == "false" then return false end
      if value:find("^%[%s*{") then return false end
   end
   return true
end

---@param o table
---@param body string
---@return string[]
local function records_of(o, body)
   if o.records and body ~= "" then
      local list = json_text.field(body, o.records)
      if not list and body:find("^%s*{") and is_empty_page(json_text.members(body)) then
         list = "[]"
      elseif not (list or ""):find("^%[") and list ~= "null" then
         error(("the answer has no list %q; check the option records"):format(o.records), 0)
      end
      body = tostring(list)
   end
   return body:find("^null%s*$") and {} or json_text.records(body)
end

---@param o table
---@param body string
---@param headers table<string, string>
---@return string? link_or_token
local function next_of(o, body, headers)
   if o.next then
      local value = json_text.field(body, o.next) or ""
      if value == "true" or value:find("^[[{]%s*[^%s%]}]") then
         error(("the field %q is neither a URL nor a cursor; check the option next")
            :format(o.next), 0)
      end
      return json_text.plain(value)
   end
   if o.next_header then return (headers[o.next_header:lower()] or ""):match(".+") end
   return links.next(headers.link or "")
end

--- Report `records` if it never occurs, in answers that have some list or object.
---@param o table
---@param net table
---@param body string
local function expect_records(o, net, body)
   if not o.records or net.state.has_list or not body:find("^%s*{") then return end
   net.state.has_list = json_text.field(body, o.records) ~= nil
   if net.state.has_list then return net.expect("records", { [o.records] = true }, "answer") end
   if body:find("[[{]", 2) then net.expect("records", mill.json.decode(body), "answer") end
end

--- An answer without its records.
---@param o table
---@param body string
---@return string
local function envelope_of(o, body)
   local list = o.records and json_text.field(body, o.records)
   local at = list and body:find(list, 1, true)
   return at and body:sub(1, at - 1) .. "[]" .. body:sub(at + #list) or "{}"
end

---@param page tidemill.PageAnswer
---@param names string those in the answer
---@return boolean
local function seems_to_go_on(page, names)
   for _, word in ipairs { "next", "cursor", "token", "after" } do
      if names:lower():find(word) then return true end
   end
   return page.has_more or #page.records > 0 and #page.records % 10 == 0
end

--- Report `next` and `next_header` if they never occur. A last page may lack them, so their absence
--- counts only if the list seems to go on.
---@param o table
---@param net table
---@param body string
---@param headers table<string, string>
---@param page tidemill.PageAnswer
local function expect_next(o, net, body, headers, page)
   local option = o.next and "next" or "next_header"
   if net.state.has_next or not o[option] then return end
   net.state.has_next = page.next ~= nil
   if page.next then return net.expect(option, { [o[option]] = true }, "answer") end
   local envelope = envelope_of(o, body)
   if not seems_to_go_on(page, envelope .. table.concat(mill.fields(headers), " ")) then return end
   if o.next_header then headers[o.next_header] = headers[o.next_header:lower()] end
   net.expect(option, o.next and mill.json.decode(envelope) or headers, "answer")
end

--- The field of an answer that seems to name the next page.
---@param text string
---@param depth integer of the objects in it that are searched too
---@return string? path
local function find_next_field(text, depth)
   for name, value in pairs(json_text.members(text)) do
      if NEXT[name:lower():gsub("%A", "")] and json_text.plain(value) then return name end
      local inner = depth > 0 and find_next_field(value, depth - 1)
      if inner then return name .. "." .. inner end
   end
   return nil
end

---@param o table
---@param body string
---@param headers table<string, string>
---@return string? advice
local function advise_next(o, body, headers)
   if not o.records or o.next or o.next_header or o.parameter or headers.link then return nil end
   local path = find_next_field(envelope_of(o, body), 1)
   return path and ("the API names a next page, which is not read; write next = %q, and if that is "
      .. "a token, set parameter to its query parameter"):format(path)
end

---@param o table
---@param body string
---@param headers table<string, string>
---@return tidemill.PageAnswer page without `next`
local function page_of(o, body, headers)
   local page, content_type = { records = records_of(o, body) }, headers["content-type"] or ""
   page.is_one_object = not o.records and #page.records == 1 and body:find("^%s*{") ~= nil
      and not (content_type:find("ndjson") or content_type:find("jsonl"))
   for name, value in pairs(o.records and json_text.members(body) or {}) do
      if MORE[name] and value:find("^[tf]") then page.has_more = value == MORE[name] end
   end
   return page
end

---@param o table
---@param net table
---@param url string
---@param link string
---@return string? path
local function follow(o, net, url, link)
   if o.cursor and o.parameter and not link:find("[/?]") then
      net.fail("the next page is named by a token; set next_parameter to its query parameter")
   end
   local path = links.follow(url, link)
   if path or o.cursor and o.parameter then return path end -- the cursor may do without links
   return net.fail(("the next page, %s, has another scheme, host or port; if you trust it, make "
      .. "it the url"):format(link:match("^[^?]*")))
end

---@param o table
---@param net table
---@param request tidemill.PageRequest
---@return tidemill.PageAnswer
function M.ask(o, net, request)
   local server, path = locate(o, request)
   local given = mill.pick(o, unpack(PASSED_ON))
   given.url, given.accept = server .. path, REDIRECTS
   local answer = net.http(given)
   if answer.status >= 300 then
      net.fail(("the server redirects to %s; if you trust that address, make it the url")
         :format((answer.headers.location or "nowhere"):match("^[^?]*")))
   end
   local body = answer.body:gsub("^\239\187\191", "")
   local page = page_of(o, body, answer.headers)
   local named = next_of(o, body, answer.headers)
   if named and token_parameter(o) then
      if named ~= request.page then page.next = { value = request.value, page = named } end
   elseif named then
      local next_path = follow(o, net, given.url, named)
      if next_path and next_path ~= path then page.next = { page = next_path } end
      if not next_path then page.has_more = true end
   end
   page.advice = advise_next(o, body, answer.headers)
   expect_records(o, net, body)
   expect_next(o, net, body, answer.headers, page)
   return page
end

--- Like M.ask, but empty pages are passed.
---@param o table
---@param net table
---@param request tidemill.PageRequest
---@return tidemill.PageAnswer
function M.find(o, net, request)
   local page = M.ask(o, net, request)
   for _ = 1, M.EMPTY_PAGES_MAX do
      if page.records[1] or not page.next then break end
      page = M.ask(o, net, page.next)
   end
   return page
end

--- An empty page that names a request as its next one.
---@param request tidemill.PageRequest
---@return tidemill.PageAnswer
function M.leading_to(request) return { records = {}, is_one_object = false, next = request } end

--- Whether a failure is an answer of the server. Else the connection has failed.
---@param failure string
---@return boolean
function M.is_from_server(failure)
   return (failure:find("HTTP status %d") or failure:find("the answer ", 1, true)) ~= nil
end

--- Like M.ask, for a token or an id that the server may have forgotten.
---@param o table
---@param net table
---@param request tidemill.PageRequest
---@param ask function? instead of M.ask
---@return tidemill.PageAnswer? page
---@return string? refusal
function M.try(o, net, request, ask)
   local ok, result = pcall(ask or M.ask, o, net, request)
   if ok then return result end
   local status = tostring(result):match("HTTP status (%d+)")
   if not STALE[status] or tostring(result):find("cannot get a token") then error(result, 0) end
   return nil, tostring(result)
end

return M
