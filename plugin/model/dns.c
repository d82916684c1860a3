/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/dns.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "model/strings.h"

/* Bounds the queries, and the entries of the index. */
#define MAX_ITEMS 262144

/* The buffer has buckets by first label, so that a new name scans only one, and a busy name displaces few others. */
#define BUCKETS     128
#define BUCKET_SIZE 128

/* Within this time, the same question is a copy or a concurrent lookup, and another one continues the search list. */
#define MAX_PAUSE (200 * KAFKA_MILLISECOND)

/* Stub resolvers retry after 1 to 10 s. Some keep the ID, and others, such as Go's, do not. */
#define MIN_TIMEOUT (900 * KAFKA_MILLISECOND)
#define MAX_TIMEOUT (11000 * KAFKA_MILLISECOND)

/* The source of queries to a local resolver, and of connections to a loopback address. */
static const struct kafka_endpoint local_host = {{127, 0, 0, 1}, 4, 0};

struct kafka_dns_bucket {
    unsigned oldest;
    struct kafka_dns_datagram *slots[BUCKET_SIZE]; /* each is followed by its bytes; NULL if empty */
};

/* What the index has about a host, under one of three keys. The unused members of the key are zero. */
struct entry {
    struct key {
        struct kafka_endpoint host;
        const struct kafka_hostname *name;
        uint64_t question; /* fingerprint of the full name and the type */
        struct kafka_endpoint address;
    } key;
    struct kafka_lookups *lookups;       /* of `name` */
    struct kafka_dns_query *query;       /* the latest with `question`, or the latest that got `address` */
    const struct kafka_dns_query *rival; /* an earlier one that got `address` for another name */
};

static unsigned hash_key(const void *data)
{
    const struct key *key = data;

    return KAFKA_HASH_WORDS(kafka_endpoint_hash(&key->host), (uintptr_t)key->name, key->question,
                            kafka_endpoint_hash(&key->address));
}

static gboolean keys_equal(const void *one, const void *other)
{
    const struct key *a = one;
    const struct key *b = other;

    return kafka_endpoints_equal(&a->host, &b->host) && a->name == b->name && a->question == b->question &&
           kafka_endpoints_equal(&a->address, &b->address);
}

struct kafka_dns *kafka_dns_new(wmem_allocator_t *scope, uint64_t *dropped)
{
    struct kafka_dns *dns = wmem_new0(scope, struct kafka_dns);

    dns->scope = scope;
    dns->dropped = dropped;
    dns->names = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    dns->index = wmem_map_new(scope, hash_key, keys_equal);
    return dns;
}

static struct entry *get_entry(const struct kafka_dns *dns, struct key key)
{
    struct entry *entry = wmem_map_lookup(dns->index, &key);

    if (entry == NULL) {
        entry = wmem_memdup(dns->scope, &(struct entry){.key = key}, sizeof *entry);
        wmem_map_insert(dns->index, &entry->key, entry);
    }
    return entry;
}

static bool is_full(const struct kafka_dns *dns)
{
    return MAX(dns->query_count, wmem_map_size(dns->index)) >= MAX_ITEMS;
}

static bool is_recent(const struct kafka_frame_time *event, const struct kafka_frame_time *now, int64_t limit)
{
    return event->frame != 0 && kafka_time_between(&event->time, &now->time) < limit;
}

/* Returns whether a query, which may be NULL, has just failed, so that the host may try its next search domain. */
static bool has_just_failed(const struct kafka_dns_query *query, const struct kafka_frame_time *now)
{
    return query != NULL && query->result != KAFKA_DNS_ADDRESS && is_recent(&query->answered, now, MAX_PAUSE);
}

