-- Goal: standard input is read once, as lines or as records.
-- Method: the nodes that the method makes, and refused calls.
local half = require "half"
local node_of, refusal = half.source, half.job_refusal

describe("stdin", function()
   it("gives lines", function()
      local node = node_of('\njob:stdin()')
      assert.same({ "stdin", "stdin", "", "job.lua:2", { format = "text" } },
         { node.kind, node.source, node.target, node.line, node.options })
      assert.equal("text", node_of('job:stdin{ format = "text" }').options.format)
   end)

   it("says what it cannot", function()
      assert.equal("stdin: the job already reads it, at job.lua:1; use that stream again",
         refusal("job:stdin() job:stdin()"))
      assert.matches('stdin: format = "xml" is not allowed; it must be one of "text", "json", '
         .. '"csv", "pattern", "access_log", "msgpack", "logfmt", "syslog", "cri", "docker"',
         refusal('job:stdin{ format = "xml" }'))
      assert.equal('stdin: currency must be a symbol or code such as "$", "EUR" or "元", not "-"',
         refusal('job:stdin{ format = "pattern", pattern = "<n:number>", currency = "-" }'))
      assert.equal('stdin: strict is an option of format = "json"',
         refusal('job:stdin{ strict = true }'))
      assert.matches('^stdin: unknown option "fromat"; known are: columns, .*, format, .*, zone$',
         refusal('job:stdin{ fromat = "text" }'))
   end)
end)
