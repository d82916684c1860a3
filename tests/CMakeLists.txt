# SPDX-License-Identifier: GPL-2.0-or-later
# Unit tests (unit/<layer>/test_*.c, one cmocka program each), fuzz targets (fuzz/fuzz_*.c) and Python suites. Every
# directory that contains test_*.py is one suite: stream/framing/ is the test pytest-stream-framing.

# Missing test dependencies must not prevent building the plugin.
if(NOT KAFKA_FUZZ)
    pkg_check_modules(CMOCKA IMPORTED_TARGET cmocka)
    if(CMOCKA_FOUND)
        file(GLOB KAFKA_UNIT_TESTS CONFIGURE_DEPENDS unit/*/test_*.c)
    else()
        message(STATUS "No unit tests: they need cmocka (on Debian and Ubuntu: libcmocka-dev)")
    endif()
    foreach(source IN LISTS KAFKA_UNIT_TESTS)
        get_filename_component(name "${source}" NAME_WE)
        add_executable(${name} "${source}")
        target_include_directories(${name} PRIVATE unit)
        target_link_libraries(${name} PRIVATE kafka_analyzer kafka_compiler PkgConfig::CMOCKA)
        add_test(NAME ${name} COMMAND ${name})
        set_tests_properties(
            ${name} PROPERTIES LABELS unit TIMEOUT 120 ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=1)
    endforeach()
endif()

# Prints Avro values as JSON. tests/wire/avro compares the output with fastavro's.
if(NOT KAFKA_FUZZ)
    add_executable(dump_avro wire/avro/dump_avro.c)
    target_link_libraries(dump_avro PRIVATE kafka_wire kafka_compiler)
endif()

# Dumps a record set as parsed by plugin/wire. tests/wire/records compares the output with Kafka's.
if(NOT KAFKA_FUZZ)
    add_executable(dump_records wire/records/dump_records.c)
    target_link_libraries(dump_records PRIVATE kafka_wire kafka_compiler)
endif()

# Prints the events and the model for tests/history.
if(NOT KAFKA_FUZZ)
    add_executable(dump_model history/dump_model.c)
    target_link_libraries(dump_model PRIVATE kafka_history kafka_compiler)
endif()

# Prints Protobuf values as JSON for tests/wire/protobuf.
if(NOT KAFKA_FUZZ)
    add_executable(dump_protobuf wire/protobuf/dump_protobuf.c)
    target_link_libraries(dump_protobuf PRIVATE kafka_wire kafka_compiler)
endif()

# Runs the segment reader on corrupt files without the cost of starting tshark.
if(NOT KAFKA_FUZZ)
    add_executable(
        read_corrupt_segments segment/read_corrupt_segments.c ../plugin/segment/reader.c ../plugin/segment/source.c)
    target_include_directories(read_corrupt_segments SYSTEM PRIVATE "${Wireshark_INCLUDE_DIR}")
    target_link_libraries(read_corrupt_segments PRIVATE kafka_wire kafka_compiler wiretap wsutil PkgConfig::GLIB)
endif()

if(KAFKA_FUZZ)
    file(GLOB KAFKA_FUZZERS CONFIGURE_DEPENDS fuzz/fuzz_*.c)
    list(FILTER KAFKA_FUZZERS EXCLUDE REGEX "/fuzz_plugin[.]c$")
    foreach(source IN LISTS KAFKA_FUZZERS)
        get_filename_component(name "${source}" NAME_WE)
        add_executable(${name} "${source}")
        target_link_libraries(${name} PRIVATE kafka_analyzer kafka_compiler -fsanitize=fuzzer)
    endforeach()
    # This target takes the place of tshark, whose interface to libwireshark changes with each series.
    if(KAFKA_WIRESHARK_SERIES STREQUAL "4.0")
        add_executable(
            fuzz_plugin fuzz/fuzz_plugin.c fuzz/plugin/mutator.c fuzz/plugin/script.c fuzz/plugin/wireshark.c)
        target_link_libraries(
            fuzz_plugin PRIVATE kafka kafka_history kafka_compiler epan wiretap ${CMAKE_DL_LIBS} -fsanitize=fuzzer)
    else()
        set_target_properties(kafka PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
    return()
endif()

find_program(KAFKA_TSHARK tshark)
if(NOT KAFKA_TSHARK)
    message(STATUS "tshark was not found: only the unit tests are available")
    return()
endif()

# Without cmocka, decode the samples, so that a user who has only the build dependencies can still run a test.
# Wireshark ignores WIRESHARK_PLUGIN_DIR for root, so root tests the installed plugin.
if(NOT CMOCKA_FOUND)
    add_test(NAME samples COMMAND "${PROJECT_SOURCE_DIR}/.github/smoke-test.sh")
    set_tests_properties(samples PROPERTIES ENVIRONMENT "WIRESHARK_PLUGIN_DIR=${CMAKE_BINARY_DIR}/plugins")
endif()

# Forks tshark after initialization to save startup time. Like tshark, it is built without sanitizers.
add_library(fork_server MODULE common/fork_server.c)
set_target_properties(fork_server PROPERTIES PREFIX "" C_VISIBILITY_PRESET default)
target_link_libraries(fork_server PRIVATE ${CMAKE_DL_LIBS})

# Logs the subtree types (ett values) that the plugin uses.
add_library(subtree_types MODULE common/subtree_types.c)
set_target_properties(subtree_types PROPERTIES PREFIX "" C_VISIBILITY_PRESET default)
target_link_libraries(subtree_types PRIVATE ${CMAKE_DL_LIBS})

# Counts the bytes that Wireshark and the plugin allocate.
add_library(count_allocations MODULE common/count_allocations.c)
set_target_properties(count_allocations PROPERTIES PREFIX "" C_VISIBILITY_PRESET default)
target_link_libraries(count_allocations PRIVATE ${CMAKE_DL_LIBS} PkgConfig::GLIB)

# Preloaded libraries that exercise GUI-only features in tshark: conversation filters, Decode As and table dialogs.
foreach(name conversation_filters decode_as gui_state gui_stub two_dialogs)
    add_library(${name} MODULE common/${name}.c)
    set_target_properties(${name} PROPERTIES PREFIX "" C_VISIBILITY_PRESET default)
    target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/plugin")
    target_include_directories(${name} SYSTEM PRIVATE "${Wireshark_INCLUDE_DIR}" "${PROJECT_SOURCE_DIR}/cmake/fallback")
    target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS} epan PkgConfig::GLIB)
endforeach()

# kafka-pcap compiles its preload library itself. This target applies the project's warnings and clang-tidy to it.
if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
    add_library(preload OBJECT ../tools/kafka-pcap/kafka_pcap/record/preload.c)
    target_link_libraries(preload PRIVATE kafka_compiler)
endif()

# Only a build of the dissector alone links this file. The target lets clang-tidy check it in the full build.
add_library(disabled_analyzer OBJECT ../plugin/analyzer/disabled.c)
target_link_libraries(disabled_analyzer PRIVATE kafka_history kafka_compiler)

# Environment of the Python tests, documented in common/tshark.py.
set(KAFKA_TEST_ENVIRONMENT
    "TSHARK=${KAFKA_TSHARK}"
    "KAFKA_PLUGIN_DIR=${CMAKE_BINARY_DIR}/plugins"
    "KAFKA_BUILD_DIR=${CMAKE_BINARY_DIR}"
    "PYTHONHASHSEED=0"
    "PYTHONDONTWRITEBYTECODE="
    "PYTHONPYCACHEPREFIX=${CMAKE_BINARY_DIR}/pycache")
if(KAFKA_SANITIZE)
    # tshark is not built with AddressSanitizer, so the runtime must be preloaded. Leaks in tshark itself are
    # suppressed. The extcap programs are disabled because they hang under the preloaded runtime. The override gives
    # each of Wireshark's allocations its own block; otherwise an overrun stays inside a larger one, and is not seen.
    execute_process(
        COMMAND "${CMAKE_C_COMPILER}" -print-file-name=libasan.so
        OUTPUT_VARIABLE KAFKA_ASAN_RUNTIME OUTPUT_STRIP_TRAILING_WHITESPACE)
    set(KAFKA_NO_EXTCAP "${CMAKE_BINARY_DIR}/no-extcap")
    file(MAKE_DIRECTORY "${KAFKA_NO_EXTCAP}")
    string(
        CONCAT KAFKA_TSHARK_ENV
        "LD_PRELOAD=${KAFKA_ASAN_RUNTIME} ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1 "
        "UBSAN_OPTIONS=print_stacktrace=1 WIRESHARK_DEBUG_WMEM_OVERRIDE=simple G_DEBUG=fatal-criticals "
        "LSAN_OPTIONS=\"suppressions='${CMAKE_CURRENT_SOURCE_DIR}/common/leaks.supp':print_suppressions=0\" "
        "WIRESHARK_EXTCAP_DIR='${KAFKA_NO_EXTCAP}'")
    list(APPEND KAFKA_TEST_ENVIRONMENT "KAFKA_TSHARK_ENV=${KAFKA_TSHARK_ENV}" "KAFKA_TIME_FACTOR=6")
endif()

# Changing the build's own interpreter would regenerate the schema, and thus compile the plugin again.
set(KAFKA_TEST_PYTHON "${Python3_EXECUTABLE}" CACHE FILEPATH "Python interpreter with pytest")
file(GLOB_RECURSE KAFKA_PYTHON_TESTS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS test_*.py)

function(kafka_add_pytest name python labels)
    add_test(
        NAME ${name}
        COMMAND "${python}" -m pytest -q -p no:cacheprovider ${ARGN}
        WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
    set_tests_properties(${name} PROPERTIES ENVIRONMENT "${KAFKA_TEST_ENVIRONMENT}" LABELS "${labels}" TIMEOUT 3600)
    if(KAFKA_SANITIZE)
        # With the sweeps, the findings suite takes about an hour under the sanitizers.
        set_tests_properties(${name} PROPERTIES TIMEOUT 10800)
    endif()
endfunction()

# The smoke suite of ./test.sh --quick: fast tests of each layer. They are also part of their own suites, so they run
# only with ctest -C quick.
foreach(
    path
    project/structure project/docs host/test_registration.py wire/malformed/test_malformed.py
    wire/records/test_dissector_checks.py stream/framing/test_streams.py stream/heuristics/test_roles.py
    history/test_lag.py history/test_payloads.py history/test_schema_sources.py history/test_transactions.py
    view/captures/test_golden.py view/masking/test_escapes.py view/sasl/test_captures.py
    analyzer/report/test_tables.py analyzer/findings/test_cluster.py analyzer/findings/test_data.py
    segment/test_files.py)
    string(REGEX REPLACE "/(test_)?" "-" name "smoke/${path}")
    string(REPLACE ".py" "" name "${name}")
    kafka_add_pytest(${name} "${KAFKA_TEST_PYTHON}" smoke tests/${path} CONFIGURATIONS quick)
endforeach()

set(KAFKA_PYTHON_DIRS)
foreach(source IN LISTS KAFKA_PYTHON_TESTS)
    get_filename_component(directory "${source}" DIRECTORY)
    list(APPEND KAFKA_PYTHON_DIRS "${directory}")
endforeach()
list(REMOVE_DUPLICATES KAFKA_PYTHON_DIRS)
foreach(directory IN LISTS KAFKA_PYTHON_DIRS)
    string(REPLACE "/" "-" name "${directory}")
    string(REGEX MATCH "^[^/]+" layer "${directory}")
    set(python "${KAFKA_TEST_PYTHON}")
    if(layer STREQUAL "kafka_pcap")
        set(python "${CMAKE_BINARY_DIR}/venv/bin/python")
        if(KAFKA_SANITIZE OR "$ENV{KAFKA_SKIP_PCAP}" STREQUAL "1" OR NOT EXISTS "${python}")
            message(STATUS "Omitting pytest-${name} (see ./test.sh --help)")
            continue()
        endif()
    endif()
    if(name STREQUAL "kafka_pcap-browser" AND NOT "$ENV{KAFKA_SLOW}" STREQUAL "1")
        continue()
    endif()
    # The GUI is not built with the sanitizers, and leaks memory at exit.
    if(name STREQUAL "gui" AND (KAFKA_SANITIZE OR NOT "$ENV{KAFKA_SLOW}" STREQUAL "1"))
        continue()
    endif()
    # List the files, because a subdirectory is a separate suite.
    file(GLOB sources "${directory}/test_*.py")
    kafka_add_pytest(pytest-${name} "${python}" "python;${layer}" ${sources})
endforeach()

# Start the slowest suites first to shorten parallel runs.
set(cost 1000)
foreach(
    name
    kafka_pcap-browser kafka_pcap kafka_pcap-record kafka_pcap-redact analyzer-findings analyzer-report history
    view-captures wire-records wire-malformed stream-recovery stream-transport analyzer-report-overview stream-framing
    view-masking view-sasl wire-conformance)
    if(TEST pytest-${name})
        set_tests_properties(pytest-${name} PROPERTIES COST ${cost})
    endif()
    math(EXPR cost "${cost} - 1")
endforeach()
