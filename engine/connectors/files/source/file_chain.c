#include "connectors/files/source/file_chain.h"

#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "pipeline/data/doubts.h"
#include "pipeline/output/files/target.h"

enum joint { JOINT_WHOLE, JOINT_FIRST, JOINT_GAP, JOINT_OTHER_WRITER };

struct link {
    char store8[STORE8_BYTES + 1];
    uint64_t epoch;
    uint64_t after;
};

static bool read_link(const char *name, struct link *l)
{
    return target_parse_part(name, l->store8, &l->epoch) && target_parse_link(name, &l->after);
}

/* A file that is left out on purpose counts as read. */
static bool is_through(const struct file_plan *plan, const struct known_file *f)
{
    const struct file_range *range = file_plan_find(plan, f->serial);
    return known_file_is_done(f) || (f->flags & FILE_NEVER) != 0 ||
           (range != NULL && range->at >= range->limit);
}

/* A writer from a backup goes back to an earlier epoch, so a later file will do as well. */
static enum joint find_joint(const struct file_registry *r, const struct file_plan *plan,
                             const struct known_file *file, const struct link *own)
{
    enum joint joint = own->after == 0 ? JOINT_WHOLE : JOINT_FIRST;
    for (const struct known_file *f = file; f > r->files;) {
        struct link before;
        bool is_read = is_through(plan, --f);
        if (!(is_read || f->offset > 0) || !read_link(f->name, &before)) {
            continue;
        }
        if (strcmp(before.store8, own->store8) != 0) {
            return joint == JOINT_GAP ? joint : JOINT_OTHER_WRITER;
        }
        if (is_read && before.epoch >= own->after) {
            return JOINT_WHOLE;
        }
        joint = JOINT_GAP;
    }
    return joint;
}

/* @owns the caller */
static char *describe(enum joint joint, const char *path, const struct link *own)
{
    if (joint == JOINT_OTHER_WRITER) {
        return text_format("%s is from a writer that has started over, so rows may count twice",
                           path);
    }
    return text_format("%s follows part-%s-%010" PRIu64 "-*, which is missing or cannot be read",
                       path, own->store8, own->after);
}

int file_chain_check(struct file_watch *w, struct file_plan *plan, struct error *e)
{
    const struct file_range *range = file_plan_current(plan);
    const struct known_file *file = file_registry_find(&w->registry, range->serial);
    struct link own;
    if (!w->is_chain || plan->is_rerun || range->at > 0 || !read_link(file->name, &own)) {
        return 0;
    }
    enum joint joint = find_joint(&w->registry, plan, file, &own);
    if (joint == JOINT_WHOLE) {
        return 0;
    }
    OWNED char *text = describe(joint, range->path, &own);
    if (joint == JOINT_FIRST || file->serial < w->accepted_serials) {
        doubts_note(range->path,
                    "%s. The job goes on from there. If the stream has changing rows, `tidemill "
                    "sync` on its writer sends the current ones again",
                    text);
        return 0;
    }
    OWNED char *folder = text_shell_word(w->folder);
    return error_set(e, MILL_EREFUSED,
                     "%s. %s, or keep the state and continue with --accept-loss %s", text,
                     joint == JOINT_GAP ? "Put that file back" : "Start with --fresh", folder);
}

int file_chain_accept_loss(struct file_watch *w, const struct override *c)
{
    bool is_meant = w->is_chain && text_same_path(c->name, w->folder);
    w->accepts_loss = w->accepts_loss || is_meant;
    return is_meant ? 1 : MILL_ENOENT;
}

void file_chain_take_listing(struct file_watch *w)
{
    struct file_registry *r = &w->registry;
    bool is_behind = false;
    for (uint32_t i = 0; w->is_chain && i < r->list->count; i++) {
        const struct known_file *f = file_registry_listed(r, i);
        if (is_behind && f != NULL && f->offset == 0 && known_file_left(f) > 0) {
            file_registry_release(r, i);
        }
        is_behind = is_behind || f == NULL;
    }
    if (w->accepts_loss && !w->was_listed) {
        w->accepted_serials = (uint64_t)r->source.next_serial + r->list->count;
    }
}
