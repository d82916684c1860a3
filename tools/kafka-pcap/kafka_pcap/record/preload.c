/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An LD_PRELOAD library that appends the TLS keys of every OpenSSL in a process, shared or static, to the file that
 * KAFKA_PCAP_KEY_LOG names.
 *
 * It patches no code and replaces no function of OpenSSL. It finds two of them in the symbol tables of each object that
 * is loaded, and registers a constructor (see CRYPTO_get_ex_new_index(3)) that OpenSSL calls for every new SSL_CTX.
 *
 * It runs inside other people's programs, so it does nothing where it is unsure. It keeps no file open, preserves
 * errno, takes no lock while OpenSSL works, and calls only functions that musl and old versions of glibc also have.
 */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier) */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

#define CRYPTO_EX_INDEX_SSL_CTX 1  /* from <openssl/crypto.h>, since 1.1.0 */
#define COMPARED_CODE_SIZE      16 /* bytes of a function that must be the same in the file and in memory */
#define MAX_LIBCRYPTO_COPIES    8
#define MAX_LIBSSL_LOADS        32 /* Calling a static OpenSSL consumes thread-local keys on every load. */

typedef void key_log_callback(const void *ssl, const char *line);
typedef void set_callback_function(void *context, key_log_callback *callback);
typedef void ex_data_constructor(void *parent, void *value, void *ex_data, int index, long argl, void *argp);
typedef int new_index_function(int class_index, long argl, void *argp, ex_data_constructor *constructor, void *dup,
                               void *free);

enum symbol { SET_CALLBACK, NEW_INDEX, RUN_ONCE, SET_ALLOCATOR, PYTHON_BINDING, SYMBOL_COUNT };

static const char *const symbol_names[SYMBOL_COUNT] = {
    [SET_CALLBACK] = "SSL_CTX_set_keylog_callback",
    [NEW_INDEX] = "CRYPTO_get_ex_new_index",
    /* Identifies OpenSSL. In BoringSSL, AWS-LC and LibreSSL, the previous function takes other arguments. */
    [RUN_ONCE] = "CRYPTO_THREAD_run_once",
    [SET_ALLOCATOR] = "CRYPTO_set_mem_functions",
    /* Python's cryptography package imports the previous function, but calls it only in its own tests. */
    [PYTHON_BINDING] = "Cryptography_CRYPTO_set_mem_functions",
};

struct symbols {
    void *functions[SYMBOL_COUNT]; /* addresses in memory, or NULL */
    bool is_imported[SYMBOL_COUNT];
    bool is_unreliable;
};

struct file {
    const char *data;
    size_t size;
};

struct range {
    uintptr_t start;
    uintptr_t end;
};

struct libssl {
    struct range addresses;
    set_callback_function *set_callback;
    atomic_bool is_loaded; /* Cleared when another object takes its addresses. */
};

static char key_log[PATH_MAX];
static struct libssl libssls[MAX_LIBSSL_LOADS];
static atomic_size_t libssl_count;

/* Copies the path, because the application may change its environment. */
__attribute__((constructor)) static void read_environment(void)
{
    const char *path = getenv("KAFKA_PCAP_KEY_LOG");

    if (path != NULL && strlen(path) < sizeof key_log) {
        memmove(key_log, path, strlen(path) + 1);
    }
}

static void log_key(const void *ssl, const char *line)
{
    int saved_errno = errno;
    char newline = '\n';
    const struct iovec parts[] = {{(void *)line, strlen(line)}, {&newline, 1}};
    struct rlimit limit;
    int fd = open(key_log, O_WRONLY | O_APPEND | O_CLOEXEC); /* Never creates it: the recording may have ended. */

    (void)ssl;
    if (fd >= 0) {
        /* A write beyond the limit on file sizes would kill the process. */
        if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && (rlim_t)lseek(fd, 0, SEEK_END) < limit.rlim_cur) {
            (void)!writev(fd, parts, 2);
        }
        close(fd);
    }
    errno = saved_errno;
}

/* Returns the loaded segment that contains `address`, or NULL. */
static const ElfW(Phdr) * find_segment(const struct dl_phdr_info *object, uintptr_t address)
{
    for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < object->dlpi_phdr + object->dlpi_phnum; segment++) {
        if (segment->p_type == PT_LOAD && address - object->dlpi_addr - segment->p_vaddr < segment->p_memsz) {
            return segment;
        }
    }
    return NULL;
}

static struct range object_range(const struct dl_phdr_info *object)
{
    struct range range = {UINTPTR_MAX, 0};

