# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the parts of the third-party libraries that the plugin uses into one static library, and collects their headers
# in include/. SOURCES is the directory with the unpacked sources. Run by ../build.sh.
cmake_minimum_required(VERSION 3.20)
project(kafka-third-party LANGUAGES C CXX)

set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(c_options -w -fvisibility=hidden -fstack-protector-strong -D_FORTIFY_SOURCE=2 "-ffile-prefix-map=${SOURCES}/=")
add_compile_options("$<$<COMPILE_LANGUAGE:C,CXX>:${c_options}>")
include_directories("${CMAKE_BINARY_DIR}/include")

set(dir "${SOURCES}/libzstd/lib")
file(GLOB files "${dir}/common/*.c" "${dir}/compress/*.c" "${dir}/decompress/*.c")
add_library(zstd OBJECT ${files})
target_compile_definitions(zstd PRIVATE ZSTD_DISABLE_ASM ZSTD_NO_TRACE ZSTDLIB_VISIBLE= ZSTDERRORLIB_VISIBLE=)
file(COPY "${dir}/zstd.h" "${dir}/zstd_errors.h" DESTINATION include)

set(dir "${SOURCES}/lz4/lib")
add_library(lz4 OBJECT "${dir}/lz4.c" "${dir}/lz4hc.c" "${dir}/lz4frame.c" "${dir}/xxhash.c")
target_compile_definitions(lz4 PRIVATE LZ4LIB_VISIBILITY= LZ4FLIB_VISIBILITY=)
file(COPY "${dir}/lz4.h" "${dir}/lz4hc.h" "${dir}/lz4frame.h" DESTINATION include)

# The plugin uses zlib only to compress. It decompresses gzip with ISA-L.
set(dir "${SOURCES}/zlib")
add_library(zlib OBJECT "${dir}/adler32.c" "${dir}/crc32.c" "${dir}/deflate.c" "${dir}/trees.c" "${dir}/zutil.c")
file(COPY "${dir}/zlib.h" "${dir}/zconf.h" DESTINATION include)

set(dir "${SOURCES}/snappy")
string(COMPARE NOTEQUAL "${CMAKE_SYSTEM_NAME}" Windows HAVE_SYS_UIO_H_01)
configure_file("${dir}/snappy-stubs-public.h.in" include/snappy-stubs-public.h)
add_library(snappy OBJECT snappy_standalone.cc)
target_include_directories(snappy PRIVATE "${dir}")
target_compile_options(
    snappy PRIVATE
    -std=c++11 -fno-exceptions -fno-rtti -fno-threadsafe-statics -fvisibility-global-new-delete=force-hidden)
target_compile_definitions(
    snappy PRIVATE HAVE_ATTRIBUTE_ALWAYS_INLINE HAVE_BUILTIN_CTZ HAVE_BUILTIN_EXPECT HAVE_BUILTIN_PREFETCH)
file(COPY "${dir}/snappy-c.h" DESTINATION include)

set(dir "${SOURCES}/jansson/src")
set(json_inline inline)
foreach(feature long_long localeconv atomic_builtins sync_builtins)
    set(json_have_${feature} 1)
endforeach()
configure_file("${dir}/jansson_config.h.in" include/jansson_config.h @ONLY)
file(CONFIGURE OUTPUT include/jansson_private_config.h CONTENT "")
file(GLOB files "${dir}/*.c")
add_library(jansson OBJECT ${files})
# The USE_ options seed the hash tables randomly, which defends against crafted keys.
target_compile_definitions(jansson PRIVATE HAVE_STDINT_H HAVE_UNISTD_H USE_URANDOM USE_WINDOWS_CRYPTOAPI)
file(COPY "${dir}/jansson.h" DESTINATION include)

# The plugin compiles xxHash from its header.
file(COPY "${SOURCES}/xxhash/xxhash.h" DESTINATION include)

