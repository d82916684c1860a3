/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Configs that Kafka defines with the type PASSWORD. */
#ifndef KAFKA_WIRE_SCHEMA_PASSWORD_CONFIGS_H
#define KAFKA_WIRE_SCHEMA_PASSWORD_CONFIGS_H

#include <stdbool.h>
#include <stddef.h>

/* Generated from schema/password-configs.txt. */
extern const char *const kafka_password_configs[];
extern const size_t kafka_password_config_count;

/*
 * Returns whether the named config holds a password. `name` need not be NUL-terminated.
 *
 * Known configs also match with a dotted prefix, as in "listener.name.external.ssl.key.password" (KIP-103) or a
 * connector's "producer.override.sasl.jaas.config". Kafka treats all unknown configs, such as those of plugins, as
 * sensitive; here they match only if the name ends in "password", "passphrase" or "secret".
 */
bool kafka_is_password_config(const char *name, size_t length);

#endif
