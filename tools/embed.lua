-- Compiles the Lua half to bytecode and writes it as a C file, so that the program is one binary.
--   luajit tools/embed.lua SOURCE_DIR LUAJIT_DIR ARGPARSE.lua OUTPUT.c FILE...
-- A file of lua/tidemill is a module, a file of scripts is a template of `tidemill new`.
-- Bytecode differs between releases of LuaJIT: it must be run by the one that the program has.
-- Chunk names are "=tidemill.module": messages that look for the user's script skip them.
local source_dir, luajit_dir, argparse, output = arg[1], arg[2], arg[3], arg[4]

local function read(path)
   local file = assert(io.open(path, "rb"))
   local text = file:read("*a")
   file:close()
   return text
end

--- A C string. The compiler reads it many times faster than a list of numbers.
local function c_string(bytes)
   local lines = {}
   for at = 1, #bytes, 64 do
      lines[#lines + 1] = bytes:sub(at, at + 63):gsub("[^%w_ ]", function(byte)
         return ("\\%03o"):format(byte:byte())
      end)
   end
   return '"' .. table.concat(lines, '"\n"') .. '"'
end

--- A number as bytecode has it, seven bits to a byte. @return number, where it goes on
local function read_number(bytes, at)
   local value, weight = 0, 1
   while true do
      local byte = bytes:byte(at)
      value, at = value + byte % 128 * weight, at + 1
      if byte < 128 then return value, at end
      weight = weight * 128
   end
end

--- A function's lines, in its bytecode: how far each instruction is from the first.
---@param at integer where it begins
---@return integer first, integer behind; the same if there are none to change
local function find_lines(code, at, behind)
   local count, debug_size, first_line, line_count, _
   _, at = read_number(code, at + 4) -- behind flags, parameters, frame, upvalues: constants
   _, at = read_number(code, at)
   count, at = read_number(code, at)
   debug_size, at = read_number(code, at)
   if debug_size == 0 then return behind, behind end
   first_line, at = read_number(code, at)
   line_count = read_number(code, at)
   if first_line == 0 then return behind, behind end -- a module: it runs once
   local first = behind - debug_size
   return first, first + count * (line_count < 256 and 1 or line_count < 65536 and 2 or 4)
end

--- The watchdog costs a test wherever a compiled loop comes to another line (script/watchdog.h), so
--- each of our functions is one line: that in which it begins.
local function flatten(code)
   assert(code:sub(1, 4) == "\27LJ\2", "bytecode of another version")
   local _, at = read_number(code, 5) -- flags
   local size
   size, at = read_number(code, at)
   at = at + size -- the chunk's name
   local parts = { code:sub(1, at - 1) }
   while true do
      local begin = at
      size, at = read_number(code, at)
      if size == 0 then break end
      local first, behind = find_lines(code, at, at + size)
      parts[#parts + 1] = code:sub(begin, first - 1)
      parts[#parts + 1] = ("\0"):rep(behind - first)
      parts[#parts + 1] = code:sub(behind, at + size - 1)
      at = at + size
   end
   parts[#parts + 1] = code:sub(at - 1)
   return table.concat(parts)
end

local modules = {}

local function add(name, text)
   local chunk, err = loadstring(text, "=" .. name)
   if not chunk then
      io.stderr:write(err, "\n")
      os.exit(1)
   end
   modules[#modules + 1] = { name = name, code = flatten(string.dump(chunk)) }
end

local examples = {}
for i = 5, #arg do
   local example = arg[i]:sub(#source_dir + 1):match("^/scripts/(.+)$")
   if example then
      examples[#examples + 1] = ("[%q] = %q,"):format(example, read(arg[i]))
   else
      local name = arg[i]:match(".*/(tidemill/.+)%.lua$"):gsub("/init$", ""):gsub("/", ".")
      add(name, read(arg[i]))
   end
end
add("tidemill.examples", ("return {%s}"):format(table.concat(examples)))

-- ffi.cdef gets the headers that the compiler got.
local base = source_dir .. "/engine/base/"
add("tidemill.header",
   ("return %q"):format(read(base .. "tidemill_ffi.h") .. read(base .. "summary_ffi.h")
      .. read(base .. "key_ffi.h") .. read(base .. "text_ffi.h") .. read(base .. "document_ffi.h")
      .. read(base .. "members_ffi.h") .. read(base .. "message_ffi.h")
      .. read(base .. "changes_ffi.h") .. read(base .. "number_ffi.h")))

-- The dashboard is one page, with its styles and scripts. engine/observe/web/web.c sets the nonce.
local function inline(tag)
   return function(name)
      local text = read(source_dir .. "/dashboard/" .. name)
      return ('<%s nonce="@NONCE@">\n%s</%s>'):format(tag, text, tag)
   end
end
local page = read(source_dir .. "/dashboard/index.html")
   :gsub('<link rel="stylesheet" href="(.-)">', inline("style"))
   :gsub('<script src="(.-)"></script>', inline("script"))
add("tidemill.page", ("return %q"):format(page))

add("argparse", read(argparse))

-- Names of LuaJIT's byte codes and of the reasons why it gave up on a trace.
add("jit.vmdef", read(luajit_dir .. "/share/jit/vmdef.lua"))

local out = { '/* Made by tools/embed.lua. */\n#include "pipeline/script/lua_state.h"\n\n' }
for i, module in ipairs(modules) do
   out[#out + 1] = ("static const char code_%d[] =\n%s;\n"):format(i, c_string(module.code))
end
out[#out + 1] = "\nconst struct embedded_module embedded_modules[] = {\n"
for i, module in ipairs(modules) do
   out[#out + 1] = ('    {"%s", code_%d, sizeof code_%d - 1},\n'):format(module.name, i, i)
end
out[#out + 1] = "    {0, 0, 0},\n};\n"

local file = assert(io.open(output, "wb"))
file:write(table.concat(out))
file:close()
