/*
 * Short names of time zones, as date(1) and Java print them: CEST, PST, CST.
 *
 * Some have several meanings, and most are known only where they are used. So the option `zone`
 * decides where it can; else a name means what it does in RFC 2822, or in Europe.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/data/time/civil.h"

enum zone_name_meaning {
    ZONE_NAME_CLEAR,
    ZONE_NAME_GUESSED, /**< it has several meanings, and that of RFC 2822 was taken */
    ZONE_NAME_OPEN     /**< only a zone that uses it can tell */
};

/** If a word is a zone's name, in any letter case, stores the name and its usual offset.
 *  @param may_be_rare  nothing but a zone can stand here, so names such as CAT count too */
bool zone_name_take(struct slice word, bool may_be_rare, struct civil *found);

/** Give a time with a year and a zone_name its offset, unless the name stays open. */
enum zone_name_meaning zone_name_apply(struct civil *t, struct time_zone zone);
