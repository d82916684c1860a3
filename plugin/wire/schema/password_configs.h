/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which configs Kafka defines, and which of them have the type PASSWORD. */
#ifndef KAFKA_WIRE_SCHEMA_PASSWORD_CONFIGS_H
#define KAFKA_WIRE_SCHEMA_PASSWORD_CONFIGS_H

#include <stdbool.h>
#include <stddef.h>

/* Generated from schema/configs.tsv, and sorted by name. */
extern const char *const kafka_password_configs[];
extern const size_t kafka_password_config_count;
extern const char *const kafka_plain_configs[];
extern const size_t kafka_plain_config_count;

/*
 * Returns whether the named config holds a password. `name` need not be NUL-terminated.
 *
 * Known configs also match with a dotted prefix, as in "listener.name.external.ssl.key.password" (KIP-103) or a
 * connector's "producer.override.sasl.jaas.config". Other configs match if the name ends in "password", "passphrase"
 * or "secret".
 */
bool kafka_is_password_config(const char *name, size_t length);

/*
 * Returns whether Kafka defines the named config with a type other than PASSWORD, possibly after a listener's prefix.
 * Brokers treat all other configs, such as those of plugins, as sensitive (KIP-226). `name` need not be NUL-terminated.
 */
bool kafka_is_plain_config(const char *name, size_t length);

#endif