    /* The ELF specification requires ascending addresses. */
    for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < object->dlpi_phdr + object->dlpi_phnum; segment++) {
        if (segment->p_type == PT_LOAD) {
            uintptr_t start = object->dlpi_addr + segment->p_vaddr;
            range = (struct range){start < range.start ? start : range.start, start + segment->p_memsz};
        }
    }
    return range;
}

static bool contains(struct range range, uintptr_t address)
{
    return address >= range.start && address < range.end;
}

/*
 * One libcrypto can serve several copies of libssl, whose structures differ, and can outlive them. An SSL_CTX points to
 * a method table in the copy that created it: in its first word, or its second since 3.0.
 */
static void on_new_context(void *context, void *value, void *ex_data, int index, long number, void *data)
{
    const uintptr_t *words = context;
    struct libssl *libssl = data;

    (void)value, (void)ex_data, (void)index, (void)number;
    if (libssl->is_loaded && (contains(libssl->addresses, words[0]) || contains(libssl->addresses, words[1]))) {
        libssl->set_callback(context, log_key);
    }
}

/* Returns the array at `offset`, or NULL if it is misaligned or extends past the end of the file. */
static const void *file_array(struct file file, uint64_t offset, uint64_t count, size_t element_size)
{
    bool is_aligned = element_size == 1 || offset % _Alignof(ElfW(Addr)) == 0;

    return is_aligned && offset <= file.size && count <= (file.size - offset) / element_size ? file.data + offset
                                                                                             : NULL;
}

/* Returns the address of a function in memory, or NULL unless it has the code that the file has. */
static void *locate(const struct dl_phdr_info *object, struct file file, const ElfW(Sym) * symbol)
{
    uintptr_t address = object->dlpi_addr + symbol->st_value;
    const ElfW(Phdr) *segment = find_segment(object, address);

    if (ELF64_ST_TYPE(symbol->st_info) != STT_FUNC || segment == NULL || (~segment->p_flags & (PF_R | PF_X)) != 0 ||
        find_segment(object, address + COMPARED_CODE_SIZE - 1) != segment) {
        return NULL;
    }
    const void *code = file_array(file, symbol->st_value - segment->p_vaddr + segment->p_offset, COMPARED_CODE_SIZE, 1);
    void *function = (void *)address; /* NOLINT(performance-no-int-to-ptr) */
    return code != NULL && memcmp(code, function, COMPARED_CODE_SIZE) == 0 ? function : NULL;
}

static void search_table(const struct dl_phdr_info *object, struct file file, const ElfW(Shdr) * table,
                         const ElfW(Shdr) * strings, struct symbols *found)
{
    size_t count = table->sh_size / sizeof(ElfW(Sym));
    const ElfW(Sym) *symbols = file_array(file, table->sh_offset, count, sizeof *symbols);
    const char *names = file_array(file, strings->sh_offset, strings->sh_size, 1);

    if (symbols == NULL || names == NULL || strings->sh_size == 0 || names[strings->sh_size - 1] != '\0') {
        return;
    }
    for (const ElfW(Sym) *symbol = symbols; symbol < symbols + count; symbol++) {
        const char *name = symbol->st_name < strings->sh_size ? names + symbol->st_name : "";
        for (size_t i = 0; i < SYMBOL_COUNT; i++) {
            if (*name != *symbol_names[i] || strcmp(name, symbol_names[i]) != 0) {
                continue;
            }
            if (symbol->st_shndx == SHN_UNDEF) {
                found->is_imported[i] = true;
                continue;
            }
            void *function = locate(object, file, symbol);
            /* Two different addresses mean two static copies of OpenSSL. */
            found->is_unreliable |= function == NULL || (found->functions[i] && found->functions[i] != function);
            found->functions[i] = function;
        }
    }
}

static void search_file(const struct dl_phdr_info *object, struct file file, bool include_local, struct symbols *found)
{
    const ElfW(Ehdr) *header = file_array(file, 0, 1, sizeof *header);

    if (header == NULL) {
        return;
    }
    const ElfW(Phdr) *segments = file_array(file, header->e_phoff, object->dlpi_phnum, sizeof *segments);
    const ElfW(Shdr) *sections = file_array(file, header->e_shoff, header->e_shnum, sizeof *sections);
    /* The file may have been replaced since it was loaded. */
    if (segments == NULL || sections == NULL ||
        memcmp(segments, object->dlpi_phdr, object->dlpi_phnum * sizeof *segments) != 0) {
        return;
    }
    for (const ElfW(Shdr) *section = sections; section < sections + header->e_shnum; section++) {
        if ((section->sh_type == SHT_DYNSYM || (section->sh_type == SHT_SYMTAB && include_local)) &&
            section->sh_link < header->e_shnum) {
            search_table(object, file, section, &sections[section->sh_link], found);
        }
    }
}

