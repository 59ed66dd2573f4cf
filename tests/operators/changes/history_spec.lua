-- Goal: a chain gets a warning only if both a history and the current rows could be meant. Method:
-- the plans of scripts.
local changing = require "changing"

local BY_ID = 'values:key_by("id"):running()'
local DAYS = BY_ID .. ':summarize { n = mill.sum("v"), day = mill.last("day"), '
   .. 'born = mill.first("day") }'
local ROWS = ":map(function(id, r) return { id = id, day = r.day, n = r.n, born = r.born } end)"
local ALL = ":map_keys(function() return 1 end)"

local function to_table(key)
   return (':to_sqlite { file = "a.db", table = "t", key = { %s } }'):format(key)
end

local function verdict_of(text)
   local plan = changing.plan(text)
   if table.concat(plan.notes):find "updates%(%).*latest%(%)" then return "warns" end
   for _, stage in ipairs(plan.stages) do
      if stage.node.may_mean_history then return "keeps" end
   end
   return "plain"
end

local function check(wanted, texts)
   for _, text in ipairs(texts) do assert.equal(wanted, verdict_of(text), text) end
end

it("a key that changes with the result gets a warning", function()
   check("warns", {
      DAYS .. ROWS .. to_table '"id", "day"',
      DAYS .. to_table '"id", "day"',
      BY_ID .. ":count()" .. to_table '"id", "value"',
      BY_ID .. ":last():values()" .. to_table '"id", "day"',
      DAYS .. ":map_to_pair(function(id, r) return id .. r.day, r.n end)" .. to_table '"k"',
      DAYS .. ":map_keys(function(id, r) return id .. r.day end)"
         .. ":to_redis { url = 'redis://h', key = 'h' }",
      DAYS .. ":to_http { url = 'http://h/i/_bulk', format = 'elastic', "
         .. "key = function(id, r) return id .. r.day end }",
   })
end)

it("a key that stays, or a script that says what it means, gets none", function()
   check("plain", {
      DAYS .. ROWS .. to_table '"id"',
      DAYS .. ROWS .. to_table '"id", "born"',
      DAYS .. ":filter(function(_, r) return r.n > 0 end)" .. to_table '"id"',
      BY_ID .. ":last():values()" .. to_table '"id"',
      'values:key_by { "a", "b" }:running():last():values()' .. to_table '"a", "b"',
      "updated():map(function(k, n, w) return { k = k, n = n, at = w.start_ms } end)"
         .. to_table '"k", "at"',
      DAYS .. ":map_keys(function(_, r) return r.day end):running():count()"
         .. ":map(function(day, n) return { day = day, n = n } end)" .. to_table '"day"',
      DAYS .. ROWS .. ":updates()" .. to_table '"id", "day"',
      DAYS .. ":latest()" .. ROWS .. to_table '"id", "day"',
   })
end)

it("a key that cannot be followed keeps its meaning without one", function()
   check("keeps", { DAYS .. ":map(function(id, r) local row = { id = id } "
      .. "for k, v in pairs(r) do row[k] = v end return row end)" .. to_table '"id"' })
end)

it("a peak of running results gets a warning, and their total gets none", function()
   local sums = BY_ID .. ':sum("v")'
   check("warns", {
      sums .. ":running():max():to_stdout()",
      sums .. ":running():avg():to_stdout()",
      sums .. ALL .. ":running():min():to_stdout()",
      DAYS .. ':running():summarize { peak = mill.max("n") }:to_stdout()',
   })
   check("plain", {
      sums .. ALL .. ":running():sum():to_stdout()",
      sums .. ALL .. ":running():avg():to_stdout()",
      sums .. ":latest()" .. ALL .. ":running():max():to_stdout()",
      sums .. ":updates():running():max():to_stdout()",
      BY_ID .. ":count()" .. ALL .. ":running():max():to_stdout()",
      'updated():tumbling("1h"):min():to_stdout()',
   })
end)
