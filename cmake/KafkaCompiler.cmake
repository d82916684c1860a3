# SPDX-License-Identifier: GPL-2.0-or-later
# Compiler and linker options: kafka_compiler applies to all code, kafka_module to the plugins only, and
# KAFKA_LIBRARY_OPTIONS to the static libraries.

set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel" FORCE)
endif()

add_library(kafka_compiler INTERFACE)
# CMAKE_C_STANDARD 17 would require CMake 3.21.
target_compile_options(
    kafka_compiler INTERFACE
    -std=c17
    -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition
    -Wpointer-arith -Wwrite-strings -Wundef -Wvla -Wformat=2 -Wcast-align)
if(CMAKE_C_COMPILER_ID MATCHES "Clang")
    # Tables omit trailing members that have the default value, which GCC accepts in designated array elements.
    target_compile_options(kafka_compiler INTERFACE -Wno-missing-field-initializers)
endif()
if(KAFKA_WARNINGS_AS_ERRORS)
    target_compile_options(kafka_compiler INTERFACE -Werror)
endif()

add_library(kafka_module INTERFACE)

if(KAFKA_SANITIZE OR KAFKA_FUZZ)
    set(KAFKA_SANITIZE_OPTIONS -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
    if(KAFKA_FUZZ)
        if(NOT CMAKE_C_COMPILER_ID MATCHES "Clang")
            message(FATAL_ERROR "libFuzzer comes with clang: configure with -DCMAKE_C_COMPILER=clang.")
        endif()
        # Stack depth varies with address randomization, so as feedback it makes seeded runs irreproducible.
        list(APPEND KAFKA_SANITIZE_OPTIONS -fsanitize=fuzzer-no-link -fno-sanitize-coverage=stack-depth)
    endif()
    target_compile_options(kafka_compiler INTERFACE ${KAFKA_SANITIZE_OPTIONS})
    # Compile instrumented code with little optimization and only line tables, which is much faster.
    target_compile_options(kafka_compiler INTERFACE "$<$<CONFIG:RelWithDebInfo>:-O1;-g1>")
    target_link_libraries(kafka_compiler INTERFACE ${KAFKA_SANITIZE_OPTIONS})
else()
    # The plugin parses untrusted input, so it is hardened like a Debian package. The exception is -fstack-protector
    # instead of -fstack-protector-strong, which would instrument nearly every function here.
    target_compile_options(kafka_compiler INTERFACE -fstack-protector)
    target_compile_options(
        kafka_compiler INTERFACE
        $<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE>
        $<$<NOT:$<CONFIG:Debug>>:-D_FORTIFY_SOURCE=2>)
    if(KAFKA_LTO AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
        # The static libraries are compiled once, to both intermediate and machine code. The plugins optimize the
        # former. Test programs link the latter, which is much faster.
        set(KAFKA_LIBRARY_OPTIONS -flto=auto -ffat-lto-objects)
        target_link_options(kafka_compiler INTERFACE "$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-fno-lto>")
        target_compile_options(kafka_module INTERFACE -flto=auto)
        target_link_options(kafka_module INTERFACE -flto=auto)
    endif()
    if(NOT APPLE AND NOT WIN32)
        # All symbols are bound at load time, so PLT stubs are unnecessary.
        target_compile_options(kafka_compiler INTERFACE -fno-plt)
        target_link_options(kafka_module INTERFACE -Wl,-z,relro -Wl,-z,now)
        # Report undefined symbols at link time rather than load time. Sanitizer and release builds cannot do this.
        if(NOT KAFKA_WIRESHARK_ROOT)
            target_link_options(kafka_module INTERFACE -Wl,-z,defs)
        endif()
    endif()
endif()
