--- The one way from a connector to the world: call(name, request) returns a result, or nil and a
--- message. Requests and results are plain data, so a test can record, replace or fail each call.
--- This file turns them into the tuples of engine/connectors/lua.
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local sql = require "tidemill.connectors.lua.sql"
local tuple = require "tidemill.connectors.lua.tuple"

local ffi, C = abi.ffi, abi.C

ffi.cdef [[
struct mill_net *mill_net_create(void);
void mill_net_destroy(struct mill_net *n);
const char *mill_net_ask(struct mill_net *n, const char *question, size_t *size);
]]

local M = {}

---@alias tidemill.ConnectorCall fun(name: string, request: table?): any, string?

---@param list any[]
---@param more any[]
---@return any[] list
local function extend(list, more)
   for _, value in ipairs(more) do list[#list + 1] = value end
   return list
end

---@param r table
---@return string[]
local function files_of(r)
   return { r.ca_file or "", r.certificate_file or "", r.key_file or "" }
end

---@param r table
---@return string
local function client_of(r)
   return tuple.pack(extend(files_of(r), r.oauth or { "", "", "", "", "" }))
end

--- The arguments of each call that has some.
---@type table<string, fun(r: table): any[]>
local ARGUMENTS = {
   http = function(r)
      return extend({ client_of(r), r.url, r.method or "", r.timeout,
         r.follows or "none", r.is_sent_once or false, r.body ~= nil, r.body or "" },
         r.headers or {})
   end,
   token = function(r) return { client_of(r) } end,
   connect = function(r) return { r.host, r.port, r.timeout } end,
   start_tls = function(r) return extend({ r.socket }, files_of(r)) end,
   write = function(r) return { r.socket, r.bytes } end,
   receive = function(r) return { r.socket, r.timeout } end,
   close = function(r) return { r.socket } end,
   query = function(r)
      local address = { r.url and "url" or "file", r.url or r.file, r.file and r.write or false,
         editions.follows_in_data("database_values"), r.password or "" }
      local parameters, text, has_rows = sql.parameters(r.params or "[]"), sql.statement(r.sql)
      return extend({ tuple.pack(address), r.timeout, text, has_rows, #parameters }, parameters)
   end,
   sleep = function(r) return { r.ms, r.has_caught_up or false } end,
   secret = function(r) return { r.text } end,
   give = function(r) return extend({ r.position or "" }, r.frames or { r.lines }) end,
   judge = function(r) return { r.finding, r.why } end,
   refuse = function(r) return { r.index, r.why, r.number } end,
   answer = function(r) return extend({ r.sent, r.pause_ms, r.ends_round, r.why }, r.runs) end,
   figure = function(r) return { r.name, r.value, r.is_gauge or false, r.message or "" } end,
}

---@param answer string[]
---@return table
local function response_of(answer)
   local headers = {}
   for i = 6, #answer, 2 do
      local name, value = answer[i]:lower(), answer[i + 1]
      headers[name] = headers[name] and headers[name] .. ", " .. value or value
   end
   return {
      status = tonumber(answer[2]), body = answer[4], headers = headers,
      retry_after_ms = answer[3] ~= "0" and tonumber(answer[3]) or nil,
      token = answer[5] ~= "" and answer[5] or nil,
   }
end

---@param ask fun(question: string): string
---@return tidemill.ConnectorCall
function M.over(ask)
   return function(name, request)
      local question = extend({ name }, ARGUMENTS[name] and ARGUMENTS[name](request) or {})
      local answer = tuple.unpack(ask(tuple.pack(question)))
      if answer[1] ~= "" then return nil, answer[1] end
      if name == "http" then return response_of(answer) end
      if name == "judge" then return { goes_on = answer[2] == "on", warning = answer[3] } end
      if name == "connect" or name == "now" then return (tonumber(answer[2])) end
      return answer[2] or true
   end
end

--- The network without a job. It answers neither give, sync, refuse nor figure.
---@return tidemill.ConnectorCall
function M.open()
   local net, size = ffi.gc(C.mill_net_create(), C.mill_net_destroy), ffi.new("size_t[1]")
   return M.over(function(question)
      size[0] = #question
      local answer = C.mill_net_ask(net, question, size)
      return (ffi.string(answer, size[0]))
   end)
end

return M
