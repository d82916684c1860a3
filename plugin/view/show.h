/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The context for showing a message, and tests for which output is wanted. A field is "wanted" if a visible tree,
 * filter, column or tap needs it; all other work is skipped.
 */
#ifndef KAFKA_VIEW_SHOW_H
#define KAFKA_VIEW_SHOW_H

#include "compat.h"

#include "wire/cursor.h"
#include "wire/nested.h"
#include "wire/walk.h"
#include "host/tree.h"

struct kafka_pdu;
struct kafka_exchange_state;
struct kafka_summary;

/* The schema and position of the top-level or nested message being decoded. */
struct kafka_decode_info {
    const struct kafka_message *message; /* NULL while decoding header tags */
    int16_t version;                     /* version used for decoding */
    int16_t declared_version;            /* version on the wire; may be newer than the schema */
    size_t start;                        /* offset of the body */
    enum kafka_nested_kind nested_kind;  /* set if the message is nested in a bytes field */
    const struct kafka_field
        *missing;        /* the field that a nested message lacks at its end, or NULL; nested.c reports it */
    const char *mistake; /* explains its problems (wire/mistakes/body.h); NULL until that is needed */
};

/* Context for showing one message. A nested message uses a modified copy of its parent's context. */
struct kafka_show {
    packet_info *pinfo;
    tvbuff_t *tvb;                 /* the PDU */
    const uint8_t *data;           /* captured bytes of `tvb` */
    proto_tree *tree;              /* parent for fields; NULL if no fields are wanted */
    proto_item *item;              /* the PDU's item, for expert infos not tied to a field */
    struct kafka_summary *summary; /* NULL if the Info column is not wanted */
    uint32_t max_items;            /* per-packet item limit, from kafka_max_items() */
    bool is_request;
    bool wants_expert;         /* all expert infos are wanted */
    bool wants_text_errors;    /* report encoding errors even in strings that are not wanted */
    int heading_hf;            /* field of the most recent heading */
    size_t heading_key_offset; /* offset of the value that the heading repeats */
    wmem_array_t *sets;        /* struct kafka_record_set of the message; NULL until one is needed */
    int16_t api_key;
    struct kafka_decode_info decoded;
    const struct kafka_exchange_state *state; /* tracked state (history/exchange_state.h), or NULL */
    const struct kafka_pdu *pdu;              /* first-pass result for this PDU */
    const struct kafka_identity *identity;    /* sender of the request (model/identity.h), or NULL */
    unsigned identity_in_message;             /* bit n: the message itself contains kafka_identity_kind n */
    bool is_inner;                            /* the message is nested in another message */
    bool has_failed;           /* the parse of the body fails (kafka_body_valid_end()), so values are only displayed */
    bool masks_values;         /* any value may be a secret, because the body may be misread */
    bool is_snapshot;          /* the records come from a snapshot file */
    bool has_expanded_records; /* the subtrees above the first records are expanded */
    bool checksum_verified;    /* the checksum of the batch at offset 0 is known to be valid */
    struct kafka_group_protocol group; /* group protocol of the current message */
    /*
     * Shows a nested message from the cursor to its limit and returns its title, valid for the current packet. `inner`
     * is a copy of this context in which decoded.message is the schema of the body, or NULL for a complete request or
     * response with a header. This is a callback to avoid a dependency cycle with pdu.c.
     */
    const char *(*show_inner)(struct kafka_show *inner, struct kafka_cursor *bytes);
};

struct kafka_field_state;

/* A field value and its context, as passed to a kafka_annotate_cb. */
struct kafka_value {
    struct kafka_show *show;
    struct kafka_field_state *field_state; /* state from earlier fields of the message */
    const struct kafka_leaf *leaf;
    struct kafka_span captured; /* captured part of leaf->value */
    proto_tree *tree;           /* parent of `item` */
    proto_item *item;           /* NULL if the field is not wanted */
};

/* Adds derived items or expert infos for a value, or saves it for later fields. meanings.c selects the callback. */
typedef void kafka_annotate_cb(const struct kafka_value *value);

/* Returns whether the tree is visible or field `hf` is referenced. Ignores the item limit. */
bool kafka_is_visible_or_referenced(const struct kafka_show *show, int hf);

/* Returns whether to add field `hf`: it is visible or referenced, and the item limit has not been reached. */
bool kafka_is_wanted(const struct kafka_show *show, int hf);

/* Returns whether the message's version is newer than the schema, in which case extra data is not an error. */
static inline bool kafka_is_newer_than_schema(const struct kafka_decode_info *decoded)
{
    return decoded->message != NULL && decoded->declared_version > decoded->message->versions.last;
}

/* Returns whether the tree is below the item limit. show->tree must not be NULL. */
static inline bool kafka_show_can_add_item(const struct kafka_show *show)
{
    return kafka_tree_item_count(show->tree) < show->max_items;
}

/* Returns whether the item limit allows an item that only carries an annotation. True if there is no tree. */
static inline bool kafka_show_can_annotate(const struct kafka_show *show)
{
    return show->tree == NULL || kafka_show_can_add_item(show);
}

/* Returns whether any Kafka field, expert info or dissector for record values is wanted in this pass. */
bool kafka_wants_fields(const packet_info *pinfo, proto_tree *tree);

/* Returns whether any numeric header field is wanted, including generated ones such as the response time. */
bool kafka_wants_header(proto_tree *tree);

/* Returns whether the expert infos for invalid UTF-8 and embedded NULs are wanted. */
bool kafka_wants_text_errors(proto_tree *tree, bool wants_expert);

/* Initializes the field groups used by the kafka_wants_*() functions. Call once, during handoff. */
void kafka_show_handoff(void);

#endif
