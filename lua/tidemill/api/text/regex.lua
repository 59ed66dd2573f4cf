--- mill.regex: regular expressions of PCRE2 (engine/pipeline/format/text/regex.c). C finds the
--- offsets of matches. Each expression has a generated function that makes Lua values of them
--- without a loop, since a loop would end the trace of the loop over the records.
local abi = require "tidemill.abi"
local calls = require "tidemill.api.text.calls"
local characters = require "tidemill.values.characters"
local marks = require "tidemill.values.marks"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local ffi, C = abi.ffi, abi.C

local type, sub, concat, refuse = type, string.sub, table.concat, calls.refuse

local M = {}

local ALL = 2 ^ 31 - 1
local GROUPS_MAX = 100 -- a function of Lua has room for few more values
local SHOWN_BYTES = 60
local SCHEMA = rooms.options("mill", "regex")
local STEPS_DEFAULT = SCHEMA.max_steps.default

local matcher -- made with the first expression

-- By enum mill_regex_failure.
local FAILURES = {
   [-1] = "backtracks too much on this text: more than STEPS steps. Anchor it with ^, avoid a "
      .. "repeat within a repeat such as (a+)+, or raise max_steps",
   [-2] = "needs more than 64 MiB to backtrack in this text; make its repeats possessive: (...)*+",
   [-3] = "has too large a result in this text",
   [-4] = "has no group for a $ of the replacement; write $1 or ${name}, and $$ for a $",
   [-5] = "has a group that calls itself without moving on",
}

local function fail(self, failure)
   options.fail("mill.regex: `%s` %s", characters.shorten(self.pattern, SHOWN_BYTES),
      (FAILURES[failure]:gsub("STEPS", ("%d"):format(self.max_steps))))
end

local Regex = {}
Regex.__index = Regex
M.metatable = Regex

function Regex:__tostring() return ("mill.regex [[%s]]"):format(self.pattern) end

local function check(method, self, s)
   if getmetatable(self) ~= Regex then
      options.fail("mill.regex: call %s with a colon: regex:%s(text)", method, method)
   end
   if type(s) ~= "string" then refuse("regex:" .. method, "the text", s) end
end

