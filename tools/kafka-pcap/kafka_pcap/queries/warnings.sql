-- SPDX-License-Identifier: GPL-2.0-or-later
-- What is missing from the tables, and why
SELECT severity, kind, count, unit, option, message FROM warnings
