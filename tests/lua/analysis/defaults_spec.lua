-- Goal: a default that is changed and not stored is found. Method: each function runs on a key
-- without a state, for each kind of record, and its default tells whether it was changed.
require "half"
local summary = require "tidemill.analysis.summary"

local HEAD = [[
local function add(s, e) s[#s + 1] = e.n end
local function save(state, s) state:update(s) end
local function step(state, e, s) add(s, e) if #s > 2 then state:update(s) end end
return function(default, e, state) local s = state:get() or default ]]

local function loses(f, e)
   local default, is_stored = {}, false
   local function store() is_stored = true end
   f(default, e, { get = function() end, update = store, remove = store })
   return next(default) ~= nil and not is_stored
end

for is_lost, bodies in pairs {
   [true] = {
      "add(s, e)", "add(s, e) if #s > 2 then state:update({}) end", "return step(state, e, s)",
      "if e.ok then add(s, e) else state:remove() end", "s.n = 1 if e.ok then state:remove() end",
      "s.n = (s.n or 0) + 1 local m = e.m or 2 if s.n > m then save(state, s) end",
      "add(s, e) if e.ok and #s > 2 then state:update(s) end",
      "s.n = 1 if e.ok then state:update(s) end",
      "local function flush() if #s > 2 then state:remove() end end add(s, e) flush()",
   },
   [false] = {
      "if e.ok then add(s, e) end if #s > 0 then state:update(s) end",
      "local function try(t) if e.ok then t.n = 1 return true end end \z
         if try(s) then state:update(s) end",
      "local old = s.n s.n = e.ok if s.n ~= old then state:update(s) end",
      "add(s, e) return state:update(s)", "state:update(s) add(s, e)", "add(s, e) save(state, s)",
      "local r = {} r.n = #s return r", "if e.ok then add(s, e) state:update(s) end",
      "local dirty if e.ok then add(s, e) dirty = true end if dirty then state:update(s) end",
      "add(s, e) if #s > 2 then state:remove() else state:update(s) end",
      "add(s, e) if #s > 2 then error('x') end state:update(s)",
   },
} do
   for _, body in ipairs(bodies) do
      it(body, function()
         local f = assert(loadstring(HEAD .. body .. " end"))()
         assert.equal(is_lost, loses(f, { n = 1 }) or loses(f, { n = 1, ok = true }))
         assert.equal(is_lost, summary.of(f):may_lose_default(3))
      end)
   end
end
