-- Goal: records that are kept too long are found, and copies and parts of them are not.
-- Method: jobs that read JSON.
local findings = require "findings"

it("T109: a record of a format that is kept", function()
   local function kept(stream, text)
      return findings("local last, list = nil, {} " .. stream .. ":map(function(e) " .. text
         .. " return 1 end):print()")
   end
   local json = 'job:file_stream("in", { format = "json" })'
   assert.equal("T103:1 T109:1", kept(json, "last = e"))
   assert.equal("T103:1 T109:1", kept(json, "list[#list + 1] = e"))
   assert.equal("T103:1", kept(json, "last = e.time"))
   assert.equal("", kept(json, "local own = {} own[1] = e"))
   assert.equal("T103:1", kept("lines", "last = e"))
end)

describe("T110", function()
   local PAIRS = 'job:file_stream("in", { format = "json" })'
      .. ':map_to_pair(function(e) return e.user, e end):filter(print)'

   local function update(body, pairs)
      return findings((pairs or PAIRS) .. ":update_state_by_key(function(list, state) "
         .. "state = state or {} " .. body .. " return state end):print()")
   end

   local function with_state(body)
      return findings(PAIRS .. ":map_with_state(function(user, e, state) " .. body
         .. " end):print()")
   end

   it("is a record in the state of update_state_by_key", function()
      assert.equal("T110:1", update "for _, e in ipairs(list) do state[#state + 1] = e end")
      assert.equal("T110:1", update "state.last = list[#list]")
      assert.equal("T110:1", update "local e = list[1] state.first = e")
      assert.equal("", update "for _, e in ipairs(list) do state[#state + 1] = mill.copy(e) end")
      assert.equal("", update "for _, e in ipairs(list) do state[#state + 1] = e.time end")
      assert.equal("", update "for i, e in ipairs(list) do state[i] = i end")
      assert.equal("", update "local own = {} for i, e in ipairs(list) do own[i] = e end")
      assert.equal("", update("state.last = list[#list]",
         "values:map_to_pair(function(e) return e.user, e end)"))
   end)

   it("is a record in a table that state:update gets", function()
      assert.equal("T110:1", with_state "state:update { last = e }")
      assert.equal("T110:1", with_state "local s = state:get() or {} s.last = e state:update(s)")
      assert.equal("", with_state "state:update(e)")
      assert.equal("", with_state "state:update { last = mill.copy(e) } return { user, e }")
      assert.equal("", with_state "state:update { last = e.time } return { of = user, is = e }")
   end)
end)

it("T119: a change of a list in a record of a source", function()
   local v2, change = require "refusals", " table.insert(e.tags, 'a') return e end)"
   v2.refuses("events:map(function(e)" .. change, "T119")
   v2.refuses("keyed:map_with_state(function(_, e)" .. change, "T119")
   v2.passes("events:map(function(e) e = mill.copy(e)" .. change)
   v2.passes("events:map(mill.copy):map(function(e)" .. change)
   v2.passes("keyed:map_with_state(function(_, _, s) local e = s:get()" .. change)
end)
