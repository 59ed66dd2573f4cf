--- The form of the manual: the sections of a room's page, and a beginning that stays short.
local SECTIONS = "Example, Options, Guarantee, Limits"
local ROOMS = { connectors = true, formats = true, operators = true }
local WORDS_MAX = 15000

local function is_of_room(path) return ROOMS[path:match("^docs/reference/(%l+)/.*%.md$")] end

local function is_concept(path) return path:find("^docs/concepts/[%l-]+%.md$") end

local function is_read_first(path)
   return path:find("^docs/tutorial/.*%.md$") or path:find("^docs/concepts/.*%.md$")
end

local function other_sections(tree)
   local found = {}
   for page, text in tree:each(is_of_room) do
      local headings = {}
      for heading in text:gsub("\n```.-\n```", "\n"):gmatch("\n## ([^\n]*)") do
         headings[#headings + 1] = heading
      end
      if table.concat(headings, ", ") ~= SECTIONS or not text:find("^# [^\n]+\n\n[^#\n]") then
         found[#found + 1] = ("%s: write its purpose, then %s"):format(page, SECTIONS)
      end
   end
   return found
end

local function missing_pictures(tree)
   local found = {}
   for page, text in tree:each(is_concept) do
      found[#found + 1] = not text:find("!%b[]%(") and page .. " has no picture" or nil
   end
   return found
end

local function too_many_words(tree)
   local count = 0
   for _, text in tree:each(is_read_first) do count = count + select(2, text:gsub("%S+", "")) end
   return { count > WORDS_MAX and ("they have %d words"):format(count) or nil }
end

local ROOM, CONCEPT = "docs/reference/formats/a.md", "docs/concepts/a.md"
local HEADINGS = "## " .. SECTIONS:gsub(", ", "\n## ")

return {
   {
      name = "manual: the pages of all rooms have the same sections",
      find = other_sections,
      breaks = { { [ROOM] = "# A\n\n" .. HEADINGS }, { [ROOM] = "# A\n\nReads A.\n## Example" } },
      keeps = { { [ROOM] = "# A\n\nReads A.\n" .. HEADINGS .. "\n### Sizes" } },
   },
   {
      name = "manual: each concept has a picture",
      find = missing_pictures,
      breaks = { { [CONCEPT] = "[A](a.svg)" } },
      keeps = { { [CONCEPT] = "![A](a.svg)", ["docs/concepts/README.md"] = "" } },
   },
   {
      name = "manual: tutorial and concepts have at most 15,000 words",
      find = too_many_words,
      breaks = { { [CONCEPT] = ("a "):rep(WORDS_MAX), ["docs/tutorial/README.md"] = "a" } },
      keeps = { { [CONCEPT] = ("a "):rep(WORDS_MAX) } },
   },
}
