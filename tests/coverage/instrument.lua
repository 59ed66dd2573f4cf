--- Copies the Lua half so that each statement notes that it has run.
---   luajit tests/coverage/instrument.lua SOURCE_DIR TARGET_DIR MODULE...
--- Statement N sets byte N of the file that TIDEMILL_TEST_LUA_LINES names, and line N of
--- TARGET_DIR/lines says where the statement is. The file is mapped, so kill -9 loses nothing.
--- A line hook, which LuaCov uses, would turn off the JIT and displace the watchdog's hook.
package.path = "/usr/share/lua/5.1/?.lua;/usr/share/lua/5.1/?/init.lua;" .. package.path
local decoder = require "luacheck.decoder"
local parser = require "luacheck.parser"

local source_dir, target_dir = arg[1], arg[2]
local STATEMENTS_MAX = 2 ^ 17 -- the size of the file, which tools/coverage makes

-- On one line, so that the module keeps its line numbers. The numbers are O_RDWR, then
-- PROT_READ | PROT_WRITE and MAP_SHARED.
local PROLOGUE = ([[
if not rawget(_G, "COVERED") then
   local ffi = require "ffi"
   ffi.cdef 'char *covered_getenv(const char *) asm("getenv");
      int covered_open(const char *, int) asm("open"); int covered_close(int) asm("close");
      char *covered_mmap(void *, size_t, int, int, int, long) asm("mmap");'
   local fd = ffi.C.covered_open(ffi.C.covered_getenv("TIDEMILL_TEST_LUA_LINES"), 2)
   rawset(_G, "COVERED",
      fd >= 0 and ffi.C.covered_mmap(nil, SIZE, 3, 1, fd, 0) or ffi.new("char[SIZE]"))
   ffi.C.covered_close(fd)
end ]]):gsub("%s+", " "):gsub("SIZE", STATEMENTS_MAX)

-- Which child of a node is its block. An `if` has several, and a `do` is one itself.
local function is_block(node, i)
   local tag = node.tag
   if tag == "If" then return i % 2 == 0 or i == #node end
   if tag == "Repeat" then return i == 1 end
   return i == #node and (tag == "Function" or tag == "While" or tag == "Fornum" or tag == "Forin")
end

--- The line of such a function counts where it is defined. The analysis reads their bytecode.
local function is_one_line_function(node)
   return node.tag == "Function" and node.line == node.end_range.line
end

local function find_statements(node, has_statements, found)
   for i, child in ipairs(node) do
      if type(child) == "table" and not is_one_line_function(child) then
         if has_statements and child.tag ~= "Label" then found[#found + 1] = child end
         find_statements(child, child.tag == "Do" or is_block(node, i), found)
      end
   end
   return found
end

local function write(path, text)
   local file = assert(io.open(path, "wb"))
   assert(file:write(text))
   assert(file:close())
end

local lines = {}

local function instrument(path)
   local file = assert(io.open(source_dir .. "/" .. path, "rb"))
   local text = decoder.decode(file:read("*a"))
   file:close()
   local statements = find_statements(parser.parse(text), true, {})
   table.sort(statements, function(a, b) return a.offset < b.offset end)
   local parts, copied = { PROLOGUE }, 0
   for _, statement in ipairs(statements) do
      parts[#parts + 1] = text:get_substring(copied + 1, statement.offset - 1)
      parts[#parts + 1] = (" COVERED[%d] = 1; "):format(#lines)
      lines[#lines + 1] = ("%s:%d\n"):format(path, statement.line)
      copied = statement.offset - 1
   end
   parts[#parts + 1] = text:get_substring(copied + 1, text:get_length())
   write(target_dir .. "/" .. path, table.concat(parts))
end

for i = 3, #arg do instrument(arg[i]) end
assert(#lines <= STATEMENTS_MAX, "raise STATEMENTS_MAX, here and in tools/coverage")
write(target_dir .. "/lines", table.concat(lines))
