-- Goal: a file's name and first lines tell how to read it.
require "half"
local found_format = require "tidemill.tools.found_format"

--- Call fn while a file exists. The folder has other files, so its name gets a prefix.
local function with_file(name, text, fn)
   local unique = os.tmpname()
   local file = assert(io.open(unique .. name, "wb"))
   file:write(text)
   file:close()
   local found = fn(unique .. name)
   os.remove(unique .. name)
   os.remove(unique)
   return found
end

local function find(name, text) return with_file(name, text, found_format.find) end

it("the name tells the format", function()
   for name, format in pairs {
      ["a.json"] = "json", ["a.b.ndjson"] = "json", ["a.log"] = "text", a = "text",
      ["a.msgpack"] = "msgpack", ["a.csv.gz"] = "csv", [".csv/a"] = "text",
      ["A.JSON"] = "json", ["a.tsv.ZST"] = "csv", ["a.gz"] = "text", ["a.csv.zip"] = "text",
   } do
      assert.same({ format = format }, found_format.find(name))
   end
end)

it("columns of a CSV file with nothing but numbers are numbers", function()
   assert.same({ format = "csv", types = { n = "number", price = "number" } }, find("a.csv",
      "\239\187\191n,price,zip,phone,empty,mixed\r\n-1,0.50,01234,+49,,1\r\n20,,99999,1,,x\r\n"))
end)

it("a folder is read like its first file", function()
   local function find_in(...) return found_format.find_in_folder("missing", { ... }) end
   assert.same({ format = "csv", files = "*.csv", types = { a = "number" } },
      with_file("b.csv", "a\n1\n", function(path)
         local folder, name = path:match("^(.*)/(.*)$")
         return found_format.find_in_folder(folder, { "~c.txt", name, ".a.json", "_a", "a.tmp" })
      end))
   assert.same({ { format = "json", files = { "*.JSON", "*.json.xz", "*.jsonl" } }, 2 },
      { find_in("d.jsonl", "a.json.xz", "b.JSON", "c.JSON", "e.json.bak", "f", "_g") })
   assert.same({ format = "json", files = "*.JSON.xz" }, (find_in("b.JSON.xz")))
   assert.same({ format = "json", files = "*.json.gz" }, (find_in("b.json.gz")))
   assert.same({ format = "text" }, (find_in("b")))
   assert.same({ format = "text" }, (find_in()))
end)

it("any table has them, whatever separates its fields", function()
   assert.same({ format = "csv", types = { b = "number" } }, find("a.csv", 'a;b\n"x;1";2\nx;3,5\n'))
   assert.same({ format = "csv" }, find("a.tsv", "a\tb"))
   assert.same({ format = "csv", types = { c = "number" } }, find("a.csv", '"a,b",c\nx,2\n'))
   assert.same({ format = "csv" }, find("a.csv", ""))
end)
