// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

/** How much of a message is filled in. */
enum Shape {
    /** Every field is non-null and non-empty, and most structures have unknown tags. */
    FULL,
    /** Fields are null, empty or zero, and tagged fields are omitted. */
    SPARSE,
    /** Each field is independently null, empty, ordinary or extreme. */
    RANDOM
}
