/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/nested.h"

#include <string.h>

#include <wsutil/str_util.h>

#include "wire/fit.h"
#include "wire/mistakes/nested.h"
#include "wire/nested.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "history/forwarded.h"
#include "history/group/groups.h"
#include "history/exchange_state.h"
#include "view/summary/summary.h"

static int hf_version = -1;
static int hf_client_ipv4 = -1;
static int hf_client_ipv6 = -1;

static expert_field ei_undecoded = EI_INIT;

void kafka_nested_register(int proto)
{
    static ei_register_info infos[] = {
        {&ei_undecoded,
         {"kafka.nested_undecoded", PI_UNDECODED, PI_NOTE, "Nested message could not be decoded", EXPFILL}},
    };
    const struct kafka_field_row rows[] = {
        {&hf_version,
         {"Version", "kafka.nested_version", FT_INT32, BASE_DEC, NULL, 0, "Version of a message inside a bytes field",
          HFILL}},
        {&hf_client_ipv4,
         {"Client", "kafka.client_ipv4", FT_IPv4, BASE_NONE, NULL, 0,
          "IPv4 address of the client whose request is forwarded in an Envelope", HFILL}},
        {&hf_client_ipv6,
         {"Client", "kafka.client_ipv6", FT_IPv6, BASE_NONE, NULL, 0,
          "IPv6 address of the client whose request is forwarded in an Envelope", HFILL}},
    };

    kafka_register_rows(rows, array_length(rows));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}

static const char *get_text(const struct kafka_value *value)
{
    return value->captured.length > 0 ? (const char *)value->show->data + value->captured.offset : NULL;
}

void kafka_nested_set_protocol_type(const struct kafka_value *value)
{
    value->show->group.type = get_text(value);
    value->show->group.type_length = value->captured.length;
}

void kafka_nested_set_protocol_name(const struct kafka_value *value)
{
    value->show->group.name = get_text(value);
    value->show->group.name_length = value->captured.length;
}

/* Fills in the group's protocol type and name from tracked state if the message does not include them. */
static void fill_group_protocol(struct kafka_show *show)
{
    const struct kafka_group_exchange *use = show->state != NULL ? show->state->group : NULL;
    const struct kafka_classic_protocol *known = use != NULL ? use->group : NULL;
    struct kafka_group_protocol *group = &show->group;

    if (known != NULL && group->type == NULL && known->type != NULL) {
        group->type = known->type;
        group->type_length = strlen(known->type);
    }
    if (known != NULL && group->name == NULL && known->name != NULL) {
        group->name = known->name;
        group->name_length = strlen(known->name);
    }
}

/* A bytes field that contains nested data. */
struct container {
    struct kafka_show *show; /* context of the enclosing message */
    const struct kafka_field *field;
    proto_tree *tree; /* parent of the field's item */
    proto_item *item; /* NULL if the field is not wanted */
    struct kafka_cursor bytes;
};

static size_t container_size(const struct container *container)
{
    return container->bytes.limit - container->bytes.offset;
}

static void report_undecoded(const struct container *container, const char *text)
{
    proto_item *item = container->item != NULL ? container->item : container->show->item;

    kafka_expert_add_format(container->show->pinfo, item, &ei_undecoded, "%s", text);
}

static void report_malformed(const struct container *container, const struct kafka_nested *nested)
{
    wmem_allocator_t *scope = container->show->pinfo->pool;

    if (nested->has_version) {
        report_undecoded(container,
                         wmem_strdup_printf(scope, "Not a valid %s v%d", nested->title, nested->declared_version));
    } else {
        report_undecoded(container, wmem_strdup_printf(scope, "Not a valid %s", nested->title));
    }
}

/* Shows any bytes after the known fields, such as those that a newer version appends. */
static void show_trailing_bytes(struct kafka_show *show, const struct kafka_nested *nested,
                                const struct kafka_cursor *bytes)
{
    size_t length = bytes->limit - nested->end;
    size_t captured = bytes->captured > nested->end ? bytes->captured - nested->end : 0;
    proto_item *item = show->item;

    if (length == 0) {
        return;
    }
    if (kafka_is_wanted(show, hf_kafka_undecoded)) {
        item = proto_tree_add_item(show->tree, hf_kafka_undecoded, show->tvb, (int)nested->end, (int)captured, ENC_NA);
    }
    kafka_expert_add_format(show->pinfo, item, &ei_undecoded, "%zu trailing byte%s after %s v%d", length,
                            length == 1 ? "" : "s", nested->title, nested->declared_version);
}