# The plugin uses c-ares only to parse messages.
set(dir "${SOURCES}/c-ares/src/lib")
set(files
    ares_addrinfo2hostent.c ares_free_hostent.c ares_free_string.c ares_freeaddrinfo.c ares_library_init.c
    ares_parse_into_addrinfo.c dsa/ares_array.c dsa/ares_llist.c legacy/ares_expand_name.c legacy/ares_parse_a_reply.c
    legacy/ares_parse_aaaa_reply.c record/*.c str/ares_buf.c str/ares_str.c util/ares_math.c)
list(TRANSFORM files PREPEND "${dir}/")
file(GLOB files ${files})
add_library(cares OBJECT cares_standalone.c ${files})
target_include_directories(cares PRIVATE "${dir}" "${dir}/include")
# c-ares has a ready-made configuration only for Windows.
if(NOT WIN32)
    foreach(feature AF_INET6 PF_INET6 ARPA_INET_H ERRNO_H LIMITS_H NETDB_H NETINET_IN_H STDINT_H STRINGS_H SYS_TIME_H
                    STRUCT_ADDRINFO STRUCT_IN6_ADDR STRUCT_SOCKADDR_IN6 STRUCT_TIMEVAL)
        target_compile_definitions(cares PRIVATE HAVE_${feature})
    endforeach()
endif()
file(GLOB files "${SOURCES}/c-ares/include/ares_*.h")
file(COPY ${files} DESTINATION include)
# The header would export the functions even from a static library.
file(READ "${SOURCES}/c-ares/include/ares.h" header)
string(REGEX REPLACE "define CARES_EXTERN [^\n]*" "define CARES_EXTERN" header "${header}")
file(CONFIGURE OUTPUT include/ares.h CONTENT "@header@" @ONLY)

# ISA-L selects assembly routines at run time. Its dispatchers refer to all routines of a module, so the modules are
# built whole, from the file lists in their makefiles.
set(dir "${SOURCES}/libisal")
add_library(isal OBJECT)
foreach(module crc crc/aarch64 igzip)
    file(READ "${dir}/${module}/Makefile.am" makefile)
    string(REPLACE "\\\n" " " makefile "${makefile}")
    string(REGEX MATCHALL "\nlsrc(_${CMAKE_SYSTEM_PROCESSOR})?[ \t]*\\+=[^\n]*" lists "${makefile}")
    string(REGEX MATCHALL "[a-z]+/[A-Za-z0-9_/.]+" files "${lists}")
    list(TRANSFORM files PREPEND "${dir}/")
    target_sources(isal PRIVATE ${files})
endforeach()
target_include_directories(isal PRIVATE "${dir}/include" "${dir}/crc" "${dir}/igzip")
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    enable_language(ASM_NASM)
    target_compile_definitions(isal PRIVATE AS_FEATURE_LEVEL=10 HAVE_AS_KNOWS_AVX512)
else()
    enable_language(ASM)
    string(APPEND CMAKE_ASM_FLAGS " -g0 -D__ASSEMBLY__")
    # CMake assembles with the C compiler, but drops the arguments that are part of its name.
    set(CMAKE_ASM_COMPILER_ARG1 "${CMAKE_C_COMPILER_ARG1}")
endif()
if(APPLE)
    # zig's Mach-O linker takes no list of exports, so the assemblers must hide the symbols.
    string(APPEND CMAKE_ASM_FLAGS " -Dglobal=private_extern")
    set(CMAKE_ASM_NASM_FLAGS "--prefix _ -P \"${CMAKE_CURRENT_SOURCE_DIR}/hidden_symbols.asm\"")
endif()
file(COPY "${dir}/include/crc.h" "${dir}/include/igzip_lib.h" DESTINATION include/isa-l)

add_library(third_party STATIC)
target_link_libraries(third_party PRIVATE zstd lz4 zlib snappy jansson cares isal)
if(WIN32)
    target_sources(third_party PRIVATE stack_guard.c)
endif()
