#include "groups.h"

static void end_joining(void *group);

struct group *fake_group(const char *name)
{
    EACH (struct group, g, fake.groups) {
        if (strcmp(g->name, name) == 0) {
            return g;
        }
    }
    struct group *g = NEW(struct group, .name = fake_text(name));
    g->rebalance = (struct timer){end_joining, .context = g};
    fake_push(&fake.groups, g);
    return g;
}

static const char *id_of(const struct group_member *m)
{
    return m->application.identity.member;
}

static struct group_member *find(const identity_t *who)
{
    EACH (struct group_member, m, who->group->members) {
        if (strcmp(id_of(m), who->member) == 0) {
            return m;
        }
    }
    return NULL;
}

code_t fake_group_check(const identity_t *who)
{
    if (find(who) == NULL) {
        return ERR(UNKNOWN_MEMBER_ID);
    }
    return who->generation == who->group->generation ? 0 : ERR(ILLEGAL_GENERATION);
}

code_t fake_group_heartbeat(const identity_t *who)
{
    code_t code = fake_group_check(who);
    return code == 0 && who->group->phase == GROUP_JOINING ? ERR(REBALANCE_IN_PROGRESS) : code;
}

void fake_group_review(struct group *g)
{
    EACH (struct group_member, m, g->members) {
        if (fake.is_down || m->held != NULL || m->application.is_heard(m->client, id_of(m))) {
            fake_timer_stop(&m->session);
        } else {
            fake_timer_hasten(&m->session, m->application.session_us);
        }
    }
}

/* --- requests that wait for the others --- */

static void release(struct group_member *m, code_t code, void *result)
{
    if (m->held != NULL) {
        m->held->code = code;
        m->held->result = result;
        fake_answer(m->held);
        m->held = NULL;
        fake_timer_stop(&m->session);
    }
}

/* A late copy takes the place of the try that the client waits for, which gets no answer. */
static void hold(struct group_member *m, struct request *r)
{
    r->is_held = true;
    m->held = r;
}

/* --- rebalances --- */

static void drop(struct group *g, struct group_member *m, const char *why)
{
    TRACE("group %s: %s %s", g->name, id_of(m), why);
    release(m, ERR(UNKNOWN_MEMBER_ID), NULL);
    fake_timer_stop(&m->session);
    fake_timer_hasten(m->application.news, 0);
    fake_remove(&g->members, m);
}

static void end_joining(void *group)
{
    struct group *g = group;
    fake_timer_stop(&g->rebalance);
    for (uint32_t i = g->members.count; i-- > 0;) {
        struct group_member *m = g->members.items[i];
        if (m->held == NULL) {
            drop(g, m, "has not joined in time");
        }
    }
    g->generation++;
    g->phase = g->members.count > 0 ? GROUP_SYNCING : GROUP_STABLE;
    TRACE("group %s: generation %d has %u members", g->name, g->generation, g->members.count);
    EACH (struct group_member, m, g->members) {
        release(m, 0, NEW(int32_t, g->generation));
        fake_timer_hasten(m->application.news, 0);
    }
    fake_group_review(g);
}

static void begin_joining(struct group *g)
{
    if (g->phase == GROUP_JOINING) {
        return;
    }
    TRACE("group %s rebalances", g->name);
    g->phase = GROUP_JOINING;
    int64_t longest_us = 0;
    EACH (struct group_member, m, g->members) {
        const struct application *a = &m->application;
        longest_us = a->rebalance_us > longest_us ? a->rebalance_us : longest_us;
        release(m, ERR(REBALANCE_IN_PROGRESS), NULL);
        fake_timer_hasten(a->news, 0);
    }
    fake_timer_set(&g->rebalance, longest_us);
}

static void rebalance(struct group *g)
{
    begin_joining(g);
    fake_group_review(g);
    EACH (struct group_member, m, g->members) {
        if (m->held == NULL) {
            return;
        }
    }
    end_joining(g);
}

static void end_session(void *member)
{
    struct group_member *m = member;
    drop(m->application.identity.group, m, "has lost its session");
    rebalance(m->application.identity.group);
}

void fake_group_join(struct request *r)
{
    const struct application *a = r->question;
    struct group *g = a->identity.group;
    struct group_member *m = find(&a->identity);
    if (m == NULL && !a->is_new) {
        r->code = ERR(UNKNOWN_MEMBER_ID);
        return;
    }
    if (m == NULL) {
        m = NEW(struct group_member, *a, .client = r->client);
        m->session = (struct timer){end_session, .context = m};
        fake_push(&g->members, m);
    } else if (g->phase == GROUP_SYNCING ||
               (g->phase == GROUP_STABLE && m != g->members.items[0])) {
        r->result = NEW(int32_t, g->generation); /* it has missed the answer */
        return;
    }
    begin_joining(g);
    hold(m, r);
    rebalance(g);
}

/* Round robin, in the order of the members' ids. */
static list_t *share_of(const struct group *g, const struct group_member *m)
{
    const struct topic *t = m->application.topic;
    int32_t rank = 0;
    int32_t subscribers = 1;
    EACH (struct group_member, other, g->members) {
        if (other != m && other->application.topic == t) {
            subscribers++;
            rank += strcmp(id_of(other), id_of(m)) < 0;
        }
    }
    list_t *list = NEW(list_t, 0, t->count, fake_zero((size_t)t->count, sizeof *list->elems));
    for (int32_t i = rank; i < t->count; i += subscribers) {
        list->elems[list->cnt++] =
            (rd_kafka_topic_partition_t){t->name, i, .offset = RD_KAFKA_OFFSET_INVALID};
    }
    return list;
}

void fake_group_sync(struct request *r)
{
    const identity_t *who = r->question;
    struct group *g = who->group;
    struct group_member *sender = find(who);
    r->code = fake_group_heartbeat(who);
    if (sender == NULL || r->code != 0) {
        return;
    }
    hold(sender, r);
    if (g->phase == GROUP_STABLE) {
        release(sender, 0, sender->assigned);
    } else if (sender == g->members.items[0]) {
        g->phase = GROUP_STABLE;
        EACH (struct group_member, m, g->members) {
            m->assigned = share_of(g, m);
            release(m, 0, m->assigned);
        }
    }
    fake_group_review(g);
}

void fake_group_leave(struct request *r)
{
    const identity_t *who = r->question;
    struct group_member *m = find(who);
    if (m != NULL) {
        drop(who->group, m, "leaves");
        rebalance(who->group);
    }
}

/* --- direct access --- */

void fake_kafka_rebalance(const char *group)
{
    EACH (struct group, g, fake.groups) {
        if (g->members.count > 0 && (group == NULL || strcmp(g->name, group) == 0)) {
            rebalance(g);
        }
    }
}

const char *fake_kafka_group(size_t index)
{
    return index < fake.groups.count ? ((struct group *)fake.groups.items[index])->name : NULL;
}

bool fake_kafka_member(const char *group, size_t index, struct fake_member *member)
{
    const struct group *g = fake_group(group);
    if (index >= g->members.count) {
        return false;
    }
    const struct group_member *m = g->members.items[index];
    *member =
        (struct fake_member){m->application.process, g->generation, g->phase == GROUP_STABLE, 0};
    if (m->assigned != NULL) {
        EACH_PARTITION (p, m->assigned) {
            member->partitions |= p->partition < 64 ? UINT64_C(1) << p->partition : 0;
        }
    }
    return true;
}
