--- Whatever a data directory can hold has a job in tests/released, and each job has an archive of
--- each release that can run it (docs/internals/releases.md).
local places = require "places"

local SCRIPTS = "tests/released/scripts/"

--- What a script has that uses a kind of stage; false if the kind stores nothing.
local STAGES = {
   lookups = ":lookup%(",
   batches = false, lists = false, partitions = false, tables = false, top = false,
   alerts = ":alert ?[({]",
   changes = ":changes%(", changing_aggregates = ":latest%(.*:running%(",
   changing_join = ":latest%(.*:join%(", changing_sessions = ":latest%(.*:session%(",
   latest = ":latest%(", shown = ":latest%(.*:to_files%(",
   elements = ":list%(", inverse = "_window%([%w.]+, subtract", joins = ":join%(",
   fill = "fill = ",
   patterns = ":match%([%u{]",
   postgres_table = ":postgres.*:table%(",
   readings = ":increase%(",
   sessions = ":session%(", snapshots = ":state_snapshots%(", update = ":update_state_by_key%(",
   previous = ":with_previous%(", trailing = ":over%(",
   time_order = ":in_time_order%(", windows = ":tumbling%(", with_state = ":map_with_state%(",
}

--- The same for kinds of sources that have no method of their name.
local SOURCES = {
   files = ":file_stream%(", listen = '"tcp://', queue = ":queue_stream", rate = ":rate_stream",
   influx = 'format = "influx"',
   s3 = 'file_stream%("s3://',
   socket = ":socket_text_stream%(", syslog = '"syslog://', webhook = ':listen%("http://',
}

local function call_of(name) return ":" .. name .. " ?[({]" end

