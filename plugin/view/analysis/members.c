/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/members.h"

#include <string.h>

#include "history/group/members.h"
#include "history/exchange_state.h"
#include "model/usage.h"
#include "view/item/string_fields.h"
#include "view/packet.h"
#include "wire/text/builder.h"

/* Returns `text` in displayable form, or NULL if it is NULL. */
static const char *sanitize(const struct kafka_show *show, const char *text)
{
    struct kafka_show text_show = *show;

    if (text == NULL) {
        return NULL;
    }
    const char *start = wmem_strndup(show->pinfo->pool, text, KAFKA_MAX_STORED_NAME + 1);
    const struct kafka_name name = kafka_name_copy(show->pinfo->pool, start, strlen(start));
    text_show.data = name.bytes;
    return kafka_get_display_text(&text_show, (struct kafka_span){.length = name.length});
}

/* Names a member by client ID ("client worker") or, failing that, by member ID ("member worker-1-9f3c..."). */
static const char *name_of(const struct kafka_show *show, const struct kafka_member_event *event)
{
    const struct kafka_name *client =
        event->identity != NULL ? &event->identity->names[KAFKA_IDENTITY_CLIENT_ID] : NULL;

    if (client != NULL && client->length > 0) {
        struct kafka_show text_show = *show;
        text_show.data = client->bytes;
        return wmem_strdup_printf(show->pinfo->pool, "client %s",
                                  kafka_get_display_text(&text_show, (struct kafka_span){.length = client->length}));
    }
    return event->member != NULL ? wmem_strdup_printf(show->pinfo->pool, "member %s", sanitize(show, event->member))
                                 : "a new member";
}

/* Shortens a name so that the action after it fits in an expert info's label. */
static const char *shorten(wmem_allocator_t *scope, const char *name)
{
    enum { MAX_LENGTH = 110 };
    size_t length = kafka_utf8_prefix(name, strlen(name), MAX_LENGTH);

    return name[length] == '\0' ? name : wmem_strdup_printf(scope, "%.*s" KAFKA_ELLIPSIS, (int)length, name);
}

/* Returns the join or leave reason in parentheses, or an empty string. */
static const char *reason_of(const struct kafka_show *show, const struct kafka_member_event *event)
{
    const char *reason = sanitize(show, event->reason);

    return reason != NULL ? wmem_strdup_printf(show->pinfo->pool, " (%s)", reason) : "";
}

/*
 * Returns the verb phrase for a member's join or leave. It is "left" only once the response has been seen, which may
 * never come: clients can close the connection right after the request.
 */
static const char *action_of(const struct kafka_show *show, const struct kafka_member_event *event)
{
    bool has_response = event->response_frame != 0 && event->response_frame <= show->pinfo->num;

    if (!event->is_leave) {
        return "requested to join";
    }
    return has_response ? "left" : "requested to leave";
}

/* Formats the time from the client's last fetched records to its leave request; empty if unknown. */
static const char *format_time_since_delivery(const struct kafka_show *show, const struct kafka_member_event *event)
{
    nstime_t elapsed;

    if (event->last_delivery.frame == 0) {
        return "";
    }
    nstime_delta(&elapsed, &event->at.time, &event->last_delivery.time);
    return wmem_strdup_printf(show->pinfo->pool, ", %.1f s after its last records", nstime_to_sec(&elapsed));
}

/* Returns a sentence that explains UNKNOWN_MEMBER_ID by the member's earlier departure from the group, `event`. */
static const char *explain_leave(const struct kafka_show *show, const struct kafka_member_event *event)
{
    nstime_t elapsed;

    nstime_delta(&elapsed, &show->pinfo->abs_ts, &event->at.time);
    /* A closed consumer sends no further requests, so activity on the same connection suggests a poll timeout. */
    bool is_client_active = event->reason == NULL && event->connection == kafka_connection_get(show->pinfo);
    const char *since_delivery = "";
    const char *explanation = "";
    if (is_client_active) {
        since_delivery = format_time_since_delivery(show, event);
        explanation = "; its client is still active: max.poll.interval.ms may have expired";
    }
    return wmem_strdup_printf(show->pinfo->pool, "The member %s in frame %u, %.1f s earlier%s%s%s.",
                              action_of(show, event), event->at.frame, nstime_to_sec(&elapsed), reason_of(show, event),
                              since_delivery, explanation);
}

