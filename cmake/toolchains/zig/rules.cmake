# SPDX-License-Identifier: GPL-2.0-or-later
# Replaces CMake's commands for each platform, which use options that zig does not accept.

foreach(language C CXX)
    set(CMAKE_${language}_FLAGS_RELEASE_INIT -DNDEBUG)
    set(CMAKE_${language}_CREATE_STATIC_LIBRARY
        "<CMAKE_COMMAND> -E rm -f <TARGET>" "<CMAKE_AR> ar qcs <TARGET> <OBJECTS>")
endforeach()
set(CMAKE_C_STANDARD_LIBRARIES_INIT "")
set(CMAKE_C_LINK_EXECUTABLE "<CMAKE_C_COMPILER> <FLAGS> <LINK_FLAGS> -o <TARGET> <OBJECTS> <LINK_LIBRARIES>")
set(CMAKE_C_CREATE_SHARED_MODULE
    "<CMAKE_C_COMPILER> <LANGUAGE_COMPILE_FLAGS> -shared -s <LINK_FLAGS> -o <TARGET> <OBJECTS> <LINK_LIBRARIES>")
