-- Goal: a subject says what the mail is about. Method: examples.
require "half"
local wording = require "tidemill.connectors.email.wording"

local function alert(status)
   return wording.of_row({}, { key = "k", status = status, since = 0 })
end

it("several alerts are counted, the worst first", function()
   assert.equal("[j] 2 firing, 1 resolved",
      (wording.of_mail({}, "j", { alert "resolved", alert "firing", alert "firing" })))
end)

it("other rows show their values", function()
   assert.same({ subject = "a: 1, b: x", body = "a: 1\nb: x" },
      wording.of_row({}, { a = 1, b = "x" }))
   assert.equal("k: false", wording.of_row({}, false, "k").body)
   assert.equal("k: withdrawn", wording.of_row({}, nil, "k").subject)
end)
