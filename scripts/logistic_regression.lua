-- Learns to predict a label while the examples stream by, and shows its error in each batch.
--
--   tidemill run --once scripts/logistic_regression.lua
--
-- input   a folder of JSON lines {"x": [numbers near 0], "label": 0 or 1} (data/examples/)
-- size    the most examples in a batch (100)
-- output  a folder for JSON rows {seen, error, log_loss, weights}; else they are printed
--
-- Each example is first predicted and then learned, so the error is that of unseen examples.
-- The model is state: it survives a restart, and `tidemill state` shows it.
local mill = require "tidemill.v2"

local RATE = 0.1 -- constant, so that the model follows a world that changes
local output = mill.arg("output")

local job = mill.job("logistic_regression", { batch = "1s" })

local function example(e)
   assert(e.label == 0 or e.label == 1, "the label must be 0 or 1")
   local x = { 1 } -- its weight is the bias
   for i, value in ipairs(e.x) do x[i + 1] = value + 0 end
   return "model", { x = x, label = e.label }
end

--- One step of gradient descent. @return the predicted probability of the right label
local function learn(weights, e)
   local sum = 0
   for i, x in ipairs(e.x) do sum = sum + (weights[i] or 0) * x end
   local miss = e.label - 1 / (1 + math.exp(-sum))
   for i, x in ipairs(e.x) do weights[i] = (weights[i] or 0) + RATE * miss * x end
   return 1 - math.abs(miss)
end

local function train(_, examples, state)
   local model, wrong, loss = state:get() or { seen = 0, weights = {} }, 0, 0
   for _, e in ipairs(examples) do
      local chance = learn(model.weights, e)
      if chance <= 0.5 then wrong = wrong + 1 end
      loss = loss - math.log(math.max(chance, 1e-15))
   end
   model.seen = model.seen + #examples
   state:update(model)
   return { seen = model.seen, error = wrong / #examples, log_loss = loss / #examples,
      weights = model.weights }
end

local reports = job:file_stream(mill.arg("input", mill.beside("data/examples/")),
      { format = "json", max_records_per_batch = mill.arg("size", "100") })
   :map_to_pair(example)
   :group_by_key()
   :map_with_state(train):named("model")

local function show(r)
   return ("%d examples: %.0f %% wrong, log loss %.3f"):format(r.seen, 100 * r.error, r.log_loss)
end

if output then reports:to_files(output, { roll = "10m" }) else reports:map(show):print() end

job:test("an example moves the weights towards its label; a bad one does not", function(t)
   t:input({ x = { 2, -1 }, label = 1 }, { x = { "two" }, label = 1 }, { x = { 1 }, label = 5 })
   t:advance()
   t:expect_state("model", "model", { seen = 1, weights = { 0.05, 0.1, -0.05 } })
end)

return job
