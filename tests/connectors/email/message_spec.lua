-- Goal: no text can break a mail. Method: examples; test_mails.py has the oracle.
require "half"
local message = require "tidemill.connectors.email.message"

it("only single addresses are taken", function()
   for _, text in ipairs { "a", "a@b, c@d", "a@b\r\nBcc: c@d", "a@b, C <c@d>", "<a@b> x", "ä@b" } do
      assert.is_nil(message.mailbox(text))
   end
   assert.equal('"A, \\"B" <a@b>', message.mailbox('A, "B <a@b>').header)
end)

it("text is cut between characters, and made valid", function()
   assert.equal("a...", message.clean("a€b", 3))
   assert.equal("\u{FFFD}a\n\u{FFFD}", message.clean("\27a\r\255", 9))
end)
