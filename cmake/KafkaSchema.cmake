# SPDX-License-Identifier: GPL-2.0-or-later
# The target kafka_schema compiles the schema to KAFKA_GENERATED_WIRE_SOURCES, KAFKA_GENERATED_VIEW_SOURCES and the
# header schema/keys.h in KAFKA_GENERATED_DIR, and the advice of the findings to KAFKA_GENERATED_ADVICE.

# The tests prefer the system Python, for which Debian's pytest package is installed.
if(KAFKA_TESTS AND NOT DEFINED Python3_EXECUTABLE AND EXISTS /usr/bin/python3)
    set(Python3_EXECUTABLE /usr/bin/python3)
endif()
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

set(KAFKA_GENERATED_DIR "${CMAKE_BINARY_DIR}/generated")
set(
    KAFKA_GENERATED_WIRE_SOURCES
    "${KAFKA_GENERATED_DIR}/schema_data.c" "${KAFKA_GENERATED_DIR}/errors_data.c"
    "${KAFKA_GENERATED_DIR}/password_configs_data.c" "${KAFKA_GENERATED_DIR}/privacy_data.c"
    "${KAFKA_GENERATED_DIR}/removed_data.c")
set(KAFKA_GENERATED_VIEW_SOURCES "${KAFKA_GENERATED_DIR}/display_data.c" "${KAFKA_GENERATED_DIR}/values_data.c")

file(
    GLOB_RECURSE KAFKA_SCHEMA_FILES CONFIGURE_DEPENDS
    "${CMAKE_CURRENT_SOURCE_DIR}/schema/*"
    "${CMAKE_CURRENT_SOURCE_DIR}/tools/schema/*.py")
file(MAKE_DIRECTORY "${KAFKA_GENERATED_DIR}")
add_custom_command(
    OUTPUT ${KAFKA_GENERATED_WIRE_SOURCES} ${KAFKA_GENERATED_VIEW_SOURCES} "${KAFKA_GENERATED_DIR}/schema/keys.h"
    COMMAND "${CMAKE_COMMAND}" -E env PYTHONDONTWRITEBYTECODE=1
            "${Python3_EXECUTABLE}" -m tools.schema.compile
            --schema "${CMAKE_CURRENT_SOURCE_DIR}/schema"
            --keys-out "${KAFKA_GENERATED_DIR}/schema/keys.h"
            --schema-out "${KAFKA_GENERATED_DIR}/schema_data.c"
            --display-out "${KAFKA_GENERATED_DIR}/display_data.c"
            --errors-out "${KAFKA_GENERATED_DIR}/errors_data.c"
            --password-configs-out "${KAFKA_GENERATED_DIR}/password_configs_data.c"
            --privacy-out "${KAFKA_GENERATED_DIR}/privacy_data.c"
            --removed-out "${KAFKA_GENERATED_DIR}/removed_data.c"
            --values-out "${KAFKA_GENERATED_DIR}/values_data.c"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
    DEPENDS ${KAFKA_SCHEMA_FILES}
    COMMENT "Compiling the schema"
    VERBATIM)
if(KAFKA_ANALYZER)
    set(KAFKA_GENERATED_ADVICE "${KAFKA_GENERATED_DIR}/advice_data.c")
    add_custom_command(
        OUTPUT "${KAFKA_GENERATED_ADVICE}"
        BYPRODUCTS "${KAFKA_GENERATED_DIR}/advice_ids.h"
        COMMAND "${Python3_EXECUTABLE}" -B -m tools.advice "${KAFKA_GENERATED_DIR}"
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
        DEPENDS plugin/analyzer/findings/advice.ini tools/advice.py
        COMMENT "Compiling the advice"
        VERBATIM)
endif()
# A single target owns the commands, so that parallel builds do not run them twice.
add_custom_target(
    kafka_schema DEPENDS ${KAFKA_GENERATED_WIRE_SOURCES} ${KAFKA_GENERATED_VIEW_SOURCES} ${KAFKA_GENERATED_ADVICE})