static void set_title(const struct container *container, const struct kafka_nested *nested)
{
    if (nested->has_version) {
        proto_item_set_text(container->item, "%s: %s v%d (%zu bytes)", container->field->label, nested->title,
                            nested->declared_version, container_size(container));
    } else {
        proto_item_set_text(container->item, "%s: %s (%zu bytes)", container->field->label, nested->title,
                            container_size(container));
    }
}

/* The only nested data summarized in Info is the member's assignment in a SyncGroup response. */
static bool contributes_to_info(const struct kafka_show *show)
{
    return show->summary != NULL && show->decoded.message == kafka_apis[KAFKA_API_SYNC_GROUP].response;
}

/*
 * Decodes and shows the structure of type `kind` that a bytes field contains, such as a member's assignment. Reports a
 * malformed one, and shows nothing if its format is unknown.
 */
static void show_message(const struct container *container, enum kafka_nested_kind kind)
{
    const struct kafka_cursor *bytes = &container->bytes;
    struct kafka_show show = *container->show;
    struct kafka_nested nested;
    enum kafka_nested_result result = kafka_nested_find(bytes, kind, &show.group, &nested);

    if (result == KAFKA_NESTED_UNKNOWN || nested.start > bytes->captured) {
        return;
    }
    if (result == KAFKA_NESTED_MALFORMED && nested.missing == NULL) {
        report_malformed(container, &nested);
        return;
    }
    if (show.tree != NULL) {
        show.tree = container->tree;
    }
    if (container->item != NULL) {
        show.tree = proto_item_add_subtree(container->item, ett_kafka_leaf);
        show.item = container->item;
        set_title(container, &nested);
    }
    if (!contributes_to_info(&show)) {
        show.summary = NULL;
    }
    show.decoded = (struct kafka_decode_info){
        .message = nested.message,
        .version = nested.version,
        .declared_version = (int16_t)(nested.declared_version < INT16_MAX ? nested.declared_version : INT16_MAX),
        .start = nested.start,
        .nested_kind = kind,
    };
    if (nested.start > bytes->offset && kafka_is_wanted(&show, hf_version)) {
        proto_tree_add_int(show.tree, hf_version, show.tvb, (int)bytes->offset, (int)(nested.start - bytes->offset),
                           nested.declared_version);
    }
    if (nested.has_version && nested.version < nested.declared_version && !kafka_is_newer_than_schema(&show.decoded)) {
        report_undecoded(container,
                         wmem_strdup_printf(show.pinfo->pool, "%s declares version %d but is encoded as version %d",
                                            nested.title, nested.declared_version, nested.version));
    }
    if (nested.missing != NULL) {
        const struct kafka_clause mistake = kafka_describe_early_end(&nested);
        show.decoded.missing = nested.missing;
        kafka_expert_add_format(show.pinfo, show.item, &ei_kafka_short, "%s", mistake.text);
    }
    struct kafka_cursor cursor = *bytes;
    cursor.offset = nested.start;
    cursor.limit = nested.end;
    size_t used_before = show.summary != NULL ? show.summary->line.used : 0;
    (void)show.show_inner(&show, &cursor);
    if (show.summary != NULL && show.summary->line.used == used_before) {
        kafka_summary_add(show.summary, "nothing assigned");
    }
    show_trailing_bytes(&show, &nested, bytes);
}

