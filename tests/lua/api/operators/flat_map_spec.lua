-- Goal: a function may return its list or emit it; mill.words and mill.split take its place; what
-- is not a list of records is refused. Method: nodes of scripts, and loops that run.
local half = require "half"
local results = require("segment_world").results

local PAIRS = "local pairs_of = values:map_to_pair(print) "

local function refusal(text)
   return half.plan_refusal(text):match("^job.lua:1: (.*)$")
end

it("the parameters tell whether the function takes emit", function()
   local emits = {
      ["values:flat_map(function(r) end)"] = false,
      ["values:flat_map(function(r, emit) end)"] = true,
      ["pairs_of:flat_map(function(k, v) end)"] = false,
      ["pairs_of:flat_map(function(k, v, emit) end)"] = true,
      ["values:flat_map_to_pair(function(r, emit) end)"] = true,
      ["pairs_of:flat_map_to_pair(function(k, v) end)"] = false,
   }
   for text, wanted in pairs(emits) do
      assert.equal(wanted, half.last_node(PAIRS .. text).emits, text)
   end
   for _, name in ipairs { "flat_map", "flat_map_to_pair" } do
      assert.equal(name .. ": cannot tell whether a function of (...) takes emit; name its "
         .. "parameters", refusal(("values:%s(function(...) end)"):format(name)))
   end
end)

it("flat_map takes a splitter in the function's place", function()
   assert.equal("", half.last_node("lines:flat_map(mill.words)").splitter.separator)
   assert.equal(",", half.last_node('lines:flat_map(mill.split(","))').splitter.separator)
   assert.equal('flat_map: mill.split needs its separator: mill.split(",")',
      refusal("lines:flat_map(mill.split)"))
   assert.equal("flat_map: mill.words splits strings; take them with values() first",
      refusal(PAIRS .. "pairs_of:flat_map(mill.words)"))
end)

it("all records of a list go on, in order", function()
   for _, stream in ipairs {
      "flat_map(function(r) return { r, r * 10 } end)",
      "flat_map(function(r, emit) emit(r) emit(r * 10) end)",
   } do
      assert.same({ 1, 10, 2, 20 }, results(stream, { 1, 2 }), stream)
   end
   for _, stream in ipairs {
      "flat_map_to_pair(function(r) return { { r, 'a' }, { r, 'b' } } end)",
      "flat_map_to_pair(function(r, emit) emit(r, 'a') emit(r, 'b') end)",
   } do
      assert.same({ { 1, "a" }, { 1, "b" }, { 2, "a" }, { 2, "b" } }, results(stream, { 1, 2 }))
   end
end)

it("what is not a list of records is refused", function()
   for wrong, stream in pairs {
      ["returned string, not a list"] = "flat_map(function() return 'x' end)",
      ["returned number in its list, not {key, value}"] =
         "flat_map_to_pair(function() return { { 1, 2 }, 3 } end)",
      ["returned a key without a value"] =
         "flat_map_to_pair(function() return { { 1, 2 }, { 3 } } end)",
      ["emit was given nothing"] = "flat_map(function(r, emit) emit() end)",
      ["emit was given two values; use flat_map_to_pair"] =
         "flat_map(function(r, emit) emit(1, 2) end)",
   } do
      assert.equal(wrong, half.failure(results, stream, { 1 }))
   end
end)
