/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the operating system about the program that loaded the plugin; libwireshark does not report it. */
#ifndef KAFKA_HOST_PROCESS_H
#define KAFKA_HOST_PROCESS_H

#include <stdbool.h>
#include <stdio.h>

/* Returns true in the Wireshark GUI, false in tshark and other command-line programs. */
bool kafka_has_gui(void);

/* Returns the address of a function of the program or of its libraries, or NULL if none has this name. */
void *kafka_find_symbol(const char *name);

/* Returns the program and its arguments, or NULL if they are unavailable. Release the result with g_strfreev(). */
char **kafka_command_line(void);

/* Lets the program finish its work and clean up, and then replaces its exit status. Call at most once. */
void kafka_set_exit_status(int status);

/* Returns whether `file`, which is stdout or stderr, is a terminal or a Windows console. */
bool kafka_is_terminal(FILE *file);

/* Stops Windows from translating line feeds, which would corrupt CSV and the values in it. Does nothing elsewhere. */
void kafka_set_binary_mode(FILE *file);

/*
 * Denies other users access to all files and folders that the process creates from now on, including the exported
 * objects that tshark itself writes. Not for the GUI. Does nothing on Windows, where files inherit from their folder.
 */
void kafka_make_new_files_private(void);

#endif
