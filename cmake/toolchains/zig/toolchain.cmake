# SPDX-License-Identifier: GPL-2.0-or-later
# Compiles for KAFKA_ZIG_TARGET with zig, which bundles clang, linkers and the C library headers of every target.

find_program(KAFKA_ZIG zig REQUIRED)
set(CMAKE_C_COMPILER "${KAFKA_ZIG}" cc -target ${KAFKA_ZIG_TARGET})
set(CMAKE_CXX_COMPILER "${KAFKA_ZIG}" c++ -target ${KAFKA_ZIG_TARGET})
set(CMAKE_AR "${KAFKA_ZIG}" CACHE FILEPATH "Archiver")
# CMake requires these tools, but the build does not use them.
set(CMAKE_RC_COMPILER /bin/false)
set(CMAKE_INSTALL_NAME_TOOL /bin/false)

# zig compiles its runtime libraries on first use, for each combination of -O and -s, which takes minutes. So CMake's
# probes use the same options as the build, and C++ is never linked (-c).
set(CMAKE_C_FLAGS_INIT "-O2 -s -ffunction-sections -fdata-sections")
set(CMAKE_CXX_FLAGS_INIT "${CMAKE_C_FLAGS_INIT} -c")
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
set(CMAKE_USER_MAKE_RULES_OVERRIDE "${CMAKE_CURRENT_LIST_DIR}/rules.cmake")
