/*
 * The fields of a syslog message, or of a line in a file of syslog, which has no priority.
 *
 *     RFC 5424   <34>1 2003-10-11T22:14:15.003Z host su 77 ID47 [origin ip="192.0.2.1"] text
 *     RFC 3164   <34>Oct 11 22:14:15 host su[77]: text
 *     Cisco      <34>4711: host: 000123: Oct 11 22:14:15.003 UTC: %LINK-3-UPDOWN: text
 *     FortiGate  <34>date=2003-10-11 time=22:14:15 devname="host" tz="+0200" ...
 *     BusyBox    Oct 11 22:14:15 host auth.crit su[77]: text
 *
 * Any field may be missing. As RFC 3164 says, any bytes are a message: what does not fit stays in
 * the text. Pure. @thread any
 *
 * The headers of network devices, and the field `app` that each gives:
 *
 *     Cisco IOS     4711: sw1: 000123: *Oct 11 22:14:15.003 UTC: %LINK-3-UPDOWN:   %LINK-3-UPDOWN
 *     Cisco NX-OS   sw1: 2024 Oct 11 22:14:15 UTC: %ETHPORT-5-IF_UP:               %ETHPORT-5-IF_UP
 *     Cisco IOS XR  4711: sw1 RP/0/RSP0/CPU0:Oct 11 22:14:15.003 : bgp[1051]:      bgp
 *     Cisco ASA     Oct 11 2024 22:14:15 sw1 : %ASA-6-302013:                      %ASA-6-302013
 *     Huawei        Oct 11 2024 22:14:15+08:00 sw1 %%01IFNET/4/STATE(l)[1]:   %%01IFNET/4/STATE(l)
 *     H3C, HP       Oct 11 22:14:15 2024 sw1 %%10WEB/4/LOGIN(l):              %%10WEB/4/LOGIN(l)
 *     Juniper       Oct 11 22:14:15.003  sw1 rpd[1848]:                            rpd
 *
 * MikroTik and TP-Link are read like Juniper, and have no `app` without a colon. FortiGate has
 * none, and all its pairs stay in the text. If Cisco IOS sends its uptime instead of a time, the
 * record gets its time of arrival.
 *
 * A time such as 2024-10-11 22:14:15 right after the priority stays in the text if a comma, a level
 * such as INFO, or one of -[| follows it. Python's logging writes such messages.
 */
#pragma once

#include "formats/logs/syslog_time.h"

#define SYSLOG_NO_PRIORITY (-1)

enum syslog_origin { SYSLOG_HOST, SYSLOG_APP, SYSLOG_PID, SYSLOG_MSGID, SYSLOG_ORIGIN_COUNT };

/** A header borrows from the message. A field that is missing is empty. */
struct syslog_header {
    int priority; /**< 8 times the facility, plus the severity */
    struct syslog_time time;
    struct slice origin[SYSLOG_ORIGIN_COUNT];
    struct slice data; /**< formats/logs/syslog_data.h */
    struct slice text;
};

void syslog_header_read(struct slice message, struct syslog_header *h);

const char *syslog_facility_name(int priority);
const char *syslog_severity_name(int priority);
