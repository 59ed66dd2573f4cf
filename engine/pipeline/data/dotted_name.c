#include "pipeline/data/dotted_name.h"

#include <stdio.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Returns the Lua code that reads the field `name` of `outer`. @owns the caller */
static char *read_of(const char *outer, const char *name)
{
    static const char keywords[] = " and break do else elseif end false for function goto if in "
                                   "local nil not or repeat return then true until while ";
    size_t digits = strspn(name, DIGITS);
    if (name[digits] == '\0') {
        return text_format("%s[%s]", outer, name);
    }
    OWNED char *word = text_format(" %s ", name);
    bool is_plain =
        digits == 0 && name[strspn(name, LETTERS DIGITS)] == '\0' && strstr(keywords, word) == NULL;
    return text_format(is_plain ? "%s.%s" : "%s[\"%s\"]", outer, name);
}

bool mill_dotted_advice(const char *name, bool of_pairs, bool may_lack, char *into, size_t size)
{
    const char *last = strrchr(name, '.');
    if (last == NULL || last[1] == '\0' || name[0] == '.' || strstr(name, "..") != NULL ||
        strpbrk(name, "\"\\\n") != NULL) {
        return false;
    }
    OWNED char *parts = memory_text(name);
    OWNED char *path = memory_text("v");
    size_t used = (size_t)snprintf(into, size, "for a field of a field, write a function: %s -> ",
                                   of_pairs ? "|_, v|" : "v");
    for (char *rest = parts; rest != NULL && used < size;) {
        char *longer = read_of(path, strsep(&rest, "."));
        memory_free(path);
        path = longer;
        if (rest == NULL || may_lack) {
            used += (size_t)snprintf(into + used, size - used, "%s%s", path,
                                     rest == NULL ? "" : " and ");
        }
    }
    return used < size;
}
