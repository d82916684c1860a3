# SPDX-License-Identifier: GPL-2.0-or-later
cmake_minimum_required(VERSION 3.16)

project(
    wireshark-kafka
    VERSION 1.0.0
    DESCRIPTION "Wireshark plugin that decodes the Kafka protocol"
    LANGUAGES C)

include(CMakeDependentOption)
option(KAFKA_ANALYZER "Build the analyzer (findings, tables and redaction) along with the dissector" ON)
option(KAFKA_INSTALL_USER_PLUGIN "Install into the personal plugin directory instead of the global one" OFF)
cmake_dependent_option(KAFKA_TESTS "Build the tests" ON KAFKA_ANALYZER OFF)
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

# kafka_add_library(NAME PATTERN...): adds a static library of the matching sources, for the plugins and the tests.
function(kafka_add_library name)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
    add_library(${name} STATIC EXCLUDE_FROM_ALL ${sources})
    add_dependencies(${name} kafka_schema)
    set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
    target_link_libraries(${name} PRIVATE kafka_compiler)
    target_compile_options(${name} PRIVATE ${KAFKA_LIBRARY_OPTIONS})
endfunction()

# plugin/wire parses the wire format. It does not depend on Wireshark, so unit tests and fuzzers can link it alone.
kafka_add_library(kafka_wire plugin/wire/*.c)
target_sources(kafka_wire PRIVATE ${KAFKA_GENERATED_WIRE_SOURCES})
target_include_directories(kafka_wire PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/plugin" "${KAFKA_GENERATED_DIR}")
target_link_libraries(kafka_wire PUBLIC kafka_libraries)

# The layers that keep state across messages need wsutil (wmem, nstime) but not epan, so unit tests and fuzzers can
# link them too.
kafka_add_library(
    kafka_history plugin/containers/*.c plugin/net/*.c plugin/model/*.c plugin/history/*.c plugin/payload/*.c)
target_include_directories(kafka_history SYSTEM PUBLIC "${Wireshark_INCLUDE_DIR}")
target_link_libraries(kafka_history PUBLIC kafka_wire wsutil PkgConfig::GLIB)

# The detectors, measurements and redaction do not need epan either.
if(KAFKA_ANALYZER)
    kafka_add_library(
        kafka_analyzer plugin/analyzer/findings/*.c plugin/analyzer/measure/*.c plugin/analyzer/redact/*.c)
    target_sources(kafka_analyzer PRIVATE "${KAFKA_GENERATED_ADVICE}")
    target_link_libraries(kafka_analyzer PUBLIC kafka_history)
endif()

# The dissector plugin. Its fuzz target links it statically.
set(KAFKA_PLUGIN_TYPE MODULE)
if(KAFKA_FUZZ)
    set(KAFKA_PLUGIN_TYPE STATIC)
endif()
file(
    GLOB_RECURSE KAFKA_PLUGIN_SOURCES CONFIGURE_DEPENDS
    plugin/view/*.c plugin/segment/*.c plugin/stream/*.c plugin/host/*.c)
add_library(kafka ${KAFKA_PLUGIN_TYPE} plugin/plugin.c ${KAFKA_PLUGIN_SOURCES} ${KAFKA_GENERATED_VIEW_SOURCES})
if(KAFKA_ANALYZER)
    file(GLOB_RECURSE KAFKA_REPORT_SOURCES CONFIGURE_DEPENDS plugin/analyzer/report/*.c)
    target_sources(
        kafka PRIVATE
        plugin/analyzer/marks.c plugin/analyzer/redaction.c plugin/analyzer/register.c ${KAFKA_REPORT_SOURCES})
    target_link_libraries(kafka PRIVATE kafka_analyzer)
else()
    target_sources(kafka PRIVATE plugin/analyzer/disabled.c)
endif()
add_dependencies(kafka kafka_schema)
target_include_directories(kafka SYSTEM PRIVATE cmake/fallback)
target_compile_definitions(kafka PRIVATE KAFKA_PLUGIN_VERSION="${PROJECT_VERSION}")
target_link_libraries(kafka PRIVATE kafka_history kafka_compiler kafka_module epan wiretap wsutil PkgConfig::GLIB)

if(NOT KAFKA_FUZZ)
    # Wireshark on macOS looks in "4-6" rather than "4.6". The installer of a release archive handles that itself.
    set(KAFKA_SERIES_DIR "${KAFKA_WIRESHARK_SERIES}")
    if(APPLE AND NOT KAFKA_WIRESHARK_ROOT)
        string(REPLACE . - KAFKA_SERIES_DIR "${KAFKA_SERIES_DIR}")
    endif()

    # The output directory is laid out for use as WIRESHARK_PLUGIN_DIR.
    set_target_properties(
        kafka PROPERTIES
        PREFIX ""
        LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/plugins/${KAFKA_SERIES_DIR}/epan")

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
        # The profile, and therefore the package, use the fields of findings.
        if(KAFKA_ANALYZER)
            install(DIRECTORY profile/Kafka DESTINATION "${Wireshark_INSTALL_PREFIX}/share/wireshark/profiles")
            include(KafkaPackage)
        endif()
    endif()
endif()

# Not built by default; see bench/README.md.
add_executable(bench_checksum EXCLUDE_FROM_ALL bench/checksum.c)
target_link_libraries(bench_checksum PRIVATE kafka_wire kafka_compiler)

if(KAFKA_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
