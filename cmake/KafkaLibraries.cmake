# SPDX-License-Identifier: GPL-2.0-or-later
# Collects the libraries for plugin/wire in the target kafka_libraries.

find_package(PkgConfig REQUIRED)
pkg_check_modules(GLIB REQUIRED IMPORTED_TARGET glib-2.0)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
# Only its header is used.
pkg_check_modules(XXHASH REQUIRED libxxhash>=0.8)

# Not every release of snappy comes with a pkg-config file.
find_path(SNAPPY_INCLUDE_DIR snappy-c.h)
find_library(SNAPPY_LIBRARY snappy)
if(NOT SNAPPY_INCLUDE_DIR OR NOT SNAPPY_LIBRARY)
    message(FATAL_ERROR "The snappy library was not found. On Debian and Ubuntu it is in the package libsnappy-dev.")
endif()

add_library(kafka_libraries INTERFACE)
target_include_directories(kafka_libraries SYSTEM INTERFACE "${SNAPPY_INCLUDE_DIR}" ${XXHASH_INCLUDE_DIRS})
target_link_libraries(
    kafka_libraries INTERFACE
    PkgConfig::ZSTD PkgConfig::LZ4 PkgConfig::ISAL PkgConfig::ZLIB PkgConfig::JANSSON PkgConfig::CARES PkgConfig::GLIB
    "${SNAPPY_LIBRARY}")
