-- Goal: an edit changes the items of a lineage whose meaning it changes, and no others. Method: the
-- lineages of a job before and after an edit.
local lineages = require "lineages"

local edited, texts = lineages.edited, lineages.texts

local TOTAL = "events:map(function(e) return { who = e.user, n = e.cents, note = e.note } end)"
   .. ":map_to_pair(function(r) return r.who, r.n end):running():sum()"

it("follows key and value back to the source", function()
   assert.same({ "e.user" }, texts(TOTAL, "key"))
   assert.same({ "e.cents" }, texts(TOTAL, "value"))
   assert.matches(":events$", texts(TOTAL, "source")[1])
end)

it("layout, names on the way and unused fields change nothing", function()
   assert.equal("", edited(TOTAL, "events:", "\n\n-- a comment\nevents\n:"))
   assert.equal("", edited(TOTAL, "(r) return r.who, r.n", "(x) local k = x.who return k, x.n"))
   assert.equal("", edited(TOTAL, "e.note", "e.other"))
   assert.equal("", lineages.difference(TOTAL,
      "events:map_to_pair(function(e) return e.user, e.cents end):running():sum()"))
end)

it("an edit shows in the items that it leads to", function()
   assert.equal("value", edited(TOTAL, "e.cents", "e.cents / 100"))
   assert.equal("key", edited(TOTAL, "e.user", "e.shop"))
   assert.equal("source", edited(TOTAL, "events:", 'job:file_stream("b", { format = "json" }):'))
end)

it("a captured value counts by its value", function()
   local text = "local rate = 100 " .. TOTAL:gsub("e.cents", "e.cents / rate")
   assert.equal("value", edited(text, "100", "10"))
   assert.equal("", lineages.difference(text, (text:gsub("rate", "per_euro"))))
end)

it("a function with a loop counts by its code", function()
   local text = TOTAL:gsub("return r.who, r.n", "for i = 1, 3 do r.n = r.n + i end %0")
   assert.matches("value", edited(text, "1, 3", "1, 4"))
   assert.equal("", edited(text, "for i", "\n-- a comment\nfor i"))
end)

it("a filter is only a rule", function()
   local text = TOTAL:gsub("events:", "events:filter(function(e) return e.cents > 5 end):")
   assert.same({ "e.cents > 5" }, texts(text, "rule"))
   assert.equal("rule", lineages.difference(TOTAL, text))
   assert.equal("rule", edited(text, "> 5", "> 6"))
end)

it("a union has the items of all its streams, in any order", function()
   local text = "local a = events:map_to_pair(function(e) return e.user, e.cents end) "
      .. "local b = events:map_to_pair(function(e) return e.shop, e.cents end) "
      .. "a:union(b):running():sum()"
   assert.same({ "e.shop", "e.user" }, texts(text, "key"))
   assert.equal("", edited(text, "a:union(b)", "b:union(a)"))
end)

it("an edit of one stream of a union shows, though another has the same term", function()
   local text = "local function of(kind, f) return events:filter(function(e) "
      .. "return e.kind == kind end):map_to_pair(f) end "
      .. "local a = of('a', function(e) return e.user, e.x end) "
      .. "local b = of('b', function(e) return e.user, e.y end) "
      .. "local c = of('c', function(v) return v.user, v.x end) a:union(b):union(c):running():sum()"
   assert.not_equal("", edited(text, "v.x", "v.y"))
end)

it("a count depends on what makes its records", function()
   local text = 'events:key_by("user"):flat_map_values(function(e) return e.items end)'
      .. ":running():count()"
   assert.equal("origin", edited(text, "e.items", "e.tags"))
end)

it("the items of a join say of which side they are", function()
   local text = 'timed:key_by("user"):join(timed:key_by("shop"), { within = "1m" })'
   local keys = {}
   for _, item in ipairs(lineages.items(text)) do
      if item.role == "key" then keys[item.input] = item.text end
   end
   assert.same({ ["1"] = "e.user", ["2"] = "e.shop" }, keys)
end)

it("a state depends on what an earlier one reads", function()
   local text = TOTAL .. ":map_to_pair(function(_, n) return 1, n end):running():max()"
   assert.equal("value", edited(text, "e.cents", "e.price"))
end)

it("a captured string that is not in the script is not shown", function()
   local text = 'local salt = ("dlrow"):reverse() ' .. TOTAL:gsub("e.user", "e.user .. salt")
   assert.same({ "e.user .. salt" }, texts(text, "key"))
   assert.matches("key", edited(text, "dlrow", "olleh"))
end)

it("a name with a tab or a line end stays in its column", function()
   local text = 'events:key_by("user"):running():summarize { ["a\\tb\\n"] = mill.sum "cents" }'
   assert.same({ "a\\009b\\010: e.cents" }, texts(text, "aggregate"))
end)

it("a short function means the same as the long one", function()
   local short = "events:map(e -> { who = e.user, n = e.cents, note = e.note })"
      .. ":map_to_pair(r -> do return r.who, r.n end):running():sum()"
   assert.equal("", lineages.difference(TOTAL, short))
   assert.equal("", edited(short, "e.note", "e.other"))
   assert.equal("value", edited(short, "e.cents", "e.cents / 100"))
   assert.equal("key", edited(short, "e.user", "e.shop"))
end)
