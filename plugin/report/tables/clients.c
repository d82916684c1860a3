/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/tables/tables.h"

#include "history/authentications.h"
#include "containers/hash.h"
#include "history/fetch/racks.h"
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
                          .unit = "requests per second"},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Total size of the requests", .text = KAFKA_SHOW_IF_ROOM,
                      .unit = "bytes"},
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

/* Requests from one address with one client ID. */
struct client {
    char *address;
    char *client_id;
    char *software;
    char *version;
    char *mechanism;
    char *user;
    char *rack;
    GHashTable *connections; /* set of struct kafka_connection */
    GArray *apis;            /* struct versions, by API key */
    uint64_t requests;
    uint64_t bytes;
    time_t second; /* Unix time of the latest request */
    uint64_t requests_in_second;
    uint64_t peak_rate;
};

struct clients {
    GHashTable *clients; /* client key → struct client */
    GHashTable *racks;   /* broker ID → rack */
    /* Schema fields of ApiVersions responses. */
    const struct kafka_field *api_key;
    const struct kafka_field *min_version;
    const struct kafka_field *max_version;
};

static void free_client(void *data)
{
    struct client *client = data;

    g_free(client->address);
    g_free(client->client_id);
    g_free(client->software);
    g_free(client->version);
    g_free(client->mechanism);
    g_free(client->user);
    g_free(client->rack);
    g_hash_table_destroy(client->connections);
    g_array_free(client->apis, TRUE);
    g_free(client);
}

static struct client *get_client(GHashTable *clients, const struct kafka_tapped *message)
{
    const char *key = kafka_client_key(message);
    struct client *client = g_hash_table_lookup(clients, key);

    if (client == NULL) {
        client = g_new0(struct client, 1);
        client->address = g_strdup(kafka_client_address(message));
        client->client_id = g_strdup(kafka_identity_name(message, KAFKA_IDENTITY_CLIENT_ID));
        client->connections = g_hash_table_new(kafka_direct_hash, g_direct_equal);
        client->apis = g_array_new(FALSE, TRUE, sizeof(struct versions));
        g_array_set_size(client->apis, (unsigned)kafka_api_count);
        g_hash_table_insert(clients, g_strdup(key), client);
    }
    return client;
}

/* Replaces `text` with a copy of `value`, unless that is NULL. */
static void update(char **text, const char *value)
{
    if (value != NULL && g_strcmp0(*text, value) != 0) {
        g_free(*text);
        *text = g_strdup(value);
    }
}

struct client_walk {
    const struct kafka_tapped *message;
    const struct kafka_cursor *bytes;
    struct clients *clients;
    struct client *client;     /* NULL for an assumed response */
    struct versions *versions; /* of the most recent API key, or NULL */
};

static char **attribute_for(const struct client_walk *walk, enum kafka_meaning meaning)
{
    switch (meaning) {
    case KAFKA_MEANING_SOFTWARE_NAME:
        return &walk->client->software;
    case KAFKA_MEANING_SOFTWARE_VERSION:
        return &walk->client->version;
    default:
        return NULL;
    }
}

static void on_request_leaf(void *context, const struct kafka_partition_ref *partition _U_,
                            const struct kafka_leaf *leaf)
{
    const struct client_walk *walk = context;
    char **text = attribute_for(walk, leaf->field->meaning);

    if (text != NULL && leaf->value.length > 0 && leaf->value.offset + leaf->value.length <= walk->bytes->captured) {
        update(text, kafka_name_text(walk->message, walk->bytes->data + leaf->value.offset, leaf->value.length));
    }
}

/* Collects supported versions. */
static void on_response_leaf(void *context, const struct kafka_partition_ref *partition _U_,
                             const struct kafka_leaf *leaf)
{
    struct client_walk *walk = context;
    const struct clients *clients = walk->clients;

    if (leaf->field == clients->api_key) {
        bool is_known = walk->client != NULL && kafka_api_find((int)leaf->integer) != NULL;
        walk->versions = is_known ? &g_array_index(walk->client->apis, struct versions, leaf->integer) : NULL;
    } else if (leaf->field == clients->min_version && walk->versions != NULL) {
        walk->versions->min_version = (int16_t)leaf->integer;
    } else if (leaf->field == clients->max_version && walk->versions != NULL) {
        walk->versions->max_version = (int16_t)leaf->integer;
        walk->versions->has_range = true;
    }
}

