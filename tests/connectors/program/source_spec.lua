-- Goal: the command and the options are told apart, and the command comes to the engine as it is.
-- Method: the nodes that the method makes, and refused calls.
local half = require "half"
local node_of, refusal = half.source, half.job_refusal

local USAGE = 'program: write program{"./receiver.py", "an argument"}'

describe("program", function()
   it("gives what a program prints", function()
      local node = node_of('\njob:program{ "./receiver.py" }')
      assert.same({ "program", "program", "./receiver.py", "job.lua:2", true },
         { node.kind, node.source, node.target, node.line, node.is_received })
      assert.same({ format = "text" }, node.options)
      assert.same({ command = "13:./receiver.py", folder = "" }, node.settings)
      node = node_of([[job:program{ "a", format = "json", strict = true,
         max_records_per_batch = 5 }]])
      assert.same({ format = "json", strict = true, max_records_per_batch = 5 }, node.options)
   end)

   it("takes any text and numbers as arguments", function()
      local node = node_of([[job:program{ "a", 5, "", "b c", "it's", "1:x" }]])
      assert.equal("1:a1:50:3:b c4:it's3:1:x", node.settings.command)
      assert.equal([[a 5 '' 'b c' 'it'\''s' 1:x]], node.target)
   end)

   it("says what it cannot", function()
      for _, wrong in ipairs { "", '"./receiver.py"', "{}", '{ "" }', '{ nil, "a" }',
         '{ format = "text" }' } do
         assert.equal(USAGE, refusal(("job:program(%s)"):format(wrong)), wrong)
      end
      assert.equal("program: each argument must be a string, not true",
         refusal 'job:program{ "a", true }')
      assert.truthy(refusal('job:program{ "a", restart = true }')
         :find('^program: unknown option "restart"; known are: columns, '))
      assert.equal('program: this source cannot read format = "msgpack"; it works with '
         .. "files and some message brokers",
         refusal 'job:program{ "a", format = "msgpack" }')
   end)
end)
