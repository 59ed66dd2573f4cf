-- Goal: a table passes as a cache only if rows cannot depend on when it was filled. What surely
-- does is refused, and what may gets a warning.
local v2 = require "refusals"

local function job(body)
   return "local t, L = {}, { a = 1 } local function f(k) return k end "
      .. "local function draw() return math.random(9) end "
      .. "events:map(function(e) local k = e.k " .. body .. " end)"
end

for _, body in ipairs {
   "local new = false if not t[k] then t[k] = f(k) new = true end return { t[k], new, true }",
   "local new = true if t[k] then new = false else t[k] = f(k) end return new",
   "if not t[k] then t[k] = f(k) return { v = t[k], new = true } end return { v = t[k] }",
   "if not t[k] then t[k] = f(k) return 'new ' .. t[k] end return t[k]",
   "if t[k] then return end t[k] = f(k) return e",
   "if not t[k] then t[k] = f(k) e.new = true end return e",
   "t[k] = t[k] or math.random(9) return t[k]", "t[k] = t[k] or { at = os.time() } return t[k]",
   "if L[k] then return false end L[k] = 1 return true",
   "L[k] = L[k] or 0 L[k] = L[k] + 1 return L[k]",
} do
   it("refused: " .. body, function() v2.refuses(job(body), "add -- lint: ignore T103") end)
end

for _, body in ipairs {
   "t[k] = t[k] or f(k) return t[e.other]", "t[k] = t[k] or f(k) return (next(t))",
   "t[k] = t[k] or f(k) return t.admin",
   "local function g(s) t[s] = t[s] or f(s) end g(k) return t[e.other]",
   "local function g(s) return t[s] end t[k] = t[k] or f(k) return g(e.other)",
   "if not t[k] then t[k] = 'new' .. k return 'new' end return t[k]",
   "local new = not t[k] t[k] = t[k] or f(k) return new",
   "local old = t[k] if not old then t[k] = f(k) end return old",
   "if e.bad then t[k] = t[k] or f(k) end return t[k]", "t[k] = t[k] or draw(k) return t[k]",
   "t[k] = t[k] or (math.random() < 0.5 and 'a' or 'b') return t[k]",
   "if not t[k] then t[k] = f(k) return t[k] end return tostring(t[k])",
   "if not t[k] then t[k] = f(k) return e end return t[k]",
   "local old = true if not t[k] then t[k] = f(k) or '?' old = false end return old",
   "local new if not t[k] then t[k] = f(k) new = true end if new then f(1) end return t[k]",
} do
   it("doubted: " .. body, function()
      assert.matches("^warns: .*looks like a cache", v2.of(job(body)))
      v2.passes(job(body) .. " -- lint: ignore T103")
   end)
end

for _, body in ipairs {
   "L[k] = L[k] or 80 return e.v > L[k]", "if not L[k] then L[k] = 80 return 80 end return L[k]",
   "L[k] = L[k] or L.a * #k return L[k]",
   "if t[k] then return t[k] end local v = f(k) t[e.k] = v return v",
   "if not t[k] then t[k] = f(k) return { v = t[k], n = 1 } end return { v = t[k], n = 1 }",
   "local v = t[k] if v ~= nil then return v or nil end v = f(k) t[k] = v or false return v",
   "if not t[k] then local v = f(k) if not v then return 'bad' end t[k] = v end return t[k]",
   "local v = t[k] if v then return v[1], v[2] end local a, b = f(k) t[k] = { a, b } return a, b",
   "if t[k] then e.name = t[k] else t[k] = f(k) e.name = t[k] end return e",
   "t[k] = t[k] or f(k) t[e.to] = t[e.to] or f(e.to) return t[k] .. t[e.to]",
   "if not t[k] then t[k] = f(k) print('new', k) end return t[k]",
   "t[k] = t[k] or os.date('!%Y', k) return t[k]",
   "local o = {} for i, w in ipairs(e) do t[w] = t[w] or f(w) o[i] = t[w] end return o",
   "local v = t[k] if not v then v = {} t[k] = v v.a = f(k) end return v.a",
   "if t[k] == false then return end t[k] = t[k] or f(k) or false return t[k] or nil",
   "local v = t[k] if v == nil then v = f(k) if v == nil then v = false end t[k] = v end return v",
   "local v = t[k] if not v then v = f(k) or L t[k] = v end return v ~= L and v",
   "if not t[k] then local ok, v = pcall(f, k) t[k] = ok and v or 'bad' end return t[k]",
   "local v = t[k] if not v then v = k if #k > 3 then v = f(k) end t[k] = v end return v",
   "local v = t[k] if v then return unpack(v) end v = { f(k) } t[k] = v return unpack(v)",
   "local v = t[k] if not v then v = 0 for i = 1, k do v = v + i end t[k] = v end return v",
   "if not L.set then L.set = f(1) return L.set[k] end return L.set[k]",
   "if not t[k] then t[k] = {} for w in f(k) do table.insert(t[k], w) end end return #t[k]",
   "if not t[k] then t[k] = {} t[k].a = f(k) end return t[k]",
   "local function g(s) local v = t[s] if not v then v = f(s) t[s] = v end return v end \z
      return g(k) .. g(e.to)",
} do
   it("quiet: " .. body, function() v2.passes(job(body)) end)
end
