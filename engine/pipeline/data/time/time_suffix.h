/*
 * What programming languages print around a time that is complete without it.
 *
 *     2024-05-13 12:00:00.123 +0200 CEST m=+0.004     Go: the zone's name, the monotonic clock
 *     2024-05-13T12:00:00.123+02:00[Europe/Berlin]    Java, JavaScript's Temporal (RFC 9557)
 *     /Date(1715594400123+0200)/                      .NET: milliseconds since 1970, in UTC
 *
 * The offset decides the time, so no name is looked up. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/data/time/civil.h"

/** Returns the text without the suffix of Go or of Java; the whole text if it has none. */
struct slice time_suffix_strip(struct slice text);

/** Reads a whole text in the form of .NET. @param t  out */
bool time_suffix_read_dotnet(struct slice text, struct civil *t);