local function text_of(tree, folder)
   local texts = {}
   for _, text in tree:each(function(p) return p:sub(1, #folder) == folder end) do
      texts[#texts + 1] = text:gsub("%-%-[^\n]*", "")
   end
   return table.concat(texts, "\n")
end

--- Methods of streams whose state has a form of its own.
local WINDOWS = { "tumbling", "sliding", "session" }
local WITH_BORDERS = { "tumbling", "sliding" }
local WITH_STATE = {
   "count_by_value_and_window", "count_by_window", "drop_duplicates", "group_by_key_and_window",
   "join_latest", "reduce_by_key_and_window", "reduce_by_window", "window",
}

local function check_kinds(room, need, found)
   for kind in pairs(room.stages or {}) do
      if STAGES[kind] == nil then
         found[#found + 1] = "STAGES of tests/tidy/released.lua lacks the stage " .. kind
      end
      need("a stage of the kind " .. kind, STAGES[kind])
   end
   for _, which in ipairs { "source", "receiver" } do
      for _, kind in ipairs(room.kinds and room.kinds[which] or {}) do
         need("a source of the kind " .. kind, SOURCES[kind] or call_of(kind))
      end
   end
end

local function check_methods(room, need)
   for class, methods in pairs(room.methods or {}) do
      for name, method in pairs(methods) do
         if method.is == "source" or method.is == "output" then need(name, call_of(name)) end
         local windows = (method.can or {}).needs_borders and WITH_BORDERS or WINDOWS
         for _, window in ipairs(class == "Windows" and windows or {}) do
            need(("%s():%s()"):format(window, name), ":" .. window .. "%b()" .. call_of(name))
         end
      end
   end
end

local function find_without_job(tree)
   local found, scripts = {}, text_of(tree, SCRIPTS)
   local function need(what, pattern)
      if pattern and not scripts:find(pattern) then
         found[#found + 1] = ("no script of %s has %s"):format(SCRIPTS, what)
      end
   end
   for _, room in pairs(places.rooms(tree)) do
      check_kinds(room, need, found)
      check_methods(room, need)
   end
   for _, name in ipairs(WITH_STATE) do need(name, call_of(name)) end
   return found
end

local function order_of(version)
   return ("%05d%05d%05d"):format(version:match("(%d+)%.(%d+)%.(%d+)"))
end

--- The archives that a job must have. The changelog's first section is not released yet.
local function origins_since(tree, since)
   local releases, origins = {}, {}
   for version in (tree.files["CHANGELOG.md"] or ""):gmatch("\n## (%d+%.%d+%.%d+)") do
      releases[#releases + 1] = version
   end
   for i = 2, #releases do
      if order_of(releases[i]) >= order_of(since) then
         origins[#origins + 1] = releases[i]
         for later = 2, i - 1 do origins[#origins + 1] = releases[i] .. "+" .. releases[later] end
      end
   end
   return origins
end

local function find_without_archive(tree)
   local found, classes = {}, {}
   for _, text in tree:each(function(p)
      return p:find("^tests/released/test_.*%.py$") or p:find("/test_released[%w_]*%.py$")
   end) do
      for name in text:gmatch('\n    name[%w_, ]* = "([%w_]+)"') do classes[name] = true end
   end
   for path, text in tree:each(function(p) return p:find("^" .. SCRIPTS .. ".*%.lua$") end) do
      local name, since = path:match("([^/]+)%.lua$"), text:match("^%-%- Since (%d+%.%d+%.%d+)%. ")
      if name ~= "common" and not places.is_of_absent_room(tree, name)
         and not (since and classes[name]) then
         found[#found + 1] = path .. ' needs a first line "-- Since VERSION. ...", and a job'
      end
      for _, origin in ipairs(since and origins_since(tree, since) or {}) do
         local archive = ("tests/released/archives/%s/%s.tar.gz"):format(origin, name)
         if not tree.files[archive] then
            found[#found + 1] = archive .. " is missing; tools/released writes it"
         end
      end
   end
   return found
end

local ROOM = "lua/tidemill/operators/a/init.lua"

--- A tree with one of everything, and with changes. `false` removes a file.
local function example(changes)
   local files = {
      [ROOM] = 'return { stages = { top = "" }, methods = { Windows = { count = {} } } }',
      [SCRIPTS .. "a.lua"] = "-- Since 0.1.0. Not :to_x()\n:" .. table.concat(WITH_STATE, "():")
         .. "():" .. table.concat(WINDOWS, "():count():") .. "():count()",
      ["tests/released/test_a.py"] = '\n    name = "a"\n    name = "b"',
      ["CHANGELOG.md"] = "\n## 0.3.0\n## 0.2.0 - then\n## 0.1.0",
      ["tests/released/archives/0.1.0/a.tar.gz"] = "",
      ["tests/released/archives/0.2.0/a.tar.gz"] = "",
      ["tests/released/archives/0.1.0+0.2.0/a.tar.gz"] = "",
   }
   for path, text in pairs(changes) do files[path] = text or nil end
   return files
end

return {
   {
      name = "released: each kind of state, source and output has a job in tests/released",
      find = find_without_job,
      breaks = {
         example { [ROOM] = 'return { stages = { x = "" } }' },
         example { [ROOM] = 'return { stages = { joins = "" } }' },
         example { [ROOM] = "return { methods = { Windows = { x = {} } } }" },
         example { [ROOM] = 'return { methods = { Job = { x = { is = "source" } } } }' },
         example { [ROOM] = 'return { methods = { Stream = { to_x = { is = "output" } } } }' },
         example { [ROOM] = 'return { kinds = { receiver = { "x" } } }' },
         example { [SCRIPTS .. "a.lua"] = "-- Since 0.1.0. " },
      },
      keeps = { example {} },
   },
   {
      name = "released: each job has the archives of the releases that can run it",
      find = find_without_archive,
      breaks = {
         example { ["tests/released/archives/0.2.0/a.tar.gz"] = false },
         example { ["tests/released/archives/0.1.0+0.2.0/a.tar.gz"] = false },
         example { [SCRIPTS .. "b.lua"] = "-- Since 0.2.0. " },
         example { [SCRIPTS .. "b.lua"] = "-- No version." },
         example { [SCRIPTS .. "c.lua"] = "-- Since 0.3.0. No class has its name." },
      },
      keeps = { example {}, example { [SCRIPTS .. "b.lua"] = "-- Since 0.3.0. " } },
   },
}
