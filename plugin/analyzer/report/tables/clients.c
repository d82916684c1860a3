/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/authentications.h"
#include "containers/hash.h"
#include "wire/partitions.h"
#include "wire/schema/removed.h"

enum {
    COLUMN_ADDRESS,
    COLUMN_CLIENT_ID,
    COLUMN_SOFTWARE,
    COLUMN_VERSION,
    COLUMN_MECHANISM,
    COLUMN_USER,
    COLUMN_RACK,
    COLUMN_BROKER_RACK,
    COLUMN_CONNECTIONS,
    COLUMN_REQUESTS,
    COLUMN_PEAK_RATE,
    COLUMN_BYTES,
    COLUMN_REMOVED,
    COLUMN_APIS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_SOFTWARE] = {"software", KAFKA_CELL_STRING, "Name of the client library", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_VERSION] = {"version", KAFKA_CELL_STRING, "Version of the client library", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_MECHANISM] = {"mechanism", KAFKA_CELL_STRING, "SASL mechanism", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_USER] = {"user", KAFKA_CELL_STRING, "SASL user name", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RACK] = {"rack", KAFKA_CELL_STRING, "Rack of the client", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_BROKER_RACK] = {"broker_rack", KAFKA_CELL_STRINGS, "Known racks of the brokers that the client connects to",
                            .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_CONNECTIONS] = {"connections", KAFKA_CELL_INTEGER, "Number of connections", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_REQUESTS] = {"requests", KAFKA_CELL_INTEGER, "Number of requests", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PEAK_RATE] = {"peak_rate", KAFKA_CELL_INTEGER, "Maximum request rate", .text = KAFKA_SHOW_IF_ROOM,
                          .unit = KAFKA_UNIT_REQUEST_RATE},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Total size of the requests", .text = KAFKA_SHOW_ALWAYS,
                      .unit = KAFKA_UNIT_BYTES},
    [COLUMN_REMOVED] = {"removed", KAFKA_CELL_STRINGS, "API versions in use that a later Kafka release removed",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_APIS] = {"apis", KAFKA_CELL_STRINGS,
                     "For each API, the versions used and the range that the broker supports",
                     .text = KAFKA_SHOW_NEVER},
};

/* The versions of an API that a client uses, and the range that the broker supports. */
struct versions {
    uint32_t used; /* bit n is set for version n */
    bool has_range;
    int16_t min_version;
    int16_t max_version;
};

/* The requests of one client. Strings belong to the capture state, and are NULL if unknown. */
struct client {
    const struct kafka_client *identity;
    const char *mechanism;
    const char *user;
    GHashTable *connections; /* set of struct kafka_connection */
    GArray *apis;            /* struct versions, by API key */
    uint64_t requests;
    uint64_t bytes;
    time_t second; /* Unix time of the latest request */
    uint64_t requests_in_second;
    uint64_t peak_rate;
};

struct clients {
    GHashTable *clients; /* struct kafka_client → struct client */
};

static void free_client(void *data)
{
    struct client *client = data;

    g_hash_table_destroy(client->connections);
    g_array_free(client->apis, TRUE);
    g_free(client);
}

static struct client *get_client(GHashTable *clients, struct kafka_client *identity)
{
    struct client *client = g_hash_table_lookup(clients, identity);

    if (client == NULL) {
        client = g_new0(struct client, 1);
        client->identity = identity;
        client->connections = g_hash_table_new(kafka_direct_hash, g_direct_equal);
        client->apis = g_array_new(FALSE, TRUE, sizeof(struct versions));
        g_array_set_size(client->apis, (unsigned)kafka_api_count);
        g_hash_table_insert(clients, identity, client);
    }
    return client;
}

/* Replaces `text`, unless `value` is NULL. */
static void update(const char **text, const char *value)
{
    if (value != NULL) {
        *text = value;
    }
}

/* State for reading an ApiVersions response. */
struct client_walk {
    struct client *client;
    struct versions *versions; /* of the most recent API key, or NULL */
};

static void on_leaf(void *context, const struct kafka_partition_ref *partition _U_, const struct kafka_leaf *leaf)
{
    struct client_walk *walk = context;
    struct client *client = walk->client;
    uint16_t path = leaf->field->path;

    if (path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_ApiKey) {
        bool is_known = kafka_api_find((int)leaf->integer) != NULL;
        walk->versions = is_known ? &g_array_index(client->apis, struct versions, leaf->integer) : NULL;
    } else if (path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_MinVersion && walk->versions != NULL) {
        walk->versions->min_version = (int16_t)leaf->integer;
    } else if (path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_MaxVersion && walk->versions != NULL) {
        walk->versions->max_version = (int16_t)leaf->integer;
        walk->versions->has_range = true;
    }
}

static void count_request(struct client *client, const struct kafka_tapped *message)
{
    const struct kafka_exchange *exchange = message->pdu->exchange;
    time_t second = message->pinfo->abs_ts.secs;

    if (kafka_api_find(exchange->api_key) != NULL && exchange->api_version >= 0 && exchange->api_version < 32) {
        g_array_index(client->apis, struct versions, exchange->api_key).used |= 1U << exchange->api_version;
    }
    client->requests++;
    client->bytes += message->bytes.limit - message->bytes.offset + KAFKA_LENGTH_SIZE;
    client->requests_in_second = second == client->second ? client->requests_in_second + 1 : 1;
    client->second = second;
    client->peak_rate = MAX(client->peak_rate, client->requests_in_second);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct clients *clients = run->state;
    const struct kafka_exchange *exchange = message->pdu->exchange;
    bool is_request = message->pdu->kind == KAFKA_PDU_REQUEST;
    struct kafka_body body;

    if (exchange == NULL || (!is_request && exchange->api_key != KAFKA_API_API_VERSIONS)) {
        return;
    }
    struct client *client = get_client(clients->clients, message->decoded->sender->client);
    if (is_request) {
        const struct kafka_authentication *authentication =
            kafka_authentications_find(message->connection->authentications, message->pdu->authentication);
        count_request(client, message);
        g_hash_table_add(client->connections, message->connection);
        update(&client->mechanism, authentication != NULL ? authentication->mechanism : NULL);
        update(&client->user, kafka_identity_name(message, KAFKA_IDENTITY_USER));
    } else if (kafka_tapped_body(message, &body)) {
        (void)kafka_walk_partitions(&body, on_leaf, &(struct client_walk){client, NULL});
    }
}

