# SPDX-License-Identifier: GPL-2.0-or-later
# CPack settings for a Debian package of the plugin, the profile and the wheel of kafka-pcap (./install.sh --package).

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME wireshark-kafka)
# A plugin works with one Wireshark series only. Including the series in the version lets apt upgrade between them.
set(CPACK_PACKAGE_VERSION "${PROJECT_VERSION}+wireshark${KAFKA_WIRESHARK_SERIES}")
set(CPACK_PACKAGE_CONTACT "wireshark-kafka")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "${PROJECT_DESCRIPTION}")
set(CPACK_STRIP_FILES ON)
set(CPACK_SET_DESTDIR ON) # Wireshark's install paths are absolute.
set(CPACK_INSTALL_PREFIX /usr)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# Depend on libwireshark-data, of which only one series can be installed. The libraries are co-installable, so with only
# those as dependencies a Wireshark upgrade would silently disable the plugin.
math(EXPR KAFKA_NEXT_MINOR "${Wireshark_MINOR_VERSION} + 1")
string(
    CONCAT CPACK_DEBIAN_PACKAGE_DEPENDS
    "tshark | wireshark, libwireshark-data (>= ${KAFKA_WIRESHARK_SERIES}), "
    "libwireshark-data (<< ${Wireshark_MAJOR_VERSION}.${KAFKA_NEXT_MINOR}~)")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS python3-venv)
set(
    CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    "${CMAKE_SOURCE_DIR}/packaging/preinst" "${CMAKE_SOURCE_DIR}/packaging/postinst" "${CMAKE_SOURCE_DIR}/packaging/prerm")

# Only the package contains these. install.sh prepares the directories guides and kafka-pcap.
set(package_only COMPONENT package EXCLUDE_FROM_ALL)
install(FILES LICENSE DESTINATION /usr/share/doc/${CPACK_PACKAGE_NAME} RENAME copyright ${package_only})
# xxHash is compiled into the plugin, so its license requires this notice.
install(
    FILES /usr/share/doc/libxxhash-dev/copyright DESTINATION /usr/share/doc/${CPACK_PACKAGE_NAME} RENAME copyright.xxhash
    ${package_only})
install(DIRECTORY "${CMAKE_BINARY_DIR}/guides/" DESTINATION /usr/share/doc/${CPACK_PACKAGE_NAME} ${package_only})
install(
    DIRECTORY "${CMAKE_BINARY_DIR}/kafka-pcap/" DESTINATION /usr/lib/${CPACK_PACKAGE_NAME} USE_SOURCE_PERMISSIONS
    ${package_only})
set(
    CPACK_INSTALL_CMAKE_PROJECTS
    "${CMAKE_BINARY_DIR};${PROJECT_NAME};ALL;/" "${CMAKE_BINARY_DIR};${PROJECT_NAME};package;/")

include(CPack)
