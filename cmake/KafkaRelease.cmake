# SPDX-License-Identifier: GPL-2.0-or-later
# Replaces the search for installed libraries in a release build. scripts/release/build.sh prepares these directories:
#   KAFKA_WIRESHARK_ROOT, KAFKA_GLIB_ROOT  unpacked Debian packages, whose headers serve every target
#   KAFKA_THIRD_PARTY_DIR                  the target's static library, its headers and glibconfig.h

set(Wireshark_INCLUDE_DIR "${KAFKA_WIRESHARK_ROOT}/usr/include/wireshark")
file(STRINGS "${Wireshark_INCLUDE_DIR}/ws_version.h" definitions REGEX "WIRESHARK_VERSION_M")
string(REGEX MATCHALL "[0-9]+" numbers "${definitions}")
list(JOIN numbers . Wireshark_VERSION)
string(REGEX MATCH "^[0-9]+\\.[0-9]+" KAFKA_WIRESHARK_SERIES "${Wireshark_VERSION}")

# Defines a target for a library that Wireshark has already loaded. Only Windows needs to link to it.
function(kafka_host_library target import_library)
    add_library(${target} INTERFACE IMPORTED)
    target_include_directories(${target} INTERFACE ${ARGN})
    if(WIN32)
        target_link_libraries(${target} INTERFACE "${CMAKE_BINARY_DIR}/imports/${import_library}.lib")
    endif()
endfunction()

kafka_host_library(epan libwireshark "${Wireshark_INCLUDE_DIR}")
kafka_host_library(wiretap libwiretap "${Wireshark_INCLUDE_DIR}")
kafka_host_library(wsutil libwsutil "${Wireshark_INCLUDE_DIR}")
kafka_host_library(
    PkgConfig::GLIB glib-2.0-0 "${KAFKA_GLIB_ROOT}/usr/include/glib-2.0" "${KAFKA_THIRD_PARTY_DIR}/include")

add_library(kafka_libraries INTERFACE)
target_link_libraries(kafka_libraries INTERFACE "${KAFKA_THIRD_PARTY_DIR}/libthird_party.a" PkgConfig::GLIB)

# Calling a function that the oldest supported GLib lacks is a compile error.
add_compile_definitions(GLIB_VERSION_MIN_REQUIRED=GLIB_VERSION_2_68 GLIB_VERSION_MAX_ALLOWED=GLIB_VERSION_2_68)
foreach(dir "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}" "${KAFKA_WIRESHARK_ROOT}" "${KAFKA_GLIB_ROOT}")
    add_compile_options("-ffile-prefix-map=${dir}/=")
endforeach()

if(APPLE)
    add_link_options(-Wl,-undefined,dynamic_lookup -Wl,-dead_strip)
elseif(WIN32)
    # zig would otherwise write import libraries next to the plugins.
    add_link_options(-Wl,--gc-sections "-Wl,--out-implib,$<TARGET_PROPERTY:NAME>.lib")
else()
    add_link_options(-Wl,--gc-sections "-Wl,--version-script=${CMAKE_CURRENT_LIST_DIR}/plugin.map")
endif()
