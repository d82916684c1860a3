# SPDX-License-Identifier: GPL-2.0-or-later
# Finds Wireshark and rejects unsupported versions and compilers.
# Sets KAFKA_WIRESHARK_SERIES (for example "4.0").

if(MSVC)
    message(FATAL_ERROR "The plugin needs GCC or Clang. scripts/release.sh cross-compiles it for Windows.")
endif()

find_package(Wireshark CONFIG QUIET)
if(NOT Wireshark_FOUND)
    message(FATAL_ERROR
        "Wireshark's development files were not found. "
        "On Debian and Ubuntu they are in the packages wireshark-dev and libwireshark-dev (./install.sh installs them). "
        "If Wireshark is installed in another prefix, set CMAKE_PREFIX_PATH.")
endif()
if(NOT Wireshark_PLUGINS_ENABLED)
    message(FATAL_ERROR "The Wireshark ${Wireshark_VERSION} found here was built without support for plugins.")
endif()

set(KAFKA_WIRESHARK_SERIES "${Wireshark_MAJOR_VERSION}.${Wireshark_MINOR_VERSION}")
set(KAFKA_WIRESHARK_TESTED 4.0 4.2 4.4 4.6)

if(KAFKA_WIRESHARK_SERIES VERSION_LESS 4.0)
    message(FATAL_ERROR
        "Wireshark ${Wireshark_VERSION} is too old: the plugin uses functions added in 4.0. "
        "It supports 4.0 to 4.6.")
elseif(KAFKA_WIRESHARK_SERIES IN_LIST KAFKA_WIRESHARK_TESTED)
    message(STATUS "Wireshark ${Wireshark_VERSION}")
else()
    message(WARNING
        "Wireshark ${Wireshark_VERSION} is untested and may fail to build or crash: the plugin API changes with each series, "
        "and the plugin has been ported to 4.0, 4.2, 4.4 and 4.6 only.")
    # A new series tends to deprecate functions before it removes them.
    set(KAFKA_WARNINGS_AS_ERRORS OFF)
endif()

# Packaged headers retain their original timestamps, so upgrading Wireshark may not trigger a rebuild. Putting the
# version on every command line forces one.
add_compile_definitions("KAFKA_BUILT_FOR=${Wireshark_VERSION}")
