--- Names that follow from somewhere: failpoints, subjects of commits; and what keeps a header from
--- counting twice. Words that have a usual name stay out of the code.
local tree_of = require "tree"

local SUBJECT_CHARACTERS_MAX = 50

-- A private word, and the usual one.
local RETIRED = {
   ballot = "vote", bulletin = "shard table", census = "status", conservation = "accounting",
   courier = "control topic", keeper = "rebalancer", mend = "repair or override",
   parcel = "message batch", patience = "timeout", pulse = "time series", receipt = "ack",
   reclaim = "resync", stencil = "fixed layout", surveyor = "discovery", tray = "produce batch",
   vetting = "script check",
}

-- LuaJIT reads them too: they have no macros, base/ffi.h is what C includes.
local WITHOUT_GUARD = {
   ["engine/base/members_ffi.h"] = true, ["engine/base/summary_ffi.h"] = true,
   ["engine/base/key_ffi.h"] = true, ["engine/base/number_ffi.h"] = true,
   ["engine/base/changes_ffi.h"] = true,
   ["engine/base/message_ffi.h"] = true, ["engine/base/tidemill_ffi.h"] = true,
}

local function find_guards(tree)
   local found = {}
   for path, text in tree:each(function(p) return p:find("%.h$") ~= nil end) do
      if not text:find("\n#pragma once\n", 1, true) and not WITHOUT_GUARD[path] then
         found[#found + 1] = path .. ": it has no #pragma once"
      end
   end
   return found
end

local function find_unsorted(tree)
   local found, last = {}, ""
   local header = tree.files["engine/base/failpoint.h"]
   if not header then return { "engine/base/failpoint.h is not there" } end
   for name in header:gmatch("\n%s+X%(([%w_]+)%)") do
      if name <= last then found[#found + 1] = name .. " must come before " .. last end
      last = name
   end
   if last == "" then found[1] = "no failpoint was found" end
   return found
end

local function find_retired(tree)
   local found = {}
   for path, text in tree:each_bare() do
      local is_reported = {}
      for word in text:lower():gmatch("%a+") do
         local usual = RETIRED[word] or word:byte(-1) == ("s"):byte() and RETIRED[word:sub(1, -2)]
         if usual and not is_reported[word] then
            is_reported[word] = true
            found[#found + 1] = ('%s: "%s" in a name; write "%s"'):format(path, word, usual)
         end
      end
   end
   return found
end

--- What is wrong with a commit's subject; nil when nothing is.
local function fault_of(subject)
   if #subject > SUBJECT_CHARACTERS_MAX then return ("%d characters"):format(#subject) end
   if not subject:find("^[a-z][%w_, -]*: [%l%d\"`].*[^.]$") then
      return "not of the form \"area: what it does\", without a full stop"
   end
end

local function find_subjects()
   local found = {}
   for _, subject in ipairs(tree_of.lines_of("git log --no-merges --format=%s")) do
      local fault = fault_of(subject)
      if fault then found[#found + 1] = ("%s: %s"):format(subject, fault) end
   end
   return found
end

local function find_example_subjects()
   local wrong = {}
   for _, subject in ipairs { "base: add a thing", "base, data: begin", "build: -x" } do
      local expected = subject == "build: -x"
      if (fault_of(subject) ~= nil) ~= expected then wrong[#wrong + 1] = subject end
   end
   for _, subject in ipairs { "Add a thing", "base: Add", "base: add.", "x: " .. ("y"):rep(48) } do
      if not fault_of(subject) then wrong[#wrong + 1] = subject end
   end
   return wrong
end

local function failpoints(...)
   local text = "#define FAILPOINTS(X) \\\n"
   for _, name in ipairs { ... } do text = text .. "    X(" .. name .. ") \\\n" end
   return { ["engine/base/failpoint.h"] = text }
end

local function source(text) return { ["engine/pipeline/flow/a.c"] = text } end

return {
   {
      name = "names: retired words are in no identifier",
      find = find_retired,
      breaks = { source "void keeper_open(void);", source "#define LIMIT_PARCELS_MAX 4" },
      keeps = { source 'int stray_count; /* keeper */ char *a = "ballot";' },
   },
   {
      name = "names: a header has #pragma once",
      find = find_guards,
      breaks = {
         { ["engine/pipeline/flow/a.h"] = "/* x */\n#ifndef FLOW_A_H\n#define FLOW_A_H\n" },
      },
      keeps = { { ["engine/pipeline/flow/a.h"] = "/* x */\n#pragma once\n" } },
   },
   {
      name = "names: the list of failpoints is sorted",
      find = find_unsorted,
      breaks = { failpoints("b", "a"), failpoints("a", "a"), failpoints() },
      keeps = { failpoints("a", "b", "b_c") },
   },
   { name = "names: subjects of commits", find = find_subjects },
   { name = "names: subjects of commits: its examples", find = find_example_subjects },
}