/* Adds a query for the name in `key`. `same` is the host's previous query with this question, or NULL. */
static struct kafka_dns_query *add_query(struct kafka_dns *dns, struct key key,
                                         const struct kafka_dns_question *question,
                                         const struct kafka_dns_datagram *datagram, const struct kafka_dns_query *same)
{
    struct entry *entry = get_entry(dns, key);
    struct kafka_dns_query *query = wmem_new(dns->scope, struct kafka_dns_query);

    if (entry->lookups == NULL) {
        entry->lookups =
            wmem_memdup(dns->scope, &(struct kafka_lookups){key.name, .host = key.host}, sizeof *entry->lookups);
        kafka_list_add(&dns->lookups, dns->scope, (const void *)&entry->lookups, sizeof(void *));
    }
    struct kafka_dns_query *previous = entry->lookups->latest[question->is_ipv6];
    bool continues =
        has_just_failed(previous, &datagram->at) && (same == NULL || same->sent.frame < previous->first->sent.frame);
    *query = (struct kafka_dns_query){
        .lookups = entry->lookups,
        .resolver = kafka_without_port(question->is_response ? datagram->source : datagram->destination),
        .sent = datagram->at,
        .last_sent = datagram->at,
        .listed_since = kafka_hostname_listed_since(key.name),
        .first = query,
        .steps = 1,
        .id = question->id,
        .is_ipv6 = question->is_ipv6,
        .is_exact = strcmp(question->name, key.name->text) == 0,
        .is_for_leader = key.name->led_frame > key.name->left.frame,
    };
    /* Continue the search. GCC 14.2 miscompiles this as a conditional expression (docs/porting.md). */
    if (continues) {
        query->first = previous->first;
        query->steps = previous->steps + 1;
        query->has_retries = previous->has_retries;
    }
    if (previous != NULL && previous->answered.frame == 0 && is_recent(&previous->sent, &datagram->at, MAX_PAUSE)) {
        previous->successor = query;
        query->is_successor = true;
    }
    entry->lookups->latest[question->is_ipv6] = query;
    kafka_list_add(&entry->lookups->queries, dns->scope, (const void *)&query, sizeof(void *));
    dns->query_count++;
    return query;
}

/* Returns whether a query, which may be NULL, has its host's latest addresses for the name. */
static bool is_current(const struct kafka_dns_query *query)
{
    return query != NULL && query->lookups->resolved[query->is_ipv6] == query;
}

/*
 * Stores a response in its query, and indexes the query by each address, so that a connection can be traced to the
 * name. The query that had the address before is kept as `rival` if it is still current.
 */
static void set_answer(const struct kafka_dns *dns, struct kafka_dns_query *query,
                       const struct kafka_dns_datagram *datagram)
{
    const struct kafka_dns_answer answer = kafka_dns_read_answer(datagram->bytes, datagram->size, query->is_ipv6);

    /* A host may ask several resolvers at once, and use the one that knows the name. */
    if (query->answered.frame != 0 && answer.count == 0) {
        return;
    }
    query->answered = datagram->at;
    query->result = answer.result;
    query->has_failed_over = query->retries > 0 && !kafka_addresses_equal(&query->resolver, &datagram->source);
    for (unsigned i = 0; i < answer.count; i++) {
        struct key key = {query->lookups->host, .address.length = query->is_ipv6 ? 16 : 4};
        memcpy(key.address.address, answer.addresses[i], key.address.length);
        if (kafka_endpoint_is_loopback(&key.address)) {
            key.host = local_host;
        }
        struct entry *entry = get_entry(dns, key);
        query->lookups->resolved[query->is_ipv6] = query;
        if (entry->query != query && is_current(entry->query)) {
            entry->rival = entry->query;
        }
        entry->query = query;
    }
}

static const struct kafka_hostname *find_name(const struct kafka_dns *dns, const char *text, size_t length)
{
    char key[KAFKA_HOST_SIZE];

    (void)g_strlcpy(key, text, MIN(length + 1, sizeof key));
    return wmem_map_lookup(dns->names, key);
}

const struct kafka_hostname *kafka_hostname_of(const struct kafka_dns *dns, const char *listener)
{
    const char *text = kafka_name_key(listener);
    const char *port = text != NULL ? strrchr(text, ':') : NULL;

    return port != NULL ? find_name(dns, text, (size_t)(port - text)) : NULL;
}

/*
 * Returns the longest broker name with which the question starts, since a resolver may append a search domain; or NULL.
 * Stops at a name whose lookup has just failed, because the host is then searching for that one.
 */
