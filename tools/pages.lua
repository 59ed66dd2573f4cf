-- Writes what the reference takes from the declarations (lua/tidemill/api/rooms.lua), and from the
-- help of build/tidemill. `make pages` runs it.
--   luajit tools/pages.lua            rewrites the pages that are stale
--   luajit tools/pages.lua --check    only names them, as a test
-- It fills what stands between a line such as these and the next <!-- end -->:
--   <!-- options Stream.to_x -->   <!-- options group backlog -->   <!-- methods mill -->
--   <!-- index -->   <!-- guarantees -->   <!-- commands -->   <!-- rooms connectors -->
--   <!-- differences -->   <!-- defaults -->   <!-- names -->   <!-- cluster -->
package.path = "lua/?.lua;lua/?/init.lua;build/made/?.lua;" .. package.path
local declared = require "tidemill.tools.declared"
local rooms = require "tidemill.api.rooms"

local FOLDER = "docs/reference/"
local PROGRAM = os.getenv("TIDEMILL") or "build/tidemill"
local NAMES_MAX = 4 -- of a group's options in a link; with more, the link has its summary
local sorted = declared.sorted

---@param command string
---@return string
local function output_of(command)
   local pipe = assert(io.popen(command))
   local text = pipe:read("*a")
   pipe:close()
   return text
end

