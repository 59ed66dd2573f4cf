--- The faults that a trial can inject, and their words in a story. trial.lua carries them out.
local M = {}

---@class tidemill.KitFault
---@field says string
---@field is_rare boolean? it is tried only as the one fault of a trial, to keep the trials few
---@field status integer? the answer to a request
---@field takes_effect boolean? the request reaches the server before that answer

---@param code integer
---@return tidemill.KitFault
local function status(code)
   return { says = "gets STATUS " .. code, status = code, is_rare = true }
end

---@type table<string, tidemill.KitFault>
M.ALL = {
   before = { says = "FAILS, and does not reach the server" },
   after = { says = "takes effect, but its ANSWER IS LOST" },
   down = { says = "FAILS, and so do the calls after it: the server is DOWN", is_rare = true },
   overloaded = { says = "gets STATUS 503, and so do the requests after it", is_rare = true },
   void = { says = "seems to work, but the connection breaks, and the BYTES ARE LOST" },
   busy = { says = "gets STATUS 503", status = 503 },
   moved = status(308), unknown = status(401), limited = status(429), broken = status(500),
   late = { says = "takes effect, but gets STATUS 504", status = 504, takes_effect = true,
      is_rare = true },
   torn = { says = "only HALF OF THE BYTES arrive, and the connection breaks", is_rare = true },
   last_line = { says = "the LAST LINE is lost, and the connection breaks", is_rare = true },
   silent = { says = "the BYTES ARE LOST, and the connection stays silent", is_rare = true },
   declined = { says = "NO ROOM for it", is_rare = true },
   full = { says = "NO ROOM for it, nor for those after it", is_rare = true },
   kill = { says = "then the job is KILLED" },
   cut = { says = "then the job is KILLED, and loses what it has not synced" },
}

--- The faults of a page that has only its first 1, 2, ... records.
M.SHORT = {}
for count = 1, 8 do
   M.SHORT[count] = "short " .. count
   M.ALL[M.SHORT[count]] = { is_rare = true,
      says = ("the PAGE ENDS after %d record%s"):format(count, count == 1 and "" or "s") }
end

--- The faults of the network, by the calls that they can strike.
M.OF_CALLS = {
   http = { "before", "after", "busy", "unknown", "limited", "broken", "moved", "late", "down",
      "overloaded" },
   query = { "before", "after", "down" }, write = { "before", "after", "void", "torn", "down" },
   connect = { "before", "down" }, start_tls = { "before" },
   receive = { "after", "torn", "last_line" },
}

--- What a server or a proxy answers in place of the expected page.
---@param code integer
---@return table response
function M.answer(code)
   local response = { status = code, body = '{"error":"the test has injected this status"}',
      headers = { ["content-type"] = "application/json" } }
   if code == 429 then response.headers["retry-after"], response.retry_after_ms = "1", 1000 end
   return response
end

return M
