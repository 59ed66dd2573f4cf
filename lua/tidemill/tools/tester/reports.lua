--- Tells how tests went: as text for people, as TAP, and as a JUnit file.
local characters = require "tidemill.values.characters"
local printing = require "tidemill.tools.printing"

local M = {}

local ESCAPES = {
   ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;", ['"'] = "&quot;",
   ["\t"] = "&#9;", ["\n"] = "&#10;", ["\r"] = "&#13;",
}

--- The characters at a place that XML may have: no control character, U+FFFE or U+FFFF.
local function allowed_at(text, at)
   if text:find("^\239\191[\190\191]", at) then return nil end
   return text:match("^[\t\n\r\32-\126]+", at) or text:byte(at) > 127 and characters.at(text, at)
end

--- Escape text for XML. Each byte that it may not have becomes U+FFFD.
local function escape(text)
   local out, at = {}, 1
   while at <= #text do
      local good = allowed_at(text, at)
      out[#out + 1] = good or "\239\191\189"
      at = at + #(good or " ")
   end
   return (table.concat(out):gsub('[&<>"\t\n\r]', ESCAPES))
end

--- The text of a JUnit file: a suite for each file of tests.
---@param list table of {file=, name=, err= or nil, seconds=}, in order
function M.junit(list)
   local suites, of_file = {}, {}
   for _, test in ipairs(list) do
      local suite = of_file[test.file]
      if not suite then
         suite = { file = test.file, failed = 0, seconds = 0 }
         of_file[test.file] = suite
         suites[#suites + 1] = suite
      end
      suite[#suite + 1] = test
      suite.failed = suite.failed + (test.err and 1 or 0)
      suite.seconds = suite.seconds + test.seconds
   end
   local out = { '<?xml version="1.0" encoding="UTF-8"?>', "<testsuites>" }
   for _, suite in ipairs(suites) do
      out[#out + 1] = ('  <testsuite name="%s" tests="%d" failures="%d" errors="0" time="%.3f">')
         :format(escape(suite.file), #suite, suite.failed, suite.seconds)
      for _, test in ipairs(suite) do
         local head = ('    <testcase classname="%s" name="%s" time="%.3f"'):format(
            escape(test.file), escape(test.name), test.seconds)
         out[#out + 1] = head .. (test.err and ">" or "/>")
         if test.err then
            out[#out + 1] = ('      <failure message="%s">%s</failure>\n    </testcase>'):format(
               escape(test.err:match("^[^\n]*")), escape(test.err):gsub("&#10;", "\n"))
         end
      end
      out[#out + 1] = "  </testsuite>"
   end
   out[#out + 1] = "</testsuites>\n"
   return table.concat(out, "\n")
end

--- One line of text.
local function in_a_line(text) return (text:gsub("%c", " ")) end

local function write_text(test, is_verbose)
   if test.err then
      printing.line(("not ok: %s\n%s"):format(test.label, test.err))
   elseif is_verbose then
      printing.line(("ok: %s"):format(test.label))
   end
end

local function write_tap(test, number)
   -- After a #, TAP would read a directive such as SKIP.
   local label = in_a_line(test.label):gsub("[\\#]", "\\%0")
   printing.line(("%s %d - %s"):format(test.err and "not ok" or "ok", number, label))
   for line in ((test.err or "") .. "\n"):gmatch("([^\n]*)\n") do
      if test.err then printing.line("#   " .. line) end
   end
end

--- @param options table {tap = boolean, verbose = boolean}
---@return table reports with add(test) and finish()
function M.new(options)
   local list, failed = {}, 0
   local reports = { list = list }
   if options.tap then io.stdout:write("TAP version 13\n") end

   --- @param test table {file=, name=, label=, err= or nil, seconds=}
   function reports.add(test)
      list[#list + 1] = test
      failed = failed + (test.err and 1 or 0)
      if options.tap then write_tap(test, #list) else write_text(test, options.verbose) end
      io.stdout:flush() -- the next test may take long
   end

   --- @return integer how many failed
   function reports.finish()
      if options.tap then io.stdout:write(("1..%d\n"):format(#list)) end
      io.stdout:write(("# %d passed, %d failed\n"):format(#list - failed, failed))
      return failed
   end
   return reports
end

return M