---@param head string[]
---@param rows string[][]
---@return string
local function table_of(head, rows)
   local lines = { "| " .. table.concat(head, " | ") .. " |", ("|---"):rep(#head) .. "|" }
   for _, row in ipairs(rows) do
      for i, cell in ipairs(row) do row[i] = cell:gsub("%s*\n%s*", " "):gsub("|", "\\|") end
      lines[#lines + 1] = ("| " .. table.concat(row, " | ") .. " |"):gsub("  |", " |")
   end
   return table.concat(lines, "\n")
end

---@param method table
---@return string
local function link_to(method)
   return ("[`%s`](%s)"):format(declared.signature(method), method.page)
end

local make = {}
local shown = {} -- the methods and groups whose options a page has

---@param rows string[][]
---@param prefix string
---@param options table<string, table>?
local function add_options(rows, prefix, options)
   for name, spec in sorted(options) do
      local group = type(spec.fields) == "string" and rooms.GROUPS[spec.fields]
      rows[#rows + 1] = { ("`%s%s`"):format(prefix, name),
         group and ("[table](%s)"):format(group.page) or declared.allowed(spec),
         declared.default_of(spec), declared.help_of(spec) }
      if spec.fields and not group then add_options(rows, prefix .. name .. ".", spec.fields) end
   end
end

---@param owner table a method or a group
---@return string[] links to the options that it has from groups
local function links_to_groups(owner)
   local links, own = {}, owner.options or {}
   for _, group in ipairs(owner.groups or {}) do
      local names = {}
      for option in sorted(rooms.group(group)) do
         if not own[option] then names[#names + 1] = "`" .. option .. "`" end
      end
      if #names > 0 then
         local text = #names > NAMES_MAX and rooms.GROUPS[group].summary:gsub("%.$", "")
            or table.concat(names, ", ")
         links[#links + 1] = ("- [%s](%s)"):format(text, rooms.GROUPS[group].page)
      end
   end
   return links
end

---@param name string "Stream.to_x", "group backlog"
---@return string
function make.options(name)
   local class, method = name:match("^(%S+)%.(%S+)$")
   local owner = class and (rooms.METHODS[class] or {})[method] or rooms.GROUPS[name:sub(7)]
   shown[assert(owner, "nothing declares " .. name)] = true
   local rows, links, parts = {}, links_to_groups(owner), {}
   add_options(rows, "", owner.options)
   if #rows > 0 then parts[1] = table_of({ "option", "type", "default", "meaning" }, rows) end
   if #links > 0 then
      parts[#parts + 1] = (#rows > 0 and "More options" or "Options") .. ":\n\n"
         .. table.concat(links, "\n")
   end
   return table.concat(parts, "\n\n")
end

---@param class string
---@return string
function make.methods(class)
   local rows = {}
   for _, method in ipairs(declared.methods()) do
      rows[#rows + 1] = method.class == class and { link_to(method), method.summary } or nil
   end
   return table_of({ "name", "what it does" }, rows)
end

---@return string
function make.index()
   local rows, owners, options = {}, {}, {}
   local function add_owner(schema, link)
      for name, spec in sorted(schema) do
         owners[name] = owners[name] or {}
         if owners[name][#owners[name]] ~= link then table.insert(owners[name], link) end
         add_owner(declared.fields_of(spec), link)
      end
   end
   for _, method in ipairs(declared.methods()) do
      rows[#rows + 1] = { "`" .. method.name .. "`", link_to(method) }
      for _, set in ipairs(declared.option_sets(method)) do
         add_owner(set.schema, ("[%s](%s)"):format(method.name, set.page))
      end
      for _, group in sorted(declared.groups_in_parameters(method)) do
         add_owner(group.options, ("[%s](%s)"):format(method.name, group.page))
      end
   end
   for name, links in sorted(owners) do
      options[#options + 1] = { "`" .. name .. "`", table.concat(links, ", ") }
   end
   return ("## Methods and functions\n\n%s\n\n## Options\n\n%s"):format(
      table_of({ "name", "written as" }, rows),
      table_of({ "option", "of" }, options))
end

local IN_CLUSTER = { direct = "yes", forwarded = "through a topic", own = "by each instance" }

---@param is string "source" or "output"
---@return string
function make.guarantees(is)
   local rows = {}
   for _, method in ipairs(declared.methods()) do
      if method.is == is then
         rows[#rows + 1] = { ("[`%s`](%s)"):format(method.name, method.page), method.can.delivery,
            method.can.delivery_note or "", IN_CLUSTER[method.can.in_cluster] or "no" }
      end
   end
   return table_of({ is, "delivery", "conditions", "in a cluster" }, rows)
end

local FROM_TOPIC = "Let a single job read it, and write "
   .. '`:to_kafka { brokers = ..., topic = ..., format = "stream" }`. The cluster reads '
   .. '`job:kafka { brokers = ..., topics = ..., format = "stream", holds = ... }`. '
   .. "See [the guide](../guides/growing.md)."
local TO_TOPIC = "Write a topic that a single job sends on."

--- As compile/cluster_check.lua advises it for records in event time.
---@param method table
---@return string? way nil if a cluster can use the method
local function way_in_cluster(method)
   local can, first = method.can or {}, (method.parameters or {})[1] or {}
   if method.is == "source" or can.in_cluster then return nil end
   if not can.in_cluster_instead then return method.is == "output" and TO_TOPIC or nil end
   return ("`%s%s`"):format(first[2] == "tidemill.Stream" and ":union(other)" or "",
      (can.in_cluster_instead:gsub("ALL", ":key_by(all)")))
end

---@return string[] row
local function sources_in_cluster()
   local shared = {}
   for name, source in sorted(rooms.methods_that_are("source")) do
      shared[#shared + 1] = source.can.in_cluster and ("`job:%s`"):format(name) or nil
   end
   return { "Any source but " .. table.concat(shared, ", "), FROM_TOPIC }
end

--- The rows are in the order of a script, and those of the core come last.
---@return string
function make.cluster()
   local parts = { operators = { sources_in_cluster() }, connectors = {}, others = {} }
   local function add(room, row)
      table.insert(parts[(room.path or ""):match("^%l*")] or parts.others, row)
   end
   for _, method in ipairs(declared.methods()) do
      local way = way_in_cluster(method)
      if way then add(method.room, { ("[`%s`](%s)"):format(method.name, method.page), way }) end
   end
   for _, room in ipairs(rooms.ALL) do
      for _, limit in ipairs(room.cluster_limits or {}) do add(room, { limit.of, limit.way }) end
   end
   local rows = parts.operators
   for _, more in ipairs { parts.connectors, parts.others } do
      table.move(more, 1, #more, #rows + 1, rows)
   end
   return table_of({ "a cluster refuses", "the way on" }, rows)
end

---@param kind string "connectors", "formats" or "operators"
---@return string
function make.rooms(kind)
   local rows = {}
   for _, room in ipairs(rooms.ALL) do
      local name = (room.path or ""):match("^" .. kind .. "/(.*)")
      rows[#rows + 1] = name and { ("[%s](%s.md)"):format(name:gsub("_", " "), room.path),
         room.summary } or nil
   end
   return table_of({ "page", "what it covers" }, rows)
end

---@return string
function make.differences()
   local rows = {}
   for _, room in ipairs(rooms.ALL) do
      for _, one in sorted(room.differences) do
         rows[#rows + 1] = { one.of, (one.v1:gsub("^%l", string.upper)),
            (one.v2:gsub("^%l", string.upper)), one.write }
      end
   end
   return table_of({ "the script has", "first edition", "v2", "what to write" }, rows)
end

--- A row for each option that has a certain field.
---@param field string
---@param cells_of fun(spec: table): string, string the cells after its name and its owner
---@return string[][]
local function rows_of_options(field, cells_of)
   local rows = {}
   local function add(owner, title)
      for name, spec in sorted(owner.options) do
         rows[#rows + 1] = spec[field] and { ("`%s`"):format(name),
            ("[%s](%s)"):format(title, owner.page), cells_of(spec) } or nil
      end
   end
   for _, method in ipairs(declared.methods()) do add(method, declared.full_name(method)) end
   for name, group in sorted(rooms.GROUPS) do add(group, (name:gsub("_", " "))) end
   return rows
end

---@return string
function make.defaults()
   return table_of({ "option", "of", "first edition", "v2" }, rows_of_options("v2", function(spec)
      return declared.default_of { default = spec.v2.keep }, declared.default_of(spec)
   end))
end

---@return string
function make.names()
   return table_of({ "option", "of", "old name", "in v2" }, rows_of_options("was", function(spec)
      return ("`%s`"):format(spec.was), spec.keeps_was and "accepted" or "refused"
   end))
end

---@param rows string[][]
---@param words string the command so far
local function add_commands(rows, words)
   local help = output_of(PROGRAM .. words .. " --help")
   local usage = help:match("^Usage: (.-)\n\n"):gsub("%b()", ""):gsub("%b[]", function(part)
      return (part:find("^%[%-") or part == "[options]") and "" or part
   end):gsub("%s+", " "):gsub(" $", "")
   local commands = help:match("\nCommands:\n(.-)\n\n") or help:match("\nCommands:\n(.*)")
   if not commands then
      rows[#rows + 1] = { "`" .. usage .. "`", (help:match("\n\n(.-)\n"):gsub("<", "\\<")) }
   end
   for name in ("\n" .. (commands or "")):gmatch("\n   (%l+)") do
      if name ~= "failpoints" then add_commands(rows, words .. " " .. name) end
   end
end

---@return string
function make.commands()
   local rows = {}
   add_commands(rows, "")
   return table_of({ "command", "what it does" }, rows)
end

--- Declarations write their links from docs/reference.
---@param text string
---@param page string
---@return string
local function with_links_from(text, page)
   local up = ("../"):rep(select(2, page:gsub("/", "")))
   return (text:gsub("%]%(([%w_./-]+%.md)", function(target) return "](" .. up .. target end))
end

---@param page string
---@param text string
---@return string
local function fill(page, text)
   local marked = "(\n<!%-%- (%l+) ?([^\n]-) ?%-%->\n).-<!%-%- end %-%->"
   return (text:gsub(marked, function(head, what, name)
      local made = assert(make[what], page .. ": " .. head)(name)
      return ("%s\n%s\n\n<!-- end -->"):format(head, with_links_from(made, page))
   end))
end

local is_check, passed, failed = arg[1] == "--check", 0, 0

---@param name string
---@param fault string?
local function report(name, fault)
   if fault then print(("not ok %s: %s"):format(name, fault)) end
   passed, failed = passed + (fault and 0 or 1), failed + (fault and 1 or 0)
end

---@param page string
local function update(page)
   local file = assert(io.open(FOLDER .. page, "rb"))
   local text = file:read("*a")
   file:close()
   local filled = fill(page, text)
   if is_check and text:find("<!-- end -->", 1, true) then
      report(page, filled ~= text and "it is stale; run `make pages`" or nil)
   elseif filled ~= text then
      file = assert(io.open(FOLDER .. page, "wb"))
      assert(file:write(filled))
      assert(file:close())
   end
end

---@param name string as a marker has it
---@param owner table a method or a group
local function check_shown(name, owner)
   if next(owner.options or {}) then
      report(name, not shown[owner] and ("no page has <!-- options %s -->"):format(name) or nil)
   end
end

for page in output_of("cd " .. FOLDER .. " && find * -name '*.md'"):gmatch("[^\n]+") do
   update(page)
end
for _, method in ipairs(declared.methods()) do
   check_shown(method.class .. "." .. method.name, method)
end
for name, group in sorted(rooms.GROUPS) do check_shown("group " .. name, group) end
if is_check then print(("# %d passed, %d failed"):format(passed, failed)) end
os.exit(failed == 0 and 0 or 1)
