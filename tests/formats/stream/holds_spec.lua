-- Goal: a reader's rows are of the kind that the writer's were, so a third job gets the same text.
local half = require "half"
local holds = require "tidemill.formats.stream.holds"

local function text_of(chain) return holds.text(holds.of(half.last_node(chain))) end

local KEYED = 'lines:event_time(tonumber):key_by(tostring)'

for chain, text in pairs {
   ["lines:map(tostring)"] = "records",
   [KEYED] = "pairs time",
   [KEYED .. ':sliding("1m", "20s"):count()'] = "pairs time sliding=1m/20s",
   [KEYED .. ':session("30s"):count()'] = "pairs time session=30s",
   [KEYED .. ':tumbling("1m", { correct_for = "1h" }):count()'] =
      "pairs time tumbling=1m changes=1h",
   [KEYED .. ':tumbling("1d", { zone = "Europe/Oslo" }):count()'] =
      "pairs time calendar=day zone=Europe/Oslo",
   ["lines:key_by(tostring):latest()"] = "pairs changes",
   ["lines:key_by(tostring):latest():values()"] = "records changes ids",
   ['job:postgres { url = "postgres://h/d" }:table("t"):running():count()'] =
      "pairs changes columns",
} do
   it(text, function()
      assert.equal(text, text_of(chain))
      assert.equal(text,
         text_of(('job:file_stream("m", { format = "stream", holds = %q })'):format(text)))
   end)
end

it("reads no text that a writer would not give", function()
   for _, text in ipairs { "", "time pairs", "pairs  time", "records tumbling=1m", "pairs ids",
      "records changes", "pairs time tumbling=0s", "pairs time sliding=1m", "pairs time x" } do
      assert.is_nil(holds.read(text), text)
   end
end)
