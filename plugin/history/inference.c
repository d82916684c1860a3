/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the APIs and versions whose schema fits the response (wire/guess.h). If there are at most KAFKA_MAX_GUESSES,
 * drops those that contradict the versions in the connection's earlier requests, unless that would drop all. The
 * response is identified if exactly one candidate remains, and is decoded with that candidate's highest version.
 */
#include "history/inference.h"

#include <string.h>

#include "containers/hash.h"
#include "history/coverage.h"

uint64_t kafka_assumptions_made;

static uint64_t make_key(const struct kafka_pdu *pdu)
{
    return (uint64_t)pdu->frame << 32 | pdu->sequence;
}

/*
 * Drops candidates that contradict earlier requests, assuming that a client sticks to the versions it has used for an
 * API. If that would drop all candidates, none is dropped. Versions that parse identically remain one candidate.
 */
static void filter_by_seen_versions(const struct kafka_connection *connection, uint32_t frame,
                                    struct kafka_assumption *assumption)
{
    struct kafka_guess matches[KAFKA_MAX_GUESSES];
    size_t match_count = 0;

    for (size_t i = 0; i < assumption->count; i++) {
        const struct kafka_guess *guess = &assumption->guesses[i];
        uint32_t seen = kafka_connection_versions(connection, guess->api->key, frame);
        if (seen == 0 || (guess->versions & seen) != 0) {
            matches[match_count++] = *guess;
        }
    }
    if (match_count > 0) {
        memcpy(assumption->guesses, matches, match_count * sizeof *matches);
        assumption->count = match_count;
    }
}

bool kafka_is_unidentified(const struct kafka_connection *connection, const struct kafka_pdu *pdu)
{
    uint64_t key = make_key(pdu);
    const struct kafka_assumption *assumption =
        connection->assumptions != NULL ? wmem_map_lookup(connection->assumptions, &key) : NULL;

    bool has_lost_request = !pdu->is_early && !pdu->has_violation && connection->paired_frame != 0 &&
                            pdu->frame >= connection->paired_frame;

    return assumption != NULL && assumption->count != 1 && has_lost_request;
}

const struct kafka_assumption *kafka_infer_response(struct kafka_history *history, struct kafka_connection *connection,
                                                    const struct kafka_pdu *pdu, const struct kafka_cursor *bytes)
{
    uint64_t key = make_key(pdu);

    if (pdu->kind != KAFKA_PDU_RESPONSE || pdu->exchange != NULL) {
        return NULL;
    }
    if (connection->assumptions == NULL) {
        connection->assumptions = wmem_map_new(connection->scope, kafka_int64_hash, g_int64_equal);
    }
    struct kafka_assumption *assumption = wmem_map_lookup(connection->assumptions, &key);
    if (assumption == NULL) {
        assumption = wmem_new(connection->scope, struct kafka_assumption);
        assumption->key = key;
        kafka_assumptions_made++;
        assumption->count = 0;
        kafka_trials_begin(&connection->trials);
        if (kafka_trials_allow(&connection->trials)) {
            assumption->count = kafka_guess_response(bytes, assumption->guesses, KAFKA_MAX_GUESSES);
            /* In a capture of one direction, a segment may have hundreds of valid responses without requests. */
            kafka_trials_refund(&connection->trials);
        }
        (void)kafka_connection_end_trials(connection, pdu->frame);
        if (assumption->count <= KAFKA_MAX_GUESSES) {
            filter_by_seen_versions(connection, pdu->frame, assumption);
        }
        wmem_map_insert(connection->assumptions, &assumption->key, assumption);
        history->coverage->omitted[KAFKA_OMITTED_UNIDENTIFIED].count += kafka_is_unidentified(connection, pdu);
    }
    return assumption->count > 0 ? assumption : NULL;
}

bool kafka_response_api(const struct kafka_pdu *pdu, const struct kafka_assumption *assumption, int16_t *api_key,
                        int16_t *version)
{
    if (pdu->exchange != NULL) {
        *api_key = pdu->exchange->api_key;
        *version = pdu->exchange->api_version;
    } else if (assumption != NULL && assumption->count == 1) {
        *api_key = assumption->guesses[0].api->key;
        *version = kafka_guess_max_version(&assumption->guesses[0]);
    } else {
        return false;
    }
    return true;
}
