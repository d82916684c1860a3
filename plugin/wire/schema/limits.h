/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protocol limits. The file reader plugin uses them too, so this header must not depend on the generated schema. */
#ifndef KAFKA_WIRE_SCHEMA_LIMITS_H
#define KAFKA_WIRE_SCHEMA_LIMITS_H

/* Maximum length of a topic name in bytes. */
#define KAFKA_TOPIC_NAME_MAX 249

#endif
