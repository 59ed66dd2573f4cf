-- Fraud rules for cards: many payments in a minute, an impossible journey, or a large amount.
-- A card is reported for a rule at most once in ten minutes.
--
--   tidemill run --set input=DIR/ --set output=OUT/ scripts/fraud.lua
--
-- input   has tx/, files of JSON records {id, card, ts, amount, lat, lon}; rules.csv, the limits,
--         which you can replace while the job runs; and cards.db, with a table cards(card, risk)
-- output  gets alerts/, rows {card, rule, tx, ts}
local mill = require "tidemill.v2"
local job, input = mill.job("fraud"), mill.arg("input", mill.beside("data/fraud/"))
local rules = mill.table(input .. "rules.csv", { key = "rule", types = { limit = "number" } })

local function hit(rule, e) return { card = e.card, rule = rule, tx = e.id, ts = e.ts } end

local function judge(_, e, state, emit) -- the state is the card's latest payments, newest first
   if state.timing_out then return end
   local before, most = state:get() or {}, rules.velocity.limit - 1
   local last, risk = before[1] or e, e.answer and e.answer.risk or "high"
   local km = mill.distance_km(last.lat, last.lon, e.lat, e.lon)
   if before[most] and e.ts - before[most].ts < 60000 then emit(hit("velocity", e)) end
   if km > rules.travel.limit * (e.ts - last.ts) / 3.6e6 then emit(hit("travel", e)) end
   if e.amount > rules["amount_" .. risk].limit then emit(hit("amount", e)) end
   state:update { mill.pick(e, "ts", "lat", "lon"), unpack(before, 1, math.min(#before, most - 1)) }
end

job:file_stream(input .. "tx", { format = "json" }):event_time("ts", { max_delay = "30s" })
   :lookup("card", { file = input .. "cards.db", query = "SELECT risk FROM cards WHERE card = ?" })
   :key_by("card"):map_with_state(judge, { timeout = "1d" }):named("cards")
   :drop_duplicates({ "card", "rule" }, { within = "10m", order = "time" }):named("told")
   :to_files(mill.arg("output", "out/") .. "alerts", { roll = "1m" })

job:test("the fifth payment in a minute is told once, whatever the order", function(t)
   t:answers { c1 = { risk = "low" } }
   for _, id in ipairs { 6, 2, 3, 5, 4, 1 } do
      t:input { id = id, card = "c1", ts = id * 1000, amount = 500, lat = 0, lon = 0 }
   end
   t:advance()
   t:expect { { card = "c1", rule = "velocity", tx = 5, ts = 5000 } }
end)

job:test("a journey is seen across a restart; an unknown card has a high risk", function(t)
   t:answers {}
   t:input { id = 1, card = "c1", ts = 1000, amount = 1, lat = 55.7, lon = 12.6 }
   t:advance()
   t:restart()
   t:input { id = 2, card = "c1", ts = 900000, amount = 500, lat = 40.7, lon = -74 }
   t:advance()
   t:expect { { card = "c1", rule = "travel", tx = 2, ts = 900000 },
      { card = "c1", rule = "amount", tx = 2, ts = 900000 } }
end)

return job