static const char *explain_session_timeout(const struct kafka_show *show,
                                           const struct kafka_session_timeout *session_timeout, uint32_t *frame)
{
    *frame = session_timeout->last_frame;
    return wmem_strdup_printf(
        show->pinfo->pool, "The member had been inactive for %.1f s since frame %u, and its session timeout is %.1f s.",
        (double)session_timeout->idle_ms / 1000, session_timeout->last_frame,
        (double)session_timeout->timeout_ms / 1000);
}

static const struct kafka_member_event *find_cause(const struct kafka_show *show, const struct kafka_member_ref *ref,
                                                   int64_t code)
{
    const struct kafka_member_event *request = show->state != NULL ? show->state->member_event : NULL;

    switch (code) {
    case KAFKA_ERROR_UNKNOWN_MEMBER_ID:
        return kafka_members_find_leave(ref);
    case KAFKA_ERROR_FENCED_INSTANCE_ID:
        return kafka_members_find_fencing_join(ref);
    case KAFKA_ERROR_UNRELEASED_INSTANCE_ID:
        return request != NULL && request->instance != NULL ? kafka_members_find_instance_owner(ref, request->instance)
                                                            : NULL;
    case KAFKA_ERROR_REBALANCE_IN_PROGRESS:
    case KAFKA_ERROR_ILLEGAL_GENERATION:
        return kafka_members_find_rebalance_cause(ref);
    case KAFKA_ERROR_INCONSISTENT_GROUP_PROTOCOL:
        return kafka_members_find_other_join(ref);
    default:
        return NULL;
    }
}

const char *kafka_members_explain(const struct kafka_show *show, int64_t code, uint32_t *frame)
{
    wmem_allocator_t *scope = show->pinfo->pool;

    if (show->is_request || show->identity == NULL || show->identity->group == NULL) {
        return NULL;
    }
    const struct kafka_member_ref ref = {
        .group = show->identity->group,
        .member = &show->identity->names[KAFKA_IDENTITY_MEMBER_ID],
        .connection = kafka_connection_get(show->pinfo),
        .frame = show->pinfo->num,
    };
    const struct kafka_member_event *event = kafka_group_is_shared(ref.group) ? NULL : find_cause(show, &ref, code);
    if (event == NULL) {
        const struct kafka_session_timeout *session_timeout = show->state != NULL ? show->state->session_timeout : NULL;
        if (code != KAFKA_ERROR_UNKNOWN_MEMBER_ID || session_timeout == NULL) {
            return NULL;
        }
        return explain_session_timeout(show, session_timeout, frame);
    }
    *frame = event->at.frame;
    switch (code) {
    case KAFKA_ERROR_UNKNOWN_MEMBER_ID:
        return explain_leave(show, event);
    case KAFKA_ERROR_FENCED_INSTANCE_ID:
        return wmem_strdup_printf(scope, "In frame %u, %s took over the instance ID %s%s.", event->at.frame,
                                  name_of(show, event), sanitize(show, event->instance), reason_of(show, event));
    case KAFKA_ERROR_UNRELEASED_INSTANCE_ID:
        return wmem_strdup_printf(scope, "In frame %u, %s joined with the instance ID %s.", event->at.frame,
                                  name_of(show, event), sanitize(show, event->instance));
    case KAFKA_ERROR_INCONSISTENT_GROUP_PROTOCOL:
        return wmem_strdup_printf(scope, "The group includes %s, which offered %s in frame %u.", name_of(show, event),
                                  sanitize(show, event->protocols), event->at.frame);
    default:
        return wmem_strdup_printf(scope, "In frame %u, %s %s%s.", event->at.frame, shorten(scope, name_of(show, event)),
                                  action_of(show, event), reason_of(show, event));
    }
}
