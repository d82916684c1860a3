/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes identifying a frame without context, both as a request and as a response whose request was not captured. */
#include "fuzz.h"

#include <string.h>

#include "wire/fit.h"
#include "wire/guess.h"
#include "wire/plausible.h"
#include "wire/text/kind.h"

#define MAX_GUESSES 64

/* The plausibility check can only reject a fit, never change it otherwise. */
static void fit_as_request(const struct kafka_cursor *frame)
{
    enum kafka_fit fit = kafka_fit_request(frame);
    enum kafka_fit plausible = kafka_fit_request_strict(frame);

    REQUIRE(plausible == fit || plausible == KAFKA_FIT_NONE);
    REQUIRE(fit != KAFKA_FIT_COMPLETE || frame->captured == frame->limit);
    REQUIRE(!kafka_request_is_unambiguous(frame) ||
            plausible >= (kafka_request_has_client_id(frame) ? KAFKA_FIT_BODY_PREFIX : KAFKA_FIT_COMPLETE));
}

static void guess_as_response(const struct kafka_cursor *frame)
{
    struct kafka_guess guesses[MAX_GUESSES];
    struct kafka_guess first;
    size_t count = kafka_guess_response(frame, guesses, MAX_GUESSES);

    REQUIRE(kafka_guess_response(frame, &first, 1) == count);
    REQUIRE((count > 0) == (kafka_fit_any_response(frame, &(struct kafka_layout){0}) == KAFKA_FIT_COMPLETE));
    REQUIRE(count == 0 || (frame->captured == frame->limit && first.api == guesses[0].api));
    for (size_t i = 0; i < count && i < MAX_GUESSES; i++) {
        const struct kafka_api *api = guesses[i].api;
        REQUIRE(i == 0 || guesses[i - 1].api->key <= api->key);
        REQUIRE(i == 0 || guesses[i - 1].api != api || (guesses[i - 1].versions & guesses[i].versions) == 0);
        for (int16_t version = kafka_guess_min_version(&guesses[i]); version <= kafka_guess_max_version(&guesses[i]);
             version++) {
            bool is_guessed = (guesses[i].versions >> version & 1) != 0;
            REQUIRE(!is_guessed || kafka_versions_has(api->response->versions, version));
            REQUIRE(!is_guessed || kafka_fit_response_strict(frame, api, version) == KAFKA_FIT_COMPLETE);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor frame;

    if (!open_input(data, size, &frame)) {
        return 0;
    }
    uint8_t *copy = malloc(frame.captured > 0 ? frame.captured : 1);
    REQUIRE(copy != NULL);
    memcpy(copy, frame.data, frame.captured);
    frame.data = copy;
    fuzz_sink = kafka_is_text(copy, frame.captured);
    fit_as_request(&frame);
    guess_as_response(&frame);
    REQUIRE(frame.offset == 0);
    free(copy);
    return 0;
}
