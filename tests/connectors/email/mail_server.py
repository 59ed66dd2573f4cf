"""aiosmtpd on loopback, in a thread."""
import asyncio
import contextlib
import email
import email.policy
import logging
import threading

from aiosmtpd.smtp import SMTP

logging.getLogger("mail.log").disabled = True


class Mailbox:
    """`on_recipient` and `on_mail` may return another reply than 250. All mails are kept."""

    def __init__(self):
        self.mails, self.port = [], 0
        self.on_recipient = self.on_mail = lambda _: None

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        reply = self.on_recipient(address)
        envelope.rcpt_tos += [] if reply else [address]
        return reply or "250 OK"

    async def handle_DATA(self, server, _session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        mail.envelope, mail.text = envelope, mail.get_content().replace("\r\n", "\n")
        mail.had_tls = server.transport.get_extra_info("ssl_object") is not None
        self.mails.append(mail)
        return self.on_mail(mail) or "250 OK"


@contextlib.contextmanager
def serve(ssl=None, **options):
    box, loop = Mailbox(), asyncio.new_event_loop()
    server = loop.run_until_complete(loop.create_server(
        lambda: SMTP(box, hostname="localhost", loop=loop, **options), "127.0.0.1", 0, ssl=ssl))
    box.port = server.sockets[0].getsockname()[1]
    threading.Thread(target=loop.run_forever, daemon=True).start()
    try:
        yield box
    finally:
        loop.call_soon_threadsafe(server.close)
