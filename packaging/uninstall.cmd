@echo off
rem SPDX-License-Identifier: GPL-2.0-or-later
"%~dp0install.cmd" --remove
