-- Goal: fields, names and functions of operators are held to what the job has.
-- Method: small jobs; an engine that gives the names of a file's fields.
local engine = require "fake_engine"
local findings = require "findings"

local FILE = 'local s = job:file_stream("in", { format = "csv" }) '

describe("T102", function()
   before_each(function()
      engine.answers = { steps = { 'in/1:2: map: fields: ["id","time"]\n\tat lint:4]' } }
   end)
   after_each(function() engine.answers = {} end)

   it("is a field that the file does not have", function()
      assert.equal("T102:1", findings(FILE .. "s:map(function(e) return e.name, e.id end):print()"))
      assert.equal("T102:1", findings(FILE .. "s:event_time('tiem'):print()"))
      assert.equal("T102:2", findings(FILE .. "\ns:key_by { 'id', 'tiem' }:print()"))
      assert.equal("T102:2", findings(FILE .. "s:filter(function(e) return e.id end)"
         .. ":map(function(e)\n return e.x end):print()"))
   end)

   it("is for records that are still those of the file", function()
      assert.equal("", findings(FILE .. "s:map(function(e) return { x = e.id } end)"
         .. ":map(function(e) return e.x end):print()"))
      assert.equal("", findings(FILE .. "s:map_to_pair(function(e) return e.id, e end)"
         .. ":filter(function(k, e) return k.x end):print()"))
      assert.equal("", findings "values:map(function(e) return e.x end):print()")
   end)

   it("knows the fields of an access log, whatever its first line has", function()
      local log = "job:file_stream('in', { format = 'access_log', extra = { 'took' } })"
      assert.equal("", findings(log .. ":map(function(e) return e.user, e.took end):print()"))
      assert.equal("T102:1", findings(log .. ":map(function(e) return e.rest end):print()"))
   end)

   it("needs a file to know", function()
      engine.answers = { open = "no such folder" }
      assert.equal("", findings(FILE .. "s:map(function(e) return e.name end):print()"))
      engine.answers = { steps = { {} } }
      assert.equal("", findings(FILE .. "s:map(function(e) return e.name end):print()"))
   end)
end)

it("T106: operators with state that only their order tells apart", function()
   local state = "values:map_to_pair(print):update_state_by_key(print)"
   assert.equal("", findings(state .. ":print()"))
   assert.equal("T106:1 T106:2", findings(state .. ":print()\n" .. state .. ":print()"))
   assert.equal("", findings(state .. ":named('a'):print()\n" .. state .. ":print()"))
   assert.equal("", findings("values:key_by('a'):running():count():print() "
      .. "values:key_by('b'):running():count():print()"))
   assert.equal("", findings("lines:count():print() lines:count():print()"))
   local match = "values:event_time('t'):key_by('k'):match({ { 'a', 'a' }, { 'b', 'b' } }, "
      .. "{ within = '1m' }):print()\n"
   assert.equal("T106:1 T106:2", findings(match .. match))
end)

it("T107: reductions that depend on the grouping", function()
   local function reduce(text)
      return findings("values:reduce(function(a, b) " .. text .. " end):print()")
   end
   assert.equal("T107:1", reduce "return a - b")
   assert.equal("T107:1", reduce "return a + 1")
   for _, text in ipairs { "return a + b", "return math.max(a, b)", "return a .. b", "return b",
      "return a.time > b.time and a or b", "return { a, b }" } do
      assert.equal("", reduce(text), text)
   end
end)