--- @return integer count of the matches, whose ranges are in the matcher until the next search
local function search(self, s, most)
   local count = C.mill_regex_search(self.code, matcher, s, #s, most)
   if count < 0 then fail(self, count) end
   return count
end

--- Whether the expression matches somewhere in a text.
function Regex:test(s)
   check("test", self, s)
   return search(self, s, 1) > 0
end

--- The first match: a table of its named groups, or else its groups as string.match gives them.
function Regex:match(s)
   check("match", self, s)
   if search(self, s, 1) == 0 then return nil end
   return self.values(s, C.mill_matcher_ranges(matcher))
end

--- The positions of the first and the last byte of the first match.
function Regex:find(s)
   check("find", self, s)
   if search(self, s, 1) == 0 then return nil end
   local range = C.mill_matcher_ranges(matcher)
   return range.from + 1, range.to
end

local function list_matches(self, s, count)
   local list, ranges, item, width = {}, C.mill_matcher_ranges(matcher), self.item, self.width
   for i = 1, count do list[i] = item(s, ranges + (i - 1) * width) end
   return list
end

local function list_gaps(self, s, count)
   local list, ranges, width, from = {}, C.mill_matcher_ranges(matcher), self.width, 0
   for i = 1, count do
      local range = ranges[(i - 1) * width]
      list[i], from = sub(s, from + 1, range.from), range.to
   end
   list[count + 1] = sub(s, from + 1)
   return list
end

--- A list of all matches.
function Regex:matches(s)
   check("matches", self, s)
   local list = list_matches(self, s, search(self, s, ALL))
   return list
end

--- A list of the texts between the matches.
function Regex:split(s)
   check("split", self, s)
   local list = list_gaps(self, s, search(self, s, ALL))
   return list
end

--- The function may search, too, so all ranges are read before it is called.
local function replace_by_function(self, s, f, most)
   local count = search(self, s, most)
   if count == 0 then return s end
   local matches, gaps = list_matches(self, s, count), list_gaps(self, s, count)
   local texts = { gaps[1] }
   for i = 1, count do
      local text = f(matches[i])
      if type(text) ~= "string" and type(text) ~= "number" then
         refuse("regex:replace", "the function's result", text)
      end
      texts[2 * i], texts[2 * i + 1] = text, gaps[i + 1]
   end
   local text = concat(texts)
   return text
end

--- The text with all matches replaced, or the first n.
---@param with string|function
function Regex:replace(s, with, n)
   check("replace", self, s)
   if n ~= nil then options.check_count("regex:replace", "how many to replace", n, ALL) end
   if type(with) == "function" then
      local text = replace_by_function(self, s, with, n or ALL)
      return text
   end
   if type(with) ~= "string" then refuse("regex:replace", "the replacement", with) end
   local count = search(self, s, n or ALL)
   local failure = C.mill_regex_replace(self.code, matcher, s, with, #with, calls.buffer)
   if failure < 0 then fail(self, failure) end
   if count == 0 then return s end
   local text = calls.result("regex:replace")
   return text
end

local function text_of(group) return ("sub(s, p[%d].from + 1, p[%d].to)"):format(group, group) end

--- The code of a table of the named groups; nil if there are none.
local function write_named(code, groups)
   local names, choices = {}, {}
   for group = 1, groups do
      local name = C.mill_regex_name(code, group)
      if name ~= nil then
         name = ffi.string(name)
         if not choices[name] then names[#names + 1] = name end
         choices[name] = ("%sp[%d].from <= p[%d].to and %s or "):format(choices[name] or "", group,
            group, text_of(group))
      end
   end
   for i, name in ipairs(names) do names[i] = ("[%q] = %snil"):format(name, choices[name]) end
   return names[1] and ("setmetatable({ %s }, OBJECT)"):format(concat(names, ", "))
end

local READERS = "local sub, setmetatable, OBJECT = ... "
   .. "return function(s, p) local %s = %s return %s end, "
   .. "function(s, p) local item = %s return item end"

--- @return function values: what match() returns; function item: a match as one value
local function make_readers(code, groups)
   local named = write_named(code, groups)
   local texts, variables = { named or text_of(0) }, { "v1" }
   for group = 1, named and 0 or groups do
      texts[group], variables[group] = text_of(group), "v" .. group
   end
   local values, names = concat(texts, ", "), concat(variables, ", ")
   local text = READERS:format(names, values, names, texts[2] and "{" .. values .. "}" or values)
   return assert(loadstring(text, "=tidemill.regex"))(sub, setmetatable, marks.OBJECT)
end

local function make(_, pattern, flags, max_steps)
   local place = ffi.new("int32_t[1]")
   local code = C.mill_regex_create(pattern, #pattern, flags, max_steps, place, calls.buffer)
   if code == nil then
      local reason, at = calls.result("mill.regex"), place[0]
      if at < 0 then options.fail("mill.regex: %s", reason) end
      at = math.min(at + #pattern:match("^.?[\128-\191]*", at + 1), #pattern)
      local before = sub(pattern, math.max(at - SHOWN_BYTES, 0) + 1, at):gsub("^[\128-\191]+", "")
      options.fail("mill.regex: %s, at byte %d of the pattern: %s%s <-- here", reason, at,
         at > SHOWN_BYTES and "..." or "", before)
   end
   code = ffi.gc(code, C.mill_regex_destroy)
   local groups = C.mill_regex_groups(code)
   if groups > GROUPS_MAX then
      options.fail("mill.regex: a pattern has at most %d groups; (?:...) is not one", GROUPS_MAX)
   end
   matcher = matcher or ffi.gc(C.mill_matcher_create(), C.mill_matcher_destroy)
   local values, item = make_readers(code, groups)
   return setmetatable({
      pattern = pattern, max_steps = max_steps, code = code, width = groups + 1, values = values,
      item = item,
   }, Regex)
end

local make_usual, make_with_options = calls.cached(make, true), calls.cached(make, true)

--- mill.regex
function M.new(pattern, given)
   if type(pattern) ~= "string" then refuse("mill.regex", "the pattern", pattern) end
   if given == nil then
      local regex = make_usual(pattern, pattern, 0, STEPS_DEFAULT)
      return regex
   end
   local checked = options.check("mill.regex", SCHEMA, given)
   local flags = (checked.ignore_case and C.MILL_REGEX_IGNORE_CASE or 0)
      + (checked.bytes and C.MILL_REGEX_BYTES or 0)
   local key = ("%d %d %s"):format(flags, checked.max_steps, pattern)
   local regex = make_with_options(key, pattern, flags, checked.max_steps)
   return regex
end

return M
