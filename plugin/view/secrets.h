/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Masks passwords, tokens, and undecoded bytes that might contain them. Unless the kafka.show_passwords preference is
 * set, a secret appears in neither the value, the label nor the byte range of an item. Values are replaced with
 * asterisks.
 */
#ifndef KAFKA_VIEW_SECRETS_H
#define KAFKA_VIEW_SECRETS_H

#include "history/inference.h"
#include "view/show.h"

/* Replaces a secret string regardless of its length. */
#define KAFKA_MASK "********"

/*
 * Masks client secrets that the broker echoes, for example in an error message. Returns a masked copy, owned by `tvb`
 * and added as a separate data source, or `tvb` itself if there is nothing to mask. `assumption` supplies the API of a
 * response whose request was not captured. `pdu` and `assumption` may be NULL.
 */
tvbuff_t *kafka_mask_echoed_secrets(tvbuff_t *tvb, packet_info *pinfo, const struct kafka_pdu *pdu,
                                    const struct kafka_assumption *assumption, bool to_broker);

/* Adds undecoded bytes as field `hf`, masked because they might contain secrets. Returns the item. */
proto_item *kafka_add_raw(packet_info *pinfo, proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length);

/*
 * Adds the data of an unknown tagged field. It is masked unless the message and version are known and have no secret
 * fields. Do not use this for trailing bytes: if the length prefix is wrong, they belong to another message.
 */
proto_item *kafka_add_tag_data(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length);

/* Adds undecoded record bytes, masked only if `topic` can contain secrets. `topic` is NULL unless it is internal. */
proto_item *kafka_add_raw_record_data(packet_info *pinfo, proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset,
                                      size_t length, const struct kafka_record_topic *topic);

/*
 * Adds a secret as the string or bytes field `hf` and returns the item. A masked item covers no bytes. Otherwise a
 * string item spans from `offset` to the end of `value`, and a bytes item covers `value` only.
 */
proto_item *kafka_add_secret(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, struct kafka_span value);

#endif
