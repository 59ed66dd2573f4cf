-- Sums the field n of lines of JSON that a source in Lua gives, or a file: bench/lua_source.py.
local mill = require "tidemill"

local PAGE = 1000
local way, lines, url = mill.arg("way"), tonumber(mill.arg("lines")), mill.arg("url")

---@param make fun(n: integer): any
---@return fun(after: integer): any[]
local function page_of(make)
   return function(after)
      local page = {}
      for i = 1, PAGE do page[i] = make(after + i) end
      return page
   end
end

local PAGES = {
   http = function(after, net) return net.http { url = url .. after }.body end,
   strings = page_of(function(n) return '{"n":' .. n .. ',"device":"meter-17","watts":230.5}' end),
   tables = page_of(function(n) return { n = n, device = "meter-17", watts = 230.5 } end),
}

local pages = mill.connector {
   name = "pages",
   read = function(_, position, net, give)
      local after = position or 0
      if after < lines then give(PAGES[way](after, net), after + PAGE) end
   end,
}

local job = mill.job("lua_source", { workers = 1, allow = { "net" } })
local records = way == "file" and job:file_stream("in", { format = "json" }) or job:from(pages)
records:map_to_pair(function(e) return e.device, e.n end):reduce_by_key(mill.sum):to_stdout()
return job