static const struct kafka_hostname *match_name(const struct kafka_dns *dns, struct kafka_endpoint host,
                                               const struct kafka_dns_question *question,
                                               const struct kafka_frame_time *now)
{
    const struct kafka_hostname *longest = NULL;

    for (const char *end = question->name; *end != '\0';) {
        end += 1 + strcspn(end + 1, ".");
        const struct key key = {host, .name = find_name(dns, question->name, (size_t)(end - question->name))};
        const struct entry *entry = key.name != NULL ? wmem_map_lookup(dns->index, &key) : NULL;
        const struct kafka_dns_query *resolved = entry != NULL ? entry->lookups->resolved[0] : NULL;
        /* If the host resolves "kafka" without a search, then "kafka.apache.org" is another name. */
        bool is_other = *end != '\0' && resolved != NULL && resolved->is_exact && resolved->steps == 1 &&
                        strchr(key.name->text, '.') == NULL;
        if (key.name != NULL && !is_other) {
            longest = key.name;
        }
        if (entry != NULL && has_just_failed(entry->lookups->latest[question->is_ipv6], now)) {
            break;
        }
    }
    return longest;
}

/* Returns whether a message with the same question may be a retry of `query`, or its response. */
static bool is_waiting(const struct kafka_dns_query *query, const struct kafka_dns_question *question,
                       const struct kafka_frame_time *now)
{
    if (query->answered.frame != 0 || !is_recent(&query->last_sent, now, MAX_TIMEOUT)) {
        return false;
    }
    if (query->id == question->id) {
        return true;
    }
    /* Otherwise, it may belong to a later lookup, and the response to this one was not captured. */
    if (question->is_response) {
        return query->retries > 0 || is_recent(&query->sent, now, MIN_TIMEOUT);
    }
    return query->successor == NULL || query->successor->answered.frame == 0;
}

/* Returns whether a message repeats a pending query, and comes too late to be a copy or a parallel lookup. */
static bool is_retry(const struct kafka_dns_query *pending, const struct kafka_dns_datagram *datagram,
                     const struct kafka_dns_question *question)
{
    if (question->is_response || datagram->is_quoted) {
        return false;
    }
    int64_t min_interval = pending->id == question->id ? MAX_PAUSE : MIN_TIMEOUT;
    return !is_recent(&pending->last_sent, &datagram->at, min_interval);
}

/*
 * Records a DNS message as a new query, a retry or a response. Returns false if it is not about a broker name that is
 * known so far.
 */
static bool track_message(struct kafka_dns *dns, const struct kafka_dns_datagram *datagram,
                          const struct kafka_dns_question *question)
{
    const struct kafka_frame_time *now = &datagram->at;
    const struct kafka_endpoint host =
        kafka_without_port(question->is_response ? datagram->destination : datagram->source);
    const struct kafka_hostname *name = match_name(dns, host, question, now);

    if (name == NULL) {
        return false;
    }
    if (is_full(dns)) {
        (*dns->dropped)++;
        return true;
    }
    uint64_t fingerprint = kafka_fingerprint(0, (const uint8_t *)question->name, strlen(question->name));
    struct entry *entry = get_entry(dns, (struct key){host, .question = fingerprint << 1 | question->is_ipv6});
    struct kafka_dns_query *same = entry->query;
    bool is_pending = same != NULL && is_waiting(same, question, now);
    /* A query may also be captured after its response. */
    bool is_copy = same != NULL && same->id == question->id && is_recent(&same->answered, now, MAX_PAUSE);

    if (!is_pending && !is_copy) {
        entry->query = add_query(dns, (struct key){host, .name = name}, question, datagram, same);
    } else if (is_pending && is_retry(same, datagram, question)) {
        same->retries++;
        same->has_retries = true;
        same->last_sent = *now;
        same->id = question->id;
    }
    entry->query->is_rejected |= datagram->is_quoted;
    if (question->is_response) {
        set_answer(dns, entry->query, datagram);
    }
    return true;
}

/* The hash has no seed, so that the same messages are displaced in every run. */
static struct kafka_dns_bucket *get_bucket(struct kafka_dns *dns, const char *name)
{
    if (dns->buckets == NULL) {
        dns->buckets = wmem_alloc0_array(dns->scope, struct kafka_dns_bucket, BUCKETS);
    }
    return &dns->buckets[kafka_fingerprint(0, (const uint8_t *)name, strcspn(name, ".")) % BUCKETS];
}