static void on_rack(void *context, int32_t broker, struct kafka_name rack)
{
    const struct client_walk *walk = context;
    const char *text = kafka_name_text(walk->message, rack.bytes, rack.length);

    if (walk->message->pdu->kind == KAFKA_PDU_REQUEST) {
        update(&walk->client->rack, text);
    } else {
        g_hash_table_insert(walk->clients->racks, GINT_TO_POINTER(broker), g_strdup(text));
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

static bool describes_brokers(int16_t api_key)
{
    return api_key == KAFKA_API_API_VERSIONS || api_key == KAFKA_API_METADATA || api_key == KAFKA_API_DESCRIBE_CLUSTER;
}

static void on_message(struct kafka_report *report, const struct kafka_tapped *message)
{
    struct clients *clients = report->state;
    const struct kafka_exchange *exchange = message->pdu->exchange;
    bool is_request = message->pdu->kind == KAFKA_PDU_REQUEST;
    struct kafka_body body;

    if (is_request ? exchange == NULL : !describes_brokers(kafka_tapped_api_key(message))) {
        return;
    }
    struct client *client = exchange != NULL ? get_client(clients->clients, message) : NULL;
    struct client_walk walk = {.message = message, .bytes = &body.cursor, .clients = clients, .client = client};
    if (is_request) {
        const struct kafka_authentication *authentication =
            kafka_authentications_find(message->connection->authentications, message->pdu->authentication);
        count_request(client, message);
        g_hash_table_add(client->connections, message->connection);
        update(&client->mechanism, authentication != NULL ? authentication->mechanism : NULL);
        update(&client->user, kafka_identity_name(message, KAFKA_IDENTITY_USER));
    }
    /* Software and rack do not change between requests. */
    if ((!is_request || exchange->is_first_of_version) && kafka_tapped_body(message, &body)) {
        (void)kafka_walk_partitions(&body, is_request ? on_request_leaf : on_response_leaf, &walk);
        kafka_each_rack(&body, on_rack, &walk);
    }
}

static int compare_clients(const void *a, const void *b)
{
    const struct client *left = a;
    const struct client *right = b;
    int order = strcmp(left->address, right->address);

    return order != 0 ? order : g_strcmp0(left->client_id, right->client_id);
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
                kafka_elements_add(list, NULL, "%s %d in %s", kafka_apis[key].name, version, release);
            }
        }
    }
}

static void list_broker_racks(const struct clients *clients, const struct client *client, struct kafka_elements *list)
{
    GList *racks = g_hash_table_get_keys(client->connections);

    for (GList *item = racks; item != NULL; item = item->next) {
        const struct kafka_connection *connection = item->data;
        int32_t id = kafka_broker_handle_resolve(kafka_broker_handle(&connection->broker))->id;
        item->data = id >= 0 ? g_hash_table_lookup(clients->racks, GINT_TO_POINTER(id)) : NULL;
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
    struct kafka_report *report = context;
    struct kafka_elements racks = {0};
    struct kafka_elements removed = {0};
    struct kafka_elements apis = {0};

    list_broker_racks(report->state, client, &racks);
    list_removed_versions(client->apis, &removed);
    list_apis(client->apis, &apis);
    const struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_ADDRESS] = kafka_cell_string(client->address),
        [COLUMN_CLIENT_ID] = kafka_cell_string(client->client_id),
        [COLUMN_SOFTWARE] = kafka_cell_string(client->software),
        [COLUMN_VERSION] = kafka_cell_string(client->version),
        [COLUMN_MECHANISM] = kafka_cell_string(client->mechanism),
        [COLUMN_USER] = kafka_cell_string(client->user),
        [COLUMN_RACK] = kafka_cell_string(client->rack),
        [COLUMN_BROKER_RACK] = kafka_cell_strings(&racks),
        [COLUMN_CONNECTIONS] = kafka_cell_integer(g_hash_table_size(client->connections)),
        [COLUMN_REQUESTS] = kafka_cell_integer((int64_t)client->requests),
        [COLUMN_PEAK_RATE] = kafka_cell_integer((int64_t)client->peak_rate),
        [COLUMN_BYTES] = kafka_cell_integer((int64_t)client->bytes),
        [COLUMN_REMOVED] = kafka_cell_strings(&removed),
        [COLUMN_APIS] = kafka_cell_strings(&apis),
    };
    kafka_report_add_row(report, row);
    kafka_elements_clear(&racks);
    kafka_elements_clear(&removed);
    kafka_elements_clear(&apis);
}

static void finish(struct kafka_report *report)
{
    struct clients *clients = report->state;

    kafka_report_add_sorted(report, clients->clients, compare_clients, add_row);
}

static void init(struct kafka_report *report)
{
    struct clients *clients = report->state;
    const struct kafka_message *versions = kafka_apis[KAFKA_API_API_VERSIONS].response;

    clients->clients = g_hash_table_new_full(kafka_str_hash, g_str_equal, g_free, free_client);
    clients->racks = g_hash_table_new_full(kafka_direct_hash, g_direct_equal, NULL, g_free);
    clients->api_key = kafka_field_at(versions, "ApiKeys.ApiKey");
    clients->min_version = kafka_field_at(versions, "ApiKeys.MinVersion");
    clients->max_version = kafka_field_at(versions, "ApiKeys.MaxVersion");
}

static void clear(struct kafka_report *report)
{
    struct clients *clients = report->state;

    g_hash_table_destroy(clients->clients);
    g_hash_table_destroy(clients->racks);
}

const struct kafka_table kafka_clients_table = {
    .name = "kafka,clients",
    .title = "Clients",
    .dialog_order = "address client_id software version connections requests peak_rate bytes",
    .columns = columns,
    .column_count = array_length(columns),
    .state_size = sizeof(struct clients),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
