"""Headers of syslog as devices write them, with what they mean."""
import datetime
import zoneinfo

ZONE = "Asia/Tokyo"

# The header as strftime takes it, with ~ for a %; its zone, if it shows one; host; app; whether it
# has milliseconds.
HEADERS = [
    ("%b %e %T sw1 su[7]: ", None, "sw1", "su", False),
    ("%b %e %T.250  sw1 rpd[1848]: ", None, "sw1", "rpd", True),  # Juniper
    (" %b %d %T sw1 ", None, "sw1", None, False),  # Avaya, MikroTik
    ("%FT%T.250123%z sw1 su: ", "America/St_Johns", "sw1", "su", True),  # rsyslog, journalctl
    ("%F %T sw1 ", None, "sw1", None, False),  # TP-Link
    ("%b %e %T %Y sw1 ~~10WEB/4/LOGIN(l): ", None, "sw1", "%%10WEB/4/LOGIN(l)", False),  # H3C
    ("%b %e %Y %T sw1 ~~01IFNET/4/LINK(l)[1]:", None, "sw1", "%%01IFNET/4/LINK(l)", False),
    ("%b %e %Y %T+08:00 sw1 ~~01SSH/4/FAIL(s):", "Etc/GMT-8", "sw1", "%%01SSH/4/FAIL(s)", False),
    ("%b %d %Y %T sw1 : ~ASA-6-302013: ", None, "sw1", "%ASA-6-302013", False),
    ("%b %d %Y %T: ~ASA-6-302013: ", None, None, "%ASA-6-302013", False),
    ("%b %e %T 2001:db8::1 su: ", None, "2001:db8::1", "su", False),
    ("%b %d %T sw1: ~SYS-5-CONFIG_I: ", None, "sw1", "%SYS-5-CONFIG_I", False),
    ("4711: sw1: %b %e %T.250 UTC: ~LINK-3-UPDOWN: ", "UTC", "sw1", "%LINK-3-UPDOWN", True),
    ("83: 000079: *%b %e %T: ~SYS-5-CONFIG_I: ", None, None, "%SYS-5-CONFIG_I", False),
    ("9: sw1: 12: .%b %e %Y %T CET: ~SYS-5-X: ", "Etc/GMT-1", "sw1", "%SYS-5-X", False),
    ("9: %b %e %T Tokyo: ~SYS-5-X: ", None, None, "%SYS-5-X", False),
    ("sw1: %Y %b %e %T UTC: ~AUTHPRIV-6-MSG: ", "UTC", "sw1", "%AUTHPRIV-6-MSG", False),  # NX-OS
    (": %Y %b %e %T UTC: ~AUTHPRIV-6-MSG: ", "UTC", None, "%AUTHPRIV-6-MSG", False),
    ("5: sw1 RP/0/RSP0/CPU0:%b %e %T.250 : bgp[1051]: ", None, "sw1", "bgp", True),  # IOS XR
]


def messages():
    """@return (message without a priority, [host, app, time in ms, text]) of yesterday"""
    at = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) - datetime.timedelta(1)
    ms = int(at.timestamp()) * 1000
    for number, (header, zone, host, app, has_ms) in enumerate(HEADERS):
        written = at.astimezone(zoneinfo.ZoneInfo(zone or ZONE)).strftime(header).replace("~", "%")
        yield f"{written}text {number}", [host, app, ms + 250 * has_ms, f"text {number}"]
    fortigate = at.astimezone(zoneinfo.ZoneInfo("Etc/GMT+4")).strftime(
        'date=%F time=%T devname="fw 1" type="traffic" tz="-0400" action=deny')
    yield fortigate, ["fw 1", None, ms, fortigate]


def meaning(row):
    return [row.get(name) for name in ("host", "app", "time", "message")]
