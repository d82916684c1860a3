# SPDX-License-Identifier: GPL-2.0-or-later
cmake_minimum_required(VERSION 3.16)

project(
    wireshark-kafka
    VERSION 1.0.0
    DESCRIPTION "Wireshark plugin that decodes the Kafka protocol"
    LANGUAGES C)

option(KAFKA_INSTALL_USER_PLUGIN "Install into the personal plugin directory instead of the global one" OFF)
option(KAFKA_TESTS "Build the tests" ON)
option(KAFKA_WARNINGS_AS_ERRORS "Treat compiler warnings as errors" ON)
option(KAFKA_LTO "Use link-time optimization in optimized builds with GCC" ON)
option(KAFKA_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(KAFKA_FUZZ "Build the libFuzzer targets (needs clang)" OFF)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
if(KAFKA_WIRESHARK_ROOT)
    include(KafkaRelease)
else()
    include(KafkaWireshark)
    include(KafkaLibraries)
endif()
include(KafkaCompiler)
include(KafkaSchema)

# plugin/wire parses the wire format. It does not depend on Wireshark, so unit tests and fuzzers can link it alone.
file(GLOB_RECURSE KAFKA_WIRE_SOURCES CONFIGURE_DEPENDS plugin/wire/*.c)
add_library(kafka_wire STATIC EXCLUDE_FROM_ALL ${KAFKA_WIRE_SOURCES} ${KAFKA_GENERATED_WIRE_SOURCES})
add_dependencies(kafka_wire kafka_schema)
set_target_properties(kafka_wire PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_include_directories(kafka_wire PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/plugin" "${KAFKA_GENERATED_DIR}")
target_link_libraries(kafka_wire PUBLIC kafka_libraries PRIVATE kafka_compiler)

# The layers that keep state across messages need wsutil (wmem, nstime) but not epan, so unit tests and fuzzers can
# link them too.
file(
    GLOB_RECURSE KAFKA_HISTORY_SOURCES CONFIGURE_DEPENDS
    plugin/net/*.c plugin/model/*.c plugin/history/*.c plugin/analyzer/measure/*.c plugin/payload/*.c plugin/analyzer/redact/*.c
    plugin/analyzer/findings/*.c plugin/containers/*.c)
list(APPEND KAFKA_HISTORY_SOURCES "${KAFKA_GENERATED_ADVICE}")
add_library(kafka_history STATIC EXCLUDE_FROM_ALL ${KAFKA_HISTORY_SOURCES})
set_target_properties(kafka_history PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_include_directories(kafka_history SYSTEM PUBLIC "${Wireshark_INCLUDE_DIR}")
target_link_libraries(kafka_history PUBLIC kafka_wire wsutil PkgConfig::GLIB PRIVATE kafka_compiler)

# The fuzzers need only the two libraries above.
if(NOT KAFKA_FUZZ)
    # Wireshark on macOS looks in "4-6" rather than "4.6". The installer of a release archive handles that itself.
    set(KAFKA_SERIES_DIR "${KAFKA_WIRESHARK_SERIES}")
    if(APPLE AND NOT KAFKA_WIRESHARK_ROOT)
        string(REPLACE . - KAFKA_SERIES_DIR "${KAFKA_SERIES_DIR}")
    endif()

    # The dissector plugin. The output directory is laid out for use as WIRESHARK_PLUGIN_DIR.
    file(
        GLOB_RECURSE KAFKA_PLUGIN_SOURCES CONFIGURE_DEPENDS
        plugin/plugin.c plugin/view/*.c plugin/analyzer/report/*.c plugin/analyzer/marks.c plugin/analyzer/redaction.c plugin/segment/*.c plugin/stream/*.c plugin/host/*.c)
    add_library(kafka MODULE ${KAFKA_PLUGIN_SOURCES} ${KAFKA_GENERATED_VIEW_SOURCES})
    if(KAFKA_USES_LTO)
        # Compile the libraries' sources in, so that link-time optimization covers them but not every test program.
        target_sources(kafka PRIVATE ${KAFKA_HISTORY_SOURCES} ${KAFKA_WIRE_SOURCES} ${KAFKA_GENERATED_WIRE_SOURCES})
        set_target_properties(kafka_history kafka_wire PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
    else()
        target_link_libraries(kafka PRIVATE kafka_history)
    endif()
    add_dependencies(kafka kafka_schema)
    set_target_properties(
        kafka PROPERTIES
        PREFIX ""
        LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/plugins/${KAFKA_SERIES_DIR}/epan")
    target_include_directories(kafka PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/plugin" "${KAFKA_GENERATED_DIR}")
    target_compile_definitions(kafka PRIVATE KAFKA_PLUGIN_VERSION="${PROJECT_VERSION}")
    if(KAFKA_TESTS)
        set_source_files_properties(plugin/host/work_counts.c PROPERTIES COMPILE_DEFINITIONS KAFKA_TEST_HOOKS)
    endif()
    target_link_libraries(kafka PRIVATE kafka_libraries kafka_compiler kafka_module epan wiretap wsutil PkgConfig::GLIB)

    # A separate wiretap plugin provides the log segment reader to capinfos, editcap and mergecap, which do not load
    # dissector plugins.
    add_library(kafka_segment MODULE plugin/wiretap.c plugin/segment/reader.c plugin/segment/source.c)
    set_target_properties(
        kafka_segment PROPERTIES
        PREFIX ""
        LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/plugins/${KAFKA_SERIES_DIR}/wiretap")
    target_include_directories(kafka_segment PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/plugin")
    target_include_directories(kafka_segment SYSTEM PRIVATE "${Wireshark_INCLUDE_DIR}")
    target_compile_definitions(kafka_segment PRIVATE KAFKA_PLUGIN_VERSION="${PROJECT_VERSION}")
    target_link_libraries(
        kafka_segment PRIVATE kafka_wire kafka_compiler kafka_module wiretap wsutil PkgConfig::GLIB)

    # Cached so that scripts can read it. Debian's Wireshark package provides an absolute path.
    set(KAFKA_SYSTEM_PLUGIN_DIR "${Wireshark_PLUGIN_INSTALL_DIR}" CACHE INTERNAL "Global plugin directory")
    set(KAFKA_USER_PLUGIN_DIR "$ENV{HOME}/.local/lib/wireshark/plugins/${KAFKA_SERIES_DIR}")
    if(KAFKA_INSTALL_USER_PLUGIN)
        install(TARGETS kafka LIBRARY DESTINATION "${KAFKA_USER_PLUGIN_DIR}/epan" COMPONENT plugins)
        install(TARGETS kafka_segment LIBRARY DESTINATION "${KAFKA_USER_PLUGIN_DIR}/wiretap" COMPONENT plugins)
    elseif(NOT KAFKA_WIRESHARK_ROOT)
        install(TARGETS kafka LIBRARY DESTINATION "${KAFKA_SYSTEM_PLUGIN_DIR}/epan" COMPONENT plugins)
        install(TARGETS kafka_segment LIBRARY DESTINATION "${KAFKA_SYSTEM_PLUGIN_DIR}/wiretap" COMPONENT plugins)
        install(DIRECTORY profile/Kafka DESTINATION "${Wireshark_INSTALL_PREFIX}/share/wireshark/profiles")
        include(KafkaPackage)
    endif()
endif()

# Not built by default; see bench/README.md.
add_executable(bench_checksum EXCLUDE_FROM_ALL bench/checksum.c)
target_link_libraries(bench_checksum PRIVATE kafka_wire kafka_compiler)

if(KAFKA_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
