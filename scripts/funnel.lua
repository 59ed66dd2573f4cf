-- A shop's funnel: what became of each view of a product within 30 minutes, at the price of that
-- time. It was bought, abandoned in the cart, or only viewed. Also the sessions of each user.
--
--   tidemill run --set input=DIR/ --set output=OUT/ scripts/funnel.lua
--
-- input   has clicks/, files of JSON records {user, product, kind, ts}, where kind is view, cart
--         or purchase; and products/, with a record {product, price, ts} for each new price
-- output  gets funnel/, rows {user, product, start, price, outcome}, and sessions/
local mill = require "tidemill.v2"
local job, out = mill.job("funnel"), mill.arg("output", "out/")
local input, JSON = mill.arg("input", mill.beside("data/funnel/")), { format = "json" }
local clicks = job:file_stream(input .. "clicks", JSON):event_time("ts", { max_delay = "30s" })
local prices = job:file_stream(input .. "products", JSON):event_time("ts")

local function is(kind) return function(e) return e.kind == kind end end
local OUTCOME = { view = "viewed", cart = "abandoned", buy = "bought" }

clicks:key_by("product"):join_latest(prices:key_by("product"):map_values("price")):named("priced")
   :map(function(_, v) return mill.with(v.left, { price = v.right }) end)
   :key_by { "user", "product" }
   :match({ { "view", is "view" }, { "cart", is "cart", times = { 1, math.huge } },
      { "buy", is "purchase" } }, { within = "30m", partial = true, one_at_a_time = true })
   :named("funnel"):map(function(m)
      local last = m.buy or m.cart and m.cart[#m.cart] or m.view
      return { user = last.user, product = last.product, start = m.view.ts, price = last.price,
         outcome = OUTCOME[m.reached] }
   end):to_files(out .. "funnel", { roll = "10m" })

clicks:key_by("user"):session("15m"):count():named("sessions")
   :to_files(out .. "sessions", { roll = "10m" })

job:test("a purchase after 30 minutes is an abandoned cart", function(t)
   t:input_to(input .. "products", { product = "p", ts = 0, price = 5 },
      { product = "p", ts = 1500, price = 6 })
   for kind, ts in pairs { view = 1000, cart = 2000, purchase = 1900000 } do
      t:input_to(input .. "clicks", { user = "u", product = "p", kind = kind, ts = ts })
   end
   t:advance()
   t:expect { { user = "u", product = "p", start = 1000, price = 6, outcome = "abandoned" } }
end)

return job
