-- Goal: each operator says what it wants and becomes a node of the graph with what it was told.
-- Method: scripts that end with one call; the node that it made, or the words of the refusal.
local half = require "half"

local HEAD = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'local lines, values = job:text_file_stream("in"), job:queue_stream({}) '
   .. "local pairs_of = values:map_to_pair(function(v) return v, 1 end) "
   .. "local function f() end "

--- The last node of the job.
local function node_of(text)
   local job = half.load(HEAD .. text .. " return job")
   return job.nodes[#job.nodes]
end

local function refusal(text)
   return half.refusal(HEAD .. text .. " return job"):match("^job.lua:1: (.*)$")
end

describe("an operator", function()
   it("hangs on its stream, with its place in the script", function()
      local node = node_of("\nlines:filter(f)\n:map(f)")
      assert.equal("filter", node.input.kind)
      assert.equal("text_file_stream", node.input.input.kind)
      assert.equal("job.lua:3", node.line)
      assert.equal(5, node.id)
   end)

   it("needs a function", function()
      local takes_field = { map = true, filter = true, flat_map = true, map_values = true }
      for name in ([[map filter flat_map map_to_pair flat_map_to_pair map_values reduce_by_key
         update_state_by_key]]):gmatch("%S+") do
         for _, wrong in ipairs { "nil", "5", '"f"', "mill.words" } do
            local is_right = name == "flat_map" and wrong == "mill.words"
               or takes_field[name] and wrong == '"f"'
            if not is_right then
               assert.equal(("%s: needs a function, not %s%s"):format(name, wrong,
                  takes_field[name] and "; or the name of a field" or ""),
                  refusal(("pairs_of:%s(%s)"):format(name, wrong)))
            end
         end
      end
      assert.equal('reduce: needs a function, not "f"', refusal('values:reduce("f")'))
      assert.equal("top: needs a function, not nil; or the name of a field",
         refusal("values:top(3)"))
   end)

   it("gives pairs or records", function()
      local keyed = {
         ["pairs_of:map(f)"] = false, ["pairs_of:filter(f)"] = true, ["values:filter(f)"] = false,
         ["pairs_of:flat_map(f)"] = false, ["values:map_to_pair(f)"] = true,
         ["values:flat_map_to_pair(f)"] = true, ["pairs_of:map_values(f)"] = true,
         ["pairs_of:keys()"] = false, ["pairs_of:values()"] = false, ["pairs_of:count()"] = false,
         ["pairs_of:union(pairs_of)"] = true, ["lines:union(values)"] = false,
         ["values:reduce(f)"] = false, ["values:count_by_value()"] = true,
         ["pairs_of:reduce_by_key(mill.sum)"] = true,
         ["pairs_of:reduce_by_key(f)"] = true, ["pairs_of:update_state_by_key(f)"] = true,
         ["pairs_of:top(1, f)"] = true, ["values:top(1, f)"] = false,
      }
      for text, wanted in pairs(keyed) do
         local node = node_of(text)
         assert.equal(text:match(":(.*)%("):match("^[%w_]+"), node.kind)
         assert.equal(wanted, node.keyed or false, text)
      end
   end)

   it("of pairs is refused on records", function()
      for name in ("map_values keys values reduce_by_key update_state_by_key"):gmatch("%S+") do
         assert.equal(name .. ": works on pairs; make them with map_to_pair first, or with key_by",
            refusal(("values:%s(f)"):format(name)))
      end
   end)

   it("that there is not is named", function()
      assert.equal('a stream has no operator "flatmap"; did you mean flat_map?',
         refusal("values:flatmap(f)"))
      assert.equal('a stream has no operator "reduceByKey"; write reduce_by_key',
         refusal("values:reduceByKey(f)"))
   end)
end)

describe("a name", function()
   it("is the node's identity, and `was` the one before", function()
      local node = node_of('values:map(f):named("a.b-1_Z", { was = "map#2" })')
      assert.same({ "map", "a.b-1_Z", "map#2" }, { node.kind, node.name, node.was })
      assert.equal("again", node_of('values:map(f):named("first"):named("again")').name)
   end)

   it("is no one else's", function()
      assert.equal('named: "x" is already the name of the text_file_stream at job.lua:1',
         refusal('lines:named("x"):map(f):named("x")'))
      assert.equal("x", node_of('values:map(f):named("x"):named("x")').name)
   end)

   it("may be that of a file", function()
      for _, wrong in ipairs { '""', '"a b"', '"a/b"', '".a"', "5", "nil" } do
         assert.equal(("named: %s is not allowed; a name must be 1 to 64 of A-Z a-z 0-9 _ - "
            .. "and '.', not beginning with '.'"):format(wrong),
            refusal(("values:named(%s)"):format(wrong)))
      end
   end)
end)
