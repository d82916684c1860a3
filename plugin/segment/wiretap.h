/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compatibility layer for the wiretap API of Wireshark 4.0 to 4.6.
 *
 * struct wtap is public since 4.6. For earlier versions its leading members are declared here, and
 * kafka_wtap_layout_matches() verifies the layout at run time.
 */
#ifndef KAFKA_SEGMENT_WIRETAP_H
#define KAFKA_SEGMENT_WIRETAP_H

#define WS_BUILD_DLL
#include <wireshark.h>

#include <ws_version.h>

#ifndef WIRESHARK_VERSION_MAJOR
#define WIRESHARK_VERSION_MAJOR VERSION_MAJOR
#define WIRESHARK_VERSION_MINOR VERSION_MINOR
#endif

#define KAFKA_WIRETAP_AT_LEAST(major, minor)                                                                           \
    (WIRESHARK_VERSION_MAJOR > (major) || (WIRESHARK_VERSION_MAJOR == (major) && WIRESHARK_VERSION_MINOR >= (minor)))

#ifndef WS_DLL_PUBLIC_DEF
#define WS_DLL_PUBLIC_DEF __attribute__((visibility("default")))
#endif

#if KAFKA_WIRETAP_AT_LEAST(4, 4)
#include <wsutil/array.h>
typedef bool kafka_wtap_bool;
typedef int64_t kafka_wtap_int64;
#else
typedef gboolean kafka_wtap_bool;
typedef gint64 kafka_wtap_int64;
#endif
#include <wiretap/wtap.h>
#include <wsutil/buffer.h>

/* The packet buffer is a separate argument before 4.6 and a member of the record since then. */
#if KAFKA_WIRETAP_AT_LEAST(4, 6)
#define KAFKA_WTAP_BUFFER_ARGUMENT
#define KAFKA_WTAP_BUFFER(rec) (&(rec)->data)
#else
#define KAFKA_WTAP_BUFFER_ARGUMENT , Buffer *buffer
#define KAFKA_WTAP_BUFFER(rec)     (buffer)
#endif

#if KAFKA_WIRETAP_AT_LEAST(4, 6)
#include <wiretap/wtap_module.h>
#include <wiretap/file_wrappers.h>

/* Always true, because Wireshark's own header declares the layout. */
static inline bool kafka_wtap_layout_matches(const struct wtap *wth _U_)
{
    return true;
}

/* Initializes `rec` as a packet with the encapsulation `encap`. */
static inline void kafka_wtap_begin_packet(wtap_rec *rec, int encap)
{
    wtap_setup_packet_rec(rec, encap);
}

/* Commits `size` bytes written to the record's buffer. */
static inline void kafka_wtap_end_packet(wtap_rec *rec, size_t size)
{
    ws_buffer_increase_length(&rec->data, size);
}

#else

/* Wiretap exports these functions, but some versions do not install their header or one that it includes. */
WS_DLL_PUBLIC kafka_wtap_int64 file_seek(FILE_T stream, kafka_wtap_int64 offset, int whence, int *err);
WS_DLL_PUBLIC int file_read(void *buf, unsigned int count, FILE_T file);
WS_DLL_PUBLIC kafka_wtap_bool wtap_read_bytes(FILE_T fh, void *buf, unsigned int count, int *err, char **err_info);
WS_DLL_PUBLIC int file_error(FILE_T fh, char **err_info);

typedef kafka_wtap_bool (*kafka_wtap_read_cb)(struct wtap *, wtap_rec *, Buffer *, int *, char **, kafka_wtap_int64 *);
typedef kafka_wtap_bool (*kafka_wtap_seek_read_cb)(struct wtap *, kafka_wtap_int64, wtap_rec *, Buffer *, int *,
                                                   char **);

struct wtap {
    FILE_T fh;
    FILE_T random_fh;
    kafka_wtap_bool ispipe;
    int file_type_subtype;
    unsigned snapshot_length;
    GArray *shb_hdrs;
#if KAFKA_WIRETAP_AT_LEAST(4, 4)
    GArray *shb_iface_to_global;
#endif
    GArray *interface_data;
    unsigned next_interface_data;
    GArray *nrb_hdrs;
    GArray *dsbs;
#if KAFKA_WIRETAP_AT_LEAST(4, 2)
    GArray *meta_events;
#endif
    char *pathname;
    void *priv;
    void *wslua_data;
    kafka_wtap_read_cb subtype_read;
    kafka_wtap_seek_read_cb subtype_seek_read;
    void (*subtype_sequential_close)(struct wtap *);
    void (*subtype_close)(struct wtap *);
    int file_encap;
    int file_tsprec;
};

/*
 * Checks the declared layout of a newly opened `wth` against wiretap's accessors, using members on both sides of those
 * that the reader needs. Temporarily writes marker values.
 */
static inline bool kafka_wtap_layout_matches(struct wtap *wth)
{
    int encap = wth->file_encap;
    int precision = wth->file_tsprec;
    bool is_known = encap == WTAP_ENCAP_UNKNOWN && precision == WTAP_TSPREC_USEC && wth->priv == NULL &&
                    wth->pathname != NULL && wth->subtype_close == NULL && wth->subtype_sequential_close == NULL &&
                    wtap_file_encap(wth) == encap && wtap_file_tsprec(wth) == precision &&
                    wtap_file_type_subtype(wth) == wth->file_type_subtype &&
                    wtap_snapshot_length(wth) == wth->snapshot_length;

    if (is_known) {
        wth->file_encap = 0x5a5a;
        wth->file_tsprec = 0x3c3c;
        is_known = wtap_file_encap(wth) == 0x5a5a && wtap_file_tsprec(wth) == 0x3c3c;
        wth->file_encap = encap;
        wth->file_tsprec = precision;
    }
    return is_known;
}

static inline void kafka_wtap_begin_packet(wtap_rec *rec, int encap)
{
    rec->rec_type = REC_TYPE_PACKET;
    rec->rec_header.packet_header.pkt_encap = encap;
}

static inline void kafka_wtap_end_packet(wtap_rec *rec _U_, size_t size _U_)
{
}

#endif

#endif
