-- Goal: each kind of rows gets its picture, and what is left out is said.
local columns = require "tidemill.tools.columns"
local half = require "half"
local plot = require "tidemill.tools.plot"

--- The labels of a picture, without what is drawn.
local function labels(rows, shape, options, is_ordered)
   local words = {}
   for _, line in ipairs(plot.lines(rows, shape, options, 70, is_ordered)) do
      assert.truthy(columns.width_of(line) <= 70, line)
      words[#words + 1] = line:gsub("[\128-\255]", ""):gsub(" +", " "):match("^ ?(%S.-) ?$")
   end
   return table.concat(words, "; ")
end

local function window(key, value, hour)
   return ('["%s",%s,{"start_ms":%d,"end_ms":%d}]')
      :format(key, value, hour * 36e5, hour * 36e5 + 36e5)
end

it("keys are bars, the largest first unless they are sorted or numbers", function()
   local rows = { '["a",1]', '["b\\u001b",2.5]' }
   assert.equal("b\\x1B 2.5; a 1", labels(rows, "pairs"))
   assert.equal("a 1; b\\x1B 2.5", labels(rows, "pairs", nil, true))
   assert.equal("200 1; 404 9", labels({ "[404,9]", "[200,1]" }, "pairs"))
   assert.equal("n:; ann 3", labels({ '{"user":"ann","n":3}' }, "records"))
end)

it("windows are a line for each key, on one scale", function()
   local rows = { window("a", 1, 0), window("a", 3, 1), window("b", 9, 2) }
   assert.equal("b; 9; 1; a; 9; 1; 1970-01-01 00:00:00 1970-01-01 02:00:00 UTC",
      labels(rows, "windows"))
   assert.equal("b 9; a 1", labels({ window("a", 1, 0), window("b", 9, 0) }, "windows"))
end)

it("a bucket of a histogram does not include those before it", function()
   assert.equal("k; <= -5 1; <= 0.5 2; <= 10 0; > 10 4",
      labels({ '["k",{"le_10":3,"le_0_5":3,"le_inf":7,"le_minus_5":1}]' }, "pairs"))
end)

it("numbers are counted in bins", function()
   assert.equal("1 2; 2 0; 3 1", labels({ "1", "3", "1" }, "records"))
   assert.matches("0.2 to < 0.3 0; 0.3 to < 0.4 1", labels({ "0", "0.3", "1.5" }, "records"))
   assert.matches(" 1$", labels({ "-1e308", "1e308" }, "records"))
end)

it("rows and keys that are not drawn are counted", function()
   local rows, windows = { '["x",null]' }, {}
   for i = 1, 50 do rows[i + 1], windows[i] = ('["k%d",%d]'):format(i, i), window(i, i, i) end
   assert.matches("k11 11; %(the largest 40 of 50 rows%); %(1 of 51 rows are left out",
      labels(rows, "pairs"))
   assert.matches("the 6 of 50 keys", labels(windows, "windows"))
end)

it("a field is chosen by its path, and a wrong one lists the others", function()
   local rows = { '{"t":1,"took":{"p50":4}}', '{"t":2,"took":{"p50":6}}' }
   assert.equal("took.p50:; 6; 4; 1 2", labels(rows, "records", { x = "t", y = "took.p50" }))
   assert.matches("with numbers: t, took.p50", half.failure(labels, rows, "records", "ms"))
   assert.matches("count them first", half.failure(labels, { '"a"' }, "records"))
   assert.matches("write plot", half.failure(labels, rows, "records", { colour = "red" }))
end)

it("times are in the order of time, not of size", function()
   local rows = { '{"t":"2026-03-01T09:00:00Z","n":5}', '{"t":"2026-03-01T10:00:00+02:00","n":1}' }
   assert.equal("n:; 5; 1; 2026-03-01T10:00:00+02:00 2026-03-01T09:00:00Z",
      labels(rows, "records", { x = "t" }))
   assert.equal("2026-03-01 1; 2026-03-02 9",
      labels({ '["2026-03-02",9]', '["2026-03-01",1]' }, "pairs"))
end)

it("the numbers of a single record are bars, not bins with a count of 1", function()
   assert.equal("low 0; mean 24.5", labels({ '{"low":0,"mean":24.5}' }, "records"))
end)

it("false at the end of a path is a label", function()
   assert.equal("n:; false 2", labels({ '{"r":{"ok":false},"n":2}' }, "records", { x = "r.ok" }))
end)

it("the ends of an axis have enough digits to differ", function()
   assert.equal("y:; 52.520009; 52.520001; 13.404951 13.404952", labels(
      { '{"x":13.404951,"y":52.520001}', '{"x":13.404952,"y":52.520009}' }, "records", { x = "x" }))
end)

it("null labels a bar, but is no point of a line", function()
   assert.equal("n:; null 5; a 2", labels({ '{"c":"a","n":2}', '{"c":null,"n":5}' }, "records"))
   local rows = { '{"t":null,"n":5}', '{"t":"2026-03-01","n":1}', '{"t":"2026-03-02","n":2}' }
   assert.equal("n:; 2026-03-01 1; 2026-03-02 2; null 5", labels(rows, "records"))
   assert.matches("^n:; 2; 1; .*1 of 3 rows are left out", labels(rows, "records", { x = "t" }))
end)
