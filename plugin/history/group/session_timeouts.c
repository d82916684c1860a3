/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/session_timeouts.h"

#include "containers/hash.h"
#include "wire/key_fields.h"
#include "history/times.h"

/* Default of the broker's group.min.session.timeout.ms. */
#define MIN_TIMEOUT_MS 6000

struct kafka_session_timeouts {
    wmem_allocator_t *scope;
    const struct kafka_members *members;
    wmem_map_t *activity; /* struct kafka_identity → struct activity */
};

struct activity {
    struct kafka_frame_time last;
    const struct kafka_session_timeout *session_timeout; /* timeout since the last accepted request, or NULL */
};

/* A member is identified by its group and member ID, whichever connection it uses. */
static unsigned hash_member(const void *key)
{
    const struct kafka_name *member = &((const struct kafka_identity *)key)->names[KAFKA_IDENTITY_MEMBER_ID];
    const struct kafka_name *group = &((const struct kafka_identity *)key)->names[KAFKA_IDENTITY_GROUP_ID];

    return KAFKA_HASH_WORDS(kafka_hash(member->bytes, member->length), kafka_hash(group->bytes, group->length));
}

static gboolean is_same_member(const void *a, const void *b)
{
    const struct kafka_name *one = ((const struct kafka_identity *)a)->names;
    const struct kafka_name *other = ((const struct kafka_identity *)b)->names;

    return kafka_names_equal(&one[KAFKA_IDENTITY_MEMBER_ID], &other[KAFKA_IDENTITY_MEMBER_ID]) &&
           kafka_names_equal(&one[KAFKA_IDENTITY_GROUP_ID], &other[KAFKA_IDENTITY_GROUP_ID]);
}

struct kafka_session_timeouts *kafka_session_timeouts_new(wmem_allocator_t *scope, const struct kafka_members *members)
{
    struct kafka_session_timeouts *session_timeouts = wmem_new0(scope, struct kafka_session_timeouts);

    session_timeouts->scope = scope;
    session_timeouts->members = members;
    session_timeouts->activity = wmem_map_new(scope, hash_member, is_same_member);
    return session_timeouts;
}

static struct activity *find_activity(const struct kafka_session_timeouts *session_timeouts,
                                      const struct kafka_identity *identity)
{
    return identity != NULL && identity->names[KAFKA_IDENTITY_MEMBER_ID].length > 0
               ? wmem_map_lookup(session_timeouts->activity, identity)
               : NULL;
}

static const struct kafka_session_timeout *detect_timeout(const struct kafka_session_timeouts *session_timeouts,
                                                          const struct kafka_identity *identity,
                                                          const struct kafka_frame_time *last,
                                                          const struct kafka_frame_time *now)
{
    const struct kafka_member_ref ref = {.group = &identity->names[KAFKA_IDENTITY_GROUP_ID],
                                         .member = &identity->names[KAFKA_IDENTITY_MEMBER_ID],
                                         .frame = now->frame};
    int64_t idle_ms = kafka_time_between(&last->time, &now->time) / KAFKA_MILLISECOND;
    int64_t timeout = idle_ms > MIN_TIMEOUT_MS ? kafka_members_session_timeout(session_timeouts->members, &ref) : 0;

    /* A member that has left or was removed has no session that could expire. */
    if (timeout <= 0 || idle_ms <= timeout || kafka_members_find_leave(session_timeouts->members, &ref) != NULL) {
        return NULL;
    }
    struct kafka_session_timeout *session_timeout = wmem_new(session_timeouts->scope, struct kafka_session_timeout);
    *session_timeout = (struct kafka_session_timeout){last->frame, idle_ms, timeout};
    return session_timeout;
}

const struct kafka_session_timeout *
kafka_session_timeouts_track_request(struct kafka_session_timeouts *session_timeouts,
                                     const struct kafka_identity *identity, const struct kafka_frame_time *now)
{
    struct activity *activity = find_activity(session_timeouts, identity);

    if (activity == NULL) {
        if (identity != NULL && identity->names[KAFKA_IDENTITY_MEMBER_ID].length > 0) {
            activity = wmem_new0(session_timeouts->scope, struct activity);
            activity->last = *now;
            wmem_map_insert(session_timeouts->activity, identity, activity);
        }
        return NULL;
    }
    const struct kafka_session_timeout *session_timeout =
        detect_timeout(session_timeouts, identity, &activity->last, now);
    activity->last = *now;
    activity->session_timeout = session_timeout != NULL ? session_timeout : activity->session_timeout;
    return activity->session_timeout;
}

void kafka_session_timeouts_track_response(struct kafka_session_timeouts *session_timeouts,
                                           const struct kafka_identity *identity, const struct kafka_message_info *info)
{
    struct activity *activity = find_activity(session_timeouts, identity);
    struct kafka_key_fields key_fields;

    if (activity == NULL) {
        return;
    }
    activity->last = info->at;
    if (activity->session_timeout != NULL) {
        kafka_key_fields_read(&info->body, &key_fields);
        activity->session_timeout = key_fields.has_error && key_fields.error == 0 ? NULL : activity->session_timeout;
    }
}
