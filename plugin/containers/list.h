/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lazily allocated arrays. NULL represents an empty list, which is the common case. */
#ifndef KAFKA_CONTAINERS_LIST_H
#define KAFKA_CONTAINERS_LIST_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <wsutil/wmem/wmem.h>

/* Appends a copy of `item` (`size` bytes), allocating *list in `scope` if it is NULL. */
static inline void kafka_list_add(wmem_array_t **list, wmem_allocator_t *scope, const void *item, size_t size)
{
    if (*list == NULL) {
        *list = wmem_array_sized_new(scope, size, 1);
    }
    wmem_array_append(*list, item, 1);
}

/* Returns the number of items. `list` may be NULL. */
static inline uint32_t kafka_list_count(wmem_array_t *list)
{
    return list != NULL ? wmem_array_get_count(list) : 0;
}

/* Declares `item` as a pointer to `type`, and iterates over a list of such pointers. `list` must not grow meanwhile. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `type` and `item` are declarators */
#define KAFKA_FOR_EACH(type, item, list)                                                                               \
    for (type *item = NULL, **item##_all = (list) != NULL ? (type **)wmem_array_get_raw(list) : NULL,                  \
              **item##_next = item##_all;                                                                              \
         item##_all != NULL && item##_next < item##_all + wmem_array_get_count(list) && (item = *item##_next) != NULL; \
         item##_next++)
/* NOLINTEND(bugprone-macro-parentheses) */

/*
 * Binary search. Sets the uint32_t variable `index` to the number of items, out of `count`, that satisfy `is_before`:
 * an expression that examines the item at `index`. Those items must precede all others.
 */
#define KAFKA_LOWER_BOUND(index, count, is_before)                                                                     \
    do {                                                                                                               \
        uint32_t low_ = 0;                                                                                             \
        for (uint32_t high_ = (count); low_ < high_;) {                                                                \
            (index) = low_ + (high_ - low_) / 2;                                                                       \
            if (is_before) {                                                                                           \
                low_ = (index) + 1;                                                                                    \
            } else {                                                                                                   \
                high_ = (index);                                                                                       \
            }                                                                                                          \
        }                                                                                                              \
        (index) = low_;                                                                                                \
    } while (0)

/* bsearch() comparator for items whose first member is a size_t offset. */
static inline int kafka_compare_offsets(const void *a, const void *b)
{
    const size_t *one = a;
    const size_t *other = b;

    return (*one > *other) - (*one < *other);
}

/*
 * Returns the item with the given offset, or NULL. Items are `size` bytes long, have a size_t offset as their first
 * member, and are sorted by it.
 */
static inline void *kafka_list_find(wmem_array_t *list, size_t offset, size_t size)
{
    return list != NULL
               ? bsearch(&offset, wmem_array_get_raw(list), wmem_array_get_count(list), size, kafka_compare_offsets)
               : NULL;
}

#endif