/* An Envelope contains a complete request or response without the length prefix (KIP-590). */
static void show_forwarded(const struct container *container)
{
    struct kafka_show *show = container->show;
    const struct kafka_forwarded *forwarded = show->state != NULL ? show->state->forwarded : NULL;

    if (show->is_inner) {
        report_undecoded(container, "An Envelope cannot contain another Envelope");
        return;
    }
    if (show->is_request && !kafka_is_forwarded_request(&container->bytes)) {
        report_undecoded(container, "Not a valid request");
        return;
    }
    if (!show->is_request && forwarded == NULL) {
        report_undecoded(container, "Cannot decode the forwarded response: its request is unknown");
        return;
    }
    struct kafka_show inner = *show;
    if (inner.tree != NULL) {
        inner.tree = container->tree;
    }
    if (container->item != NULL) {
        inner.tree = proto_item_add_subtree(container->item, ett_kafka_leaf);
        inner.item = container->item;
    }
    struct kafka_cursor cursor = container->bytes;
    inner.decoded = (struct kafka_decode_info){0};
    const char *title = inner.show_inner(&inner, &cursor);
    if (container->item != NULL) {
        proto_item_set_text(container->item, "%s: %s (%zu bytes)", container->field->label, title,
                            container_size(container));
        proto_item_set_end(container->item, show->tvb, (int)container->bytes.captured);
    }
}

static void show_address(const struct container *container)
{
    struct kafka_show *show = container->show;
    const struct kafka_cursor *bytes = &container->bytes;
    size_t length = container_size(container);
    int hf = length == 4 ? hf_client_ipv4 : hf_client_ipv6;

    if (length != 4 && length != 16) {
        report_undecoded(container, "Not a valid IP address");
        return;
    }
    if (bytes->captured == bytes->limit && kafka_is_wanted(show, hf)) {
        proto_tree *tree =
            container->item != NULL ? proto_item_add_subtree(container->item, ett_kafka_leaf) : container->tree;
        proto_item *item = proto_tree_add_item(tree, hf, show->tvb, (int)bytes->offset, (int)length, ENC_BIG_ENDIAN);
        proto_item_set_generated(item);
    }
}

static struct container make_container(const struct kafka_value *value)
{
    const struct kafka_leaf *leaf = value->leaf;

    return (struct container){
        .show = value->show,
        .field = leaf->field,
        .tree = value->tree,
        .item = value->item,
        .bytes = {.data = value->show->data,
                  .offset = value->captured.offset,
                  .limit = leaf->value.offset + leaf->value.length,
                  .captured = value->captured.offset + value->captured.length},
    };
}

/* Returns whether the field is non-empty and its contents are wanted for the tree, expert infos or Info. */
static bool should_decode(const struct kafka_value *value)
{
    return value->leaf->value.length > 0 &&
           (value->show->tree != NULL || value->show->wants_expert || contributes_to_info(value->show));
}

static void show_if_wanted(const struct kafka_value *value, enum kafka_nested_kind kind)
{
    struct container container = make_container(value);

    if (should_decode(value)) {
        show_message(&container, kind);
    }
}

void kafka_nested_show_metadata(const struct kafka_value *value)
{
    fill_group_protocol(value->show);
    show_if_wanted(value, KAFKA_NESTED_METADATA);
}

void kafka_nested_show_assignment(const struct kafka_value *value)
{
    fill_group_protocol(value->show);
    show_if_wanted(value, KAFKA_NESTED_ASSIGNMENT);
}

void kafka_nested_show_user_data(const struct kafka_value *value)
{
    show_if_wanted(value, value->show->decoded.nested_kind == KAFKA_NESTED_METADATA
                              ? KAFKA_NESTED_METADATA_USER_DATA
                              : KAFKA_NESTED_ASSIGNMENT_USER_DATA);
}

void kafka_nested_show_allocation(const struct kafka_value *value)
{
    show_if_wanted(value, KAFKA_NESTED_ASSIGNMENT);
}

void kafka_nested_show_principal(const struct kafka_value *value)
{
    show_if_wanted(value, KAFKA_NESTED_PRINCIPAL);
}

void kafka_nested_show_forwarded(const struct kafka_value *value)
{
    struct container container = make_container(value);

    if (value->leaf->value.length > 0) {
        show_forwarded(&container);
    }
}

void kafka_nested_show_address(const struct kafka_value *value)
{
    struct container container = make_container(value);

    if (should_decode(value)) {
        show_address(&container);
    }
}