/* Reads the symbols from the object's file, because the local ones are not in memory. */
static struct symbols find_symbols(const struct dl_phdr_info *object, bool include_local)
{
    struct symbols found = {0};
    int fd = open(*object->dlpi_name == '\0' ? "/proc/self/exe" : object->dlpi_name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0) {
        return found;
    }
    off_t size = lseek(fd, 0, SEEK_END);
    void *data = size > 0 ? mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    close(fd);
    if (data != MAP_FAILED) {
        search_file(object, (struct file){data, (size_t)size}, include_local, &found);
        munmap(data, (size_t)size);
    }
    return found.is_unreliable ? (struct symbols){0} : found;
}

struct libcrypto_copies {
    void *new_index[MAX_LIBCRYPTO_COPIES];
    size_t count;
};

static void add_if_libcrypto(struct libcrypto_copies *copies, const struct symbols *symbols)
{
    if (symbols->functions[NEW_INDEX] && symbols->functions[RUN_ONCE] && copies->count < MAX_LIBCRYPTO_COPIES) {
        copies->new_index[copies->count++] = symbols->functions[NEW_INDEX];
    }
}

static int find_shared_libcrypto(struct dl_phdr_info *object, size_t size, void *data)
{
    struct symbols symbols = find_symbols(object, false);

    (void)size;
    add_if_libcrypto(data, &symbols);
    /* An object could no longer set OpenSSL's allocator after our call. */
    return symbols.is_imported[SET_ALLOCATOR] && symbols.functions[PYTHON_BINDING] == NULL;
}

struct object_search {
    uintptr_t address;
    struct dl_phdr_info object;
};

static int find_object(struct dl_phdr_info *object, size_t size, void *data)
{
    struct object_search *search = data;

    (void)size;
    search->object = (struct dl_phdr_info){.dlpi_addr = object->dlpi_addr,
                                           .dlpi_name = object->dlpi_name,
                                           .dlpi_phdr = object->dlpi_phdr,
                                           .dlpi_phnum = object->dlpi_phnum};
    return find_segment(object, search->address) != NULL;
}

/* Enables key logging for the contexts of the libssl in an object, if it has one. */
static void examine(const struct dl_phdr_info *object)
{
    const struct range addresses = object_range(object);
    struct symbols symbols = find_symbols(object, true);
    struct libcrypto_copies copies = {0};

    for (struct libssl *earlier = libssls; earlier < libssls + MAX_LIBSSL_LOADS; earlier++) {
        if (earlier->is_loaded && earlier->addresses.start < addresses.end &&
            addresses.start < earlier->addresses.end) {
            earlier->is_loaded = false;
        }
    }
    if (symbols.functions[SET_CALLBACK] == NULL) {
        return;
    }
    if (!symbols.is_imported[RUN_ONCE]) {
        add_if_libcrypto(&copies, &symbols);
    } else if (dl_iterate_phdr(find_shared_libcrypto, &copies) != 0) {
        return;
    }
    size_t slot = libssl_count++;
    if (slot >= MAX_LIBSSL_LOADS) {
        return;
    }
    libssls[slot].addresses = addresses;
    libssls[slot].set_callback = (set_callback_function *)symbols.functions[SET_CALLBACK];
    libssls[slot].is_loaded = true;
    for (size_t i = 0; i < copies.count; i++) {
        new_index_function *new_index = (new_index_function *)copies.new_index[i];
        new_index(CRYPTO_EX_INDEX_SSL_CTX, 0, &libssls[slot], on_new_context, NULL, NULL);
    }
}

/*
 * glibc's startup code in every object calls this profiling hook, if it exists, once the object is relocated and its
 * dependencies are initialized. That includes objects that dlopen() loads. A program built for gprof has its own
 * hook, which takes precedence.
 */
void __gmon_start__(void); /* NOLINT(bugprone-reserved-identifier) */
void __gmon_start__(void)
{
    int saved_errno = errno;
    struct object_search caller = {.address = (uintptr_t)__builtin_return_address(0)};

    if (dl_iterate_phdr(find_object, &caller) != 0) {
        examine(&caller.object);
    }
    errno = saved_errno;
}