void kafka_dns_track(struct kafka_dns *dns, const struct kafka_dns_datagram *datagram)
{
    struct kafka_dns_question question;

    if (datagram->source.length == 0 || !kafka_dns_read_question(datagram->bytes, datagram->size, &question)) {
        return;
    }
    if (datagram->is_quoted && question.is_response) {
        return;
    }
    if (track_message(dns, datagram, &question)) {
        return;
    }
    /* Store the message, because its name may yet turn out to be a broker's. */
    struct kafka_dns_bucket *bucket = get_bucket(dns, question.name);
    size_t size = MIN(datagram->size, KAFKA_DNS_MAX_SIZE);
    struct kafka_dns_datagram *copy = wmem_realloc(dns->scope, bucket->slots[bucket->oldest], sizeof *copy + size);
    *copy = *datagram;
    copy->size = size;
    copy->bytes = memcpy(copy + 1, datagram->bytes, size);
    bucket->slots[bucket->oldest] = copy;
    bucket->oldest = (bucket->oldest + 1) % BUCKET_SIZE;
}

struct kafka_hostname *kafka_hostname_get(struct kafka_dns *dns, const char *text)
{
    struct kafka_hostname *name = wmem_map_lookup(dns->names, text);
    struct kafka_dns_question question;

    if (name != NULL) {
        return name;
    }
    name = wmem_memdup(dns->scope, &(struct kafka_hostname){.text = text}, sizeof *name);
    wmem_map_insert(dns->names, wmem_strdup(dns->scope, text), name);
    struct kafka_dns_bucket *bucket = get_bucket(dns, text);
    for (unsigned i = 0; i < BUCKET_SIZE; i++) {
        struct kafka_dns_datagram **slot = &bucket->slots[(bucket->oldest + i) % BUCKET_SIZE];
        if (*slot != NULL && kafka_dns_read_question((*slot)->bytes, (*slot)->size, &question) &&
            g_str_has_prefix(question.name, text) && track_message(dns, *slot, &question)) {
            wmem_free(dns->scope, *slot);
            *slot = NULL;
        }
    }
    return name;
}

/* Names that have been listed together share `latest_frame`, so each listener of each cluster has its own. */
void kafka_hostnames_list(const struct kafka_dns *dns, wmem_array_t *names, const struct kafka_frame_time *at)
{
    uint32_t *latest = NULL;

    KAFKA_FOR_EACH (const struct kafka_hostname, name, names) {
        if (latest == NULL) {
            latest = name->latest_frame;
        }
    }
    uint32_t previous = latest != NULL ? *latest : 0;
    KAFKA_FOR_EACH (struct kafka_hostname, name, names) {
        if (name->listed.frame == 0 || name->listed.frame < previous) {
            name->listed_since = at->frame;
            name->has_returned = previous != 0;
            name->left = name->listed;
            name->left_led_frame = name->led_frame;
        }
        if (latest == NULL) {
            latest = wmem_new(dns->scope, uint32_t);
        }
        *latest = at->frame;
        name->latest_frame = latest;
        name->listed = *at;
    }
}

/*
 * Returns the current query in which the key's host resolved `name` to the key's address, or NULL. If `name` is NULL,
 * the address must belong to only one name.
 */
static const struct kafka_dns_query *find_answer(const struct kafka_dns *dns, struct key key,
                                                 const struct kafka_hostname *name)
{
    const struct entry *entry = is_full(dns) ? NULL : wmem_map_lookup(dns->index, &key);

    if (entry == NULL) {
        return NULL;
    }
    if (name == NULL) {
        /* The address must belong to only one name. */
        return is_current(entry->query) && !is_current(entry->rival) ? entry->query : NULL;
    }
    const struct kafka_dns_query *query = entry->query->lookups->name == name ? entry->query : entry->rival;
    return is_current(query) && query->lookups->name == name ? query : NULL;
}

const struct kafka_dns_query *kafka_dns_find_answer(const struct kafka_dns *dns, const struct kafka_endpoint *host,
                                                    const struct kafka_endpoint *server,
                                                    const struct kafka_hostname *name)
{
    const struct kafka_endpoint address = kafka_without_port(*server);
    const struct kafka_dns_query *own =
        find_answer(dns, (struct key){kafka_without_port(*host), .address = address}, name);
    const struct kafka_dns_query *local = find_answer(dns, (struct key){local_host, .address = address}, name);

    return own == NULL || (local != NULL && local->answered.frame > own->answered.frame) ? local : own;
}
