; SPDX-License-Identifier: GPL-2.0-or-later
; Makes NASM's global symbols private to the plugin on macOS.
%macro hidden_global 1
    [GLOBAL %1:private_extern]
%endmacro
%define global hidden_global
