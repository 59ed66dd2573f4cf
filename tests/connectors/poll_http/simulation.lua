--- Runs job:poll_http against mock_api.lua, with failures, kills and --once, and judges it.
local half = require "half"
local mock_api = require "tests.connectors.poll_http.mock_api"
local session = require "tidemill.connectors.lua.session"

local M = {}

local BUSY_MS, QUIET_MS = 120000, 90000
local SWEEP_MS = 70000 -- for each page
local REQUESTS_MAX = 20000

--- The source as a script with these options has it.
function M.use_of(options)
   local fields = {}
   for name, value in pairs(options) do
      fields[#fields + 1] = (type(value) == "string" and "%s = %q" or "%s = %s"):format(name, value)
   end
   local job = half.load(('local job = require("tidemill.v2").job("j") job:poll_http { %s }'
      .. ":to_stdout() return job"):format(table.concat(fields, ", ")))
   return job.nodes[1].connector
end

local Run = {}
Run.__index = Run

--- @param api has `now`, `pass(ms)` and `answer(url)`
function M.new(api, position)
   return setmetatable({ api = api, use = M.use_of(api.options), records = {}, warnings = {},
      position = position, position_bytes = 0, story = {} }, Run)
end

function Run:keep(request)
   self.position = request.position or self.position
   self.position_bytes = self.position_bytes + #(request.position or "")
   for line in request.lines:gmatch("[^\n]+") do table.insert(self.records, line) end
   table.insert(self.story, "give " .. request.lines:gsub(',"created[^\n]*', ""):gsub("\n", " "))
end

function Run:ask(url)
   local api = self.api
   if (api.requests or 0) >= REQUESTS_MAX then return nil, "it never rests" end
   local status, headers, body = api:answer(url)
   table.insert(self.story, ("%.0f %s %d %s"):format(api.now, url, status, body))
   return { status = status, headers = headers, body = body }
end

function Run:call(name, request)
   local api = self.api
   if self.calls_left == 0 then return nil, "killed" end
   if name == "now" then return api.now end
   self.calls_left = self.calls_left and self.calls_left - 1
   if name == "sleep" then
      api:pass(request.ms)
   elseif name == "figure" and request.name == "" then
      self.notice = request.message
   elseif name == "figure" then
      self.warnings[request.name] = request.message or self.warnings[request.name]
   elseif name == "give" then
      self:keep(request)
   elseif name == "http" then
      return self:ask(request.url)
   end
   return true
end

function Run:open_session(is_once)
   local s = session.new(self.use, function(...) return self:call(...) end,
      { position = self.position, once = is_once })
   if self.is_adopted then s.check_position = s.recognize end -- it goes on, whatever the answer
   return s
end

--- One life of the job. @param calls after which it is killed
function Run:live(until_ms, calls, is_once)
   self.calls_left = calls
   table.insert(self.story, "start")
   local s = self:open_session(is_once)
   repeat
      local state, failure, is_final = s:read()
      if self.calls_left == 0 then return end
      if failure then
         self.failure = failure
         table.insert(self.story, failure)
         if failure:find("^recognize has returned false") and self.api.is_replaced then
            self.is_refused = true
            return
         end
         assert(not failure:find("^tidemill%.") and not is_final or self.may_fail, failure)
         self.api:pass(300)
      end
      assert((self.api.requests or 0) < REQUESTS_MAX, "it never rests")
   until self.api.now >= until_ms or is_once and (state == "idle" or is_final)
end

--- Each record's last version must come, and no version twice, or after a later one.
--- @return what is wrong
function Run:judge()
   local last = {}
   for _, text in ipairs(self.records) do
      local n, version = text:match('"name":"n(%d+)","version":(%d+)')
      n, version = tonumber(n), tonumber(version)
      if version <= (last[n] or 0) then return ("n%d comes twice"):format(n) end
      last[n] = version
   end
   local has_said = self.warnings.stuck_pages or self.warnings.missed_pages
      or self.warnings.unordered_pages
   if self.api.is_unreadable and has_said then return nil end
   for n, row in ipairs(self.api.rows) do
      if last[n] ~= row.version and not row.is_deleted then
         return ("n%d, version %d is lost"):format(n, row.version)
      end
   end
   return self:judge_warnings()
end

--- Until the first link, a client cannot tell a whole list from one that is cut off.
function Run:judge_warnings()
   local api = self.api
   local is_fair = {
      restless_fields = api.has_age,
      missed_pages = api.is_falling and not api.options.next
         and (api.size >= 10 or api.is_unreadable),
      unordered_pages = api.is_by_creation and not api.options.next
         or not api.has_times and api.paging ~= "id" and #api.rows > 2000,
      expired_pages = api.tokens_expire,
      short_overlaps = api.has_backlog,
      changed_last_rows = api.rows[1] and api.rows[1].is_deleted, -- it was the only record
   }
   for name, text in pairs(self.warnings) do
      if not is_fair[name] then return "it warns: " .. text end
   end
end

--- A record on an early page comes with the next sweep.
function Run:await_sweep()
   local api = self.api
   for _ = 1, (api.is_by_name or api.has_backdated) and #api.rows / api.size + 1 or 0 do
      if not self:judge() then return end
      self:live(api.now + SWEEP_MS)
   end
end

--- Replace the server's data while the job runs, or between two of its lives. The job must stop
--- before it gives a record of the other data.
--- @return what is wrong
function Run:judge_replacement(roll)
   local api, pass = self.api, self.api.pass
   local count = #self.records
   if count < 20 or api.paging == "time before" or api.is_unreadable then return nil end
   local replaced_ms = api.now + (api.paging == "feed" and 0 or roll(2) * 15000 - 15000)
   function api.pass(_, ms)
      pass(api, ms)
      if (ms >= 1000 or ms == 0) and api.now >= replaced_ms and not api.is_replaced then
         api:replace()
         api:insert(math.floor(api.now / 1000), 0)
      end
   end
   api:pass(0)
   self:live(api.now + 3 * QUIET_MS) -- an idle job may look back only in one poll of 30
   if not self.is_refused then return "it goes on with other data" end
   local may_leak = api.paging == "opaque id" and not api.is_falling
   return #self.records > count + (may_leak and 1 or 0) and "it gives other data" or nil
end

--- @return what is wrong, and the run
function M.run(seed, habits)
   local api, roll = mock_api.new(seed, habits), mock_api.dice(seed + 1e6)
   local run, restarts = M.new(api), roll(3)
   local ok, wrong = pcall(function()
      local ending = api.now + BUSY_MS
      api.is_busy = true
      while api.now < ending do
         run:live(ending, restarts > 1 and roll(80) or nil, restarts == 3 and roll(2) == 1)
         api:pass(roll(10) == 1 and roll(50000) or roll(2000))
      end
      api.is_busy = false
      run:live(api.now + QUIET_MS)
      api.error_rate = 1e9
      run:live(api.now + QUIET_MS / 3)
      run:await_sweep()
      return run:judge() or seed % 2 == 0 and run:judge_replacement(roll) or nil
   end)
   if ok and not wrong then return nil, run end
   return ("seed %d (%s): %s"):format(seed, api:describe(), wrong), run
end

--- A slow API by offsets, whose records are deleted all the time, and whose tokens may expire.
local function add_churn(api)
   local answer = api.answer
   api.by_offset, api.has_updates = api.paging ~= "feed", false
   api.tokens_expire = api.paging:find("token") ~= nil
   function api.answer(_, url)
      local row = api.is_busy and api.roll(5) == 1 and api.rows[api.roll(#api.rows)]
      if row then row.visible_ms, row.is_deleted = math.huge, true end
      api:pass(100)
      return answer(api, url)
   end
end

--- Like M.run, but once there come more records than a position remembers.
--- @return what is wrong, and the run
function M.run_backlog(seed)
   local roll = mock_api.dice(seed + 2e6)
   local api = mock_api.new(seed, { count = ({ 2, 400, 1500, 2500 })[roll(4)], size = 100 * roll(3),
      is_by_name = false, has_backdated = false, has_late = false, has_backlog = true })
   local run, kills, count = M.new(api), roll(2) == 1, 1500 + roll(3000)
   local has_churn = seed > 1000 -- it also stays down for longer
   if has_churn then add_churn(api) end
   local ok, wrong = pcall(function()
      run:live(api.now + 20000 * roll(3))
      local began = math.floor(api.now / 1000) + 1
      api:pass(1000 * (count + 2))
      for i = 1, count do api:insert(began + math.floor(i / api.ties), 0) end
      local ending = api.now + (has_churn and 150000 or 30000)
      api.is_busy = true
      while api.now < ending do
         run:live(ending, kills and roll(has_churn and 300 or 60) or nil)
         api:pass(roll(has_churn and 60000 or 2000))
      end
      api.is_busy, api.error_rate = false, 1e9
      run:live(api.now + QUIET_MS / 2)
      return run:judge()
   end)
   if ok and not wrong then return nil, run end
   return ("seed %d (%s), %d of %d: %s"):format(seed, api:describe(), count, #api.rows, wrong), run
end

--- An API without surprises, but for the given habits.
function M.plain_api(habits)
   for _, name in ipairs { "is_falling", "has_late", "has_updates", "has_empty_pages", "has_age",
      "is_by_creation", "tokens_expire", "has_deletions", "has_more_field", "is_by_name",
      "has_backdated", "is_undated" } do
      habits[name] = habits[name] or false
   end
   habits.error_rate, habits.has_times = 1e9, habits.has_times ~= false
   return mock_api.new(1, habits)
end

--- An API that a function plays. It gets the path, and returns the body and the headers.
function M.played_api(options, answer)
   options.url = options.url or "http://127.0.0.1/"
   local api = { now = 1.8e12, options = options, requests = 0 }
   function api.pass(_, ms) api.now = api.now + ms end
   function api.answer(_, url)
      api.requests = api.requests + 1
      local body, headers = answer(url:match("^http://[^/]*(.*)"))
      return body and 200 or 400, headers or {}, body or ""
   end
   return api
end

--- A run on a list whose links are offsets. They hold until `list.era` changes.
--- `list.is_reversed` lists the last record first. `list.on_request(at)` runs before each answer.
function M.run_of_list(options, list, size)
   return M.new(M.played_api(options, function(path)
      local at, era = path:match("at=(%d+)&era=(%d+)")
      at = tonumber(at or 0)
      if list.on_request then list.on_request(at) end
      if era and tonumber(era) ~= (list.era or 0) then return nil end
      local texts = {}
      for i = at + 1, math.min(at + size, #list) do
         texts[#texts + 1] = list[list.is_reversed and #list + 1 - i or i]
      end
      return "[" .. table.concat(texts, ",") .. "]", { link = list[at + size + 1]
         and ("<?at=%d&era=%d>; rel=next"):format(at + size, list.era or 0) }
   end))
end

--- @param seeds such as "1-20 664". With one seed, the requests are printed.
--- @param run_seed M.run or M.run_backlog
function M.check_seeds(seeds, run_seed)
   local failures = {}
   for first, last in seeds:gmatch("(%d+)%-?(%d*)") do
      for seed = tonumber(first), tonumber(last) or tonumber(first) do
         local wrong, run = run_seed(seed)
         failures[#failures + 1] = wrong
         if tonumber(seeds) then print(table.concat(run.story, "\n")) end
      end
   end
   assert(not failures[1], table.concat(failures, "\n"))
end

--- Run with --once. @return the new records, as one text
function Run:once()
   local count = #self.records
   self:live(math.huge, nil, true)
   return table.concat(self.records, " ", count + 1)
end

return M