static int compare_clients(const void *a, const void *b)
{
    const struct kafka_client *left = ((const struct client *)a)->identity;
    const struct kafka_client *right = ((const struct client *)b)->identity;
    int order = g_strcmp0(left->address, right->address);

    return order != 0 ? order : g_strcmp0(left->id, right->id);
}

static void append_range(GString *text, int first, int last)
{
    g_string_append_printf(text, first != last ? "%d-%d" : "%d", first, last);
}

static void list_apis(const GArray *apis, struct kafka_elements *list)
{
    for (unsigned key = 0; key < apis->len; key++) {
        const struct versions *versions = &g_array_index(apis, struct versions, key);
        if (versions->used == 0) {
            continue;
        }
        GString *text = g_string_new(NULL);
        append_range(text, g_bit_nth_lsf(versions->used, -1), g_bit_nth_msf(versions->used, -1));
        if (versions->has_range) {
            g_string_append(text, " of ");
            append_range(text, versions->min_version, versions->max_version);
        }
        kafka_elements_add(list, NULL, "%s %s", kafka_apis[key].name, text->str);
        g_string_free(text, TRUE);
    }
}

static void list_removed_versions(const GArray *apis, struct kafka_elements *list)
{
    for (unsigned key = 0; key < apis->len; key++) {
        uint32_t used = g_array_index(apis, struct versions, key).used;
        for (int version = g_bit_nth_lsf(used, -1); version >= 0; version = g_bit_nth_lsf(used, version)) {
            const char *release = kafka_removed_in((int16_t)key, (int16_t)version);
            if (release != NULL) {
                kafka_elements_add(list, NULL, "%s v%d (removed in %s)", kafka_apis[key].name, version, release);
            }
        }
    }
}

static void list_broker_racks(const struct client *client, struct kafka_elements *list)
{
    const struct kafka_model *model = kafka_table_history()->model;
    GList *racks = g_hash_table_get_keys(client->connections);

    for (GList *item = racks; item != NULL; item = item->next) {
        const struct kafka_connection *connection = item->data;
        item->data = (void *)kafka_broker_rack(model, kafka_broker_of(model, &connection->broker).node);
    }
    racks = g_list_sort(g_list_remove_all(racks, NULL), (GCompareFunc)strcmp);
    for (const GList *item = racks; item != NULL; item = item->next) {
        if (item->prev == NULL || strcmp(item->prev->data, item->data) != 0) {
            kafka_elements_add(list, NULL, "%s", (const char *)item->data);
        }
    }
    g_list_free(racks);
}

static void add_row(void *data, void *context)
{
    const struct client *client = data;
    struct kafka_table_run *run = context;
    struct kafka_elements racks = {0};
    struct kafka_elements removed = {0};
    struct kafka_elements apis = {0};

    list_broker_racks(client, &racks);
    list_removed_versions(client->apis, &removed);
    list_apis(client->apis, &apis);
    const struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_ADDRESS] = kafka_cell_string(kafka_client_address(client->identity)),
        [COLUMN_CLIENT_ID] = kafka_cell_string(client->identity->id),
        [COLUMN_SOFTWARE] = kafka_cell_string(client->identity->software),
        [COLUMN_VERSION] = kafka_cell_string(client->identity->version),
        [COLUMN_MECHANISM] = kafka_cell_string(client->mechanism),
        [COLUMN_USER] = kafka_cell_string(client->user),
        [COLUMN_RACK] = kafka_cell_string(client->identity->rack),
        [COLUMN_BROKER_RACK] = kafka_cell_strings(&racks),
        [COLUMN_CONNECTIONS] = kafka_cell_integer(g_hash_table_size(client->connections)),
        [COLUMN_REQUESTS] = kafka_cell_integer((int64_t)client->requests),
        [COLUMN_PEAK_RATE] = kafka_cell_integer((int64_t)client->peak_rate),
        [COLUMN_BYTES] = kafka_cell_integer((int64_t)client->bytes),
        [COLUMN_REMOVED] = kafka_cell_strings(&removed),
        [COLUMN_APIS] = kafka_cell_strings(&apis),
    };
    kafka_run_add_row(run, row);
    kafka_elements_clear(&racks);
    kafka_elements_clear(&removed);
    kafka_elements_clear(&apis);
}

static void finish(struct kafka_table_run *run)
{
    struct clients *clients = run->state;

    kafka_run_add_sorted(run, clients->clients, compare_clients, add_row);
}

static void init(struct kafka_table_run *run)
{
    struct clients *clients = run->state;

    clients->clients = g_hash_table_new_full(kafka_direct_hash, g_direct_equal, NULL, free_client);
}

static void clear(struct kafka_table_run *run)
{
    struct clients *clients = run->state;

    g_hash_table_destroy(clients->clients);
}

const struct kafka_table kafka_clients_table = {
    .name = "kafka,clients",
    .title = "Clients",
    .columns = columns,
    .column_count = array_length(columns),
    .state_size = sizeof(struct clients),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
