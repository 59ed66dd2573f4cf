#include "pipeline/data/time/zone_names.h"

#include <string.h>
#include <strings.h>

#define NONE        INT16_MIN
#define HALF_YEAR_S ((int64_t)182 * 86400)

/* Minutes ahead of UTC. */
static const struct name {
    const char *text;
    int16_t usual;    /* without a zone */
    int16_t other[3]; /* with a zone that has this offset; 0: no more */
} names[] = {
    {"EST", -300, {0}},     {"EDT", -240, {0}},
    {"CST", -360, {480}},   {"CDT", -300, {0}},
    {"MST", -420, {0}},     {"MDT", -360, {0}},
    {"PST", -480, {0}},     {"PDT", -420, {0}},
    {"WET", 0, {0}},        {"WEST", 60, {0}},
    {"CET", 60, {0}},       {"CEST", 120, {0}},
    {"EET", 120, {0}},      {"EEST", 180, {0}},
    {"BST", NONE, {60}},    {"IST", NONE, {330, 120, 60}},
    {"IDT", NONE, {180}},   {"MSK", NONE, {180}},
    {"JST", NONE, {540}},   {"KST", NONE, {540}},
    {"HKT", NONE, {480}},   {"SGT", NONE, {480}},
    {"PKT", NONE, {300}},   {"SAST", NONE, {120}},
    {"AEST", NONE, {600}},  {"AEDT", NONE, {660}},
    {"ACST", NONE, {570}},  {"ACDT", NONE, {630}},
    {"AWST", NONE, {480}},  {"NZST", NONE, {720}},
    {"NZDT", NONE, {780}},  {"AST", NONE, {-240, 180}},
    {"ADT", NONE, {-180}},  {"NST", NONE, {-210}},
    {"NDT", NONE, {-150}},  {"AKST", NONE, {-540}},
    {"AKDT", NONE, {-480}}, {"HST", NONE, {-600}},
    {"BRT", NONE, {-180}},
};

/* Many of these are also words, or names of hosts. */
static const struct name rare_names[] = {
    {"TRT", NONE, {180}},  {"ICT", NONE, {420}},   {"WIB", NONE, {420}},   {"WITA", NONE, {480}},
    {"WIT", NONE, {540}},  {"MYT", NONE, {480}},   {"PHT", NONE, {480}},   {"GST", NONE, {240}},
    {"NPT", NONE, {345}},  {"BDT", NONE, {360}},   {"IRST", NONE, {210}},  {"UZT", NONE, {300}},
    {"WAT", NONE, {60}},   {"CAT", NONE, {120}},   {"EAT", NONE, {180}},   {"ART", NONE, {-180}},
    {"UYT", NONE, {-180}}, {"CLT", NONE, {-240}},  {"CLST", NONE, {-180}}, {"COT", NONE, {-300}},
    {"PET", NONE, {-300}}, {"BRST", NONE, {-120}}, {"VET", NONE, {-240}},  {"MET", NONE, {60}},
    {"MEST", NONE, {120}},
};

static const struct name *find_in(const struct name *list, size_t count, struct slice word)
{
    for (size_t i = 0; word.size >= 3 && i < count; i++) {
        if (word.size == strlen(list[i].text) &&
            strncasecmp(word.data, list[i].text, word.size) == 0) {
            return &list[i];
        }
    }
    return NULL;
}

static const struct name *find(struct slice word, bool may_be_rare)
{
    const struct name *name = find_in(names, sizeof names / sizeof *names, word);
    return name != NULL || !may_be_rare
               ? name
               : find_in(rare_names, sizeof rare_names / sizeof *rare_names, word);
}

bool zone_name_take(struct slice word, bool may_be_rare, struct civil *found)
{
    const struct name *name = find(word, may_be_rare);
    if (name != NULL) {
        found->zone_name = name->text;
        found->has_offset = name->usual != NONE;
        found->offset_min = name->usual;
    }
    return name != NULL;
}

/* Whether a zone uses the name at a time, or has an offset that the name can mean. */
static bool is_in_use(const struct name *name, struct time_zone zone, int64_t time_s, int *minutes)
{
    *minutes = (int)((time_zone_to_local(zone, time_s) - time_s) / 60);
    bool is_meant = strcmp(time_zone_name_at(zone, time_s), name->text) == 0;
    for (size_t i = 0; i < 3 && name->other[i] != 0; i++) {
        is_meant = is_meant || *minutes == name->other[i];
    }
    return is_meant || *minutes == name->usual;
}

enum zone_name_meaning zone_name_apply(struct civil *t, struct time_zone zone)
{
    const struct name *name = find(slice_of(t->zone_name), true);
    int64_t about_s = civil_local_s(t);
    t->has_offset = true;
    /* In summer, too, a zone knows the name of its winter time. */
    if (zone.rules != NULL && (is_in_use(name, zone, about_s, &t->offset_min) ||
                               is_in_use(name, zone, about_s - HALF_YEAR_S, &t->offset_min) ||
                               is_in_use(name, zone, about_s + HALF_YEAR_S / 2, &t->offset_min))) {
        return ZONE_NAME_CLEAR;
    }
    t->offset_min = name->usual;
    return name->usual == NONE   ? ZONE_NAME_OPEN
           : name->other[0] != 0 ? ZONE_NAME_GUESSED
                                 : ZONE_NAME_CLEAR;
}
