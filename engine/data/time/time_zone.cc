#include "data/time/time_zone.h"

#include <cctz/time_zone.h>
#include <cstring>
#include <type_traits>

namespace
{

constexpr size_t name_bytes_max = 64;

/* The library would also take a path, or the zone of this machine. */
bool is_name(const char *name)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/";
    size_t size = std::strlen(name);
    return size > 0 && size <= name_bytes_max && std::strspn(name, allowed) == size &&
           name[0] != '/' && name[size - 1] != '/' && std::strcmp(name, "localtime") != 0;
}

/* A zone of the library is a pointer to rules that it keeps for good. */
static_assert(sizeof(cctz::time_zone) == sizeof(struct time_zone));
static_assert(std::is_trivially_copyable_v<cctz::time_zone>);

cctz::time_zone zone_of(struct time_zone zone)
{
    cctz::time_zone result;
    std::memcpy(static_cast<void *>(&result), &zone, sizeof zone);
    return result;
}

cctz::time_point<cctz::seconds> point(int64_t time_s)
{
    return cctz::time_point<cctz::seconds>(cctz::seconds(time_s));
}

} /* namespace */

bool time_zone_load(const char *name, struct time_zone *zone)
{
    cctz::time_zone loaded;
    if (!is_name(name) || !cctz::load_time_zone(name, &loaded)) {
        return false;
    }
    std::memcpy(zone, &loaded, sizeof *zone);
    return true;
}

int64_t time_zone_to_local(struct time_zone zone, int64_t time_s)
{
    return time_s + zone_of(zone).lookup(point(time_s)).offset;
}

int64_t time_zone_from_local(struct time_zone zone, int64_t local_s)
{
    cctz::civil_second shown = cctz::civil_second() + local_s;
    return cctz::convert(shown, zone_of(zone)).time_since_epoch().count();
}
