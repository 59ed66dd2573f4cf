local v2 = require "refusals"

local HEAD = "local OK, HOT, LIMITS = {}, {}, { a = 1, b = {} } local LEVELS = { hot = HOT } \z
   local NEXT, CLASS = { [OK] = HOT }, { __index = {} } \z
   local function is(v, w) if type(w) == 'table' then return v == w.a end return v == w end "

local function with_state(body)
   return HEAD .. "keyed:map_with_state(function(k, e, state) " .. body .. " end)"
end

for _, body in ipairs {
   "local was = state:get() state:update(HOT) return was == HOT",
   "local was = state:get() or OK state:update(HOT) return LEVELS.hot ~= was",
   "local was = state:get() or OK state:update(e.hot and HOT or OK) return was == OK",
   "state:update(NEXT[state:get() or OK] or OK)",
   "local s, new = state:get() or { l = OK }, e.hot and HOT or OK \z
      if s.l ~= new then s.l = new end state:update(s)",
} do
   it("a state never equals a captured table: " .. body, function()
      v2.refuses(with_state(body), "give copies, which never equal it")
   end)
end

for _, body in ipairs {
   "local s = state:get() or OK return s == OK", "return state:get() == mill.null",
   "return e.n == LIMITS.a or e.n == LIMITS[k]", "return (e.hot and HOT or OK) == HOT",
   "local s = state:get() or {} s.l = LEVELS[k] state:update(s) return s.l == HOT",
   "local function own() return e.own or OK end return own() == OK", "return is(e.n, LIMITS)",
   "local s = state:get() or OK if s == OK then s = {} end state:update(s)",
   "return getmetatable(state:get()) == CLASS",
   "return LEVELS[state:get()] == HOT", "return state:get() == e.n",
} do
   it("is no comparison with a copy: " .. body, function() v2.passes(with_state(body)) end)
end

it("a record keeps its tables until it passes a stage", function()
   local made = HEAD .. "keyed:map_values(function() return { l = HOT } end)"
   local test = ":filter(function(_, v) return v.l == HOT end)"
   v2.passes(made .. test)
   v2.refuses(made .. ":map_with_state(function(_, v) return v.l == HOT end)", "variable HOT")
   v2.refuses(made .. ":latest()" .. test, "variable HOT")
end)
