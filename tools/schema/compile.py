# SPDX-License-Identifier: GPL-2.0-or-later
"""Compiles schema/ into C tables. The build calls this; see README.md."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from tools.schema import descriptions, errors, keys, password_configs, privacy, removed, values
from tools.schema.emit import SchemaWriter
from tools.schema.model import SchemaError
from tools.schema.resolve import read_meanings, resolve

ROOT = Path(__file__).resolve().parents[2]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--schema", type=Path, default=ROOT / "schema", help="schema directory")
    parser.add_argument(
        "--meanings",
        type=Path,
        default=ROOT / "plugin" / "wire" / "schema" / "meaning.h",
        help="header that lists the meanings",
    )
    parser.add_argument("--keys-out", type=Path, help="API key, error code and field path enums (schema/keys.h)")
    parser.add_argument("--schema-out", type=Path, required=True, help="messages and fields, for wire/schema/schema.h")
    parser.add_argument("--display-out", type=Path, required=True, help="filter names, for view/item/display.h")
    parser.add_argument("--errors-out", type=Path, help="error codes, for wire/schema/errors.h")
    parser.add_argument("--password-configs-out", type=Path, help="for wire/schema/password_configs.h")
    parser.add_argument("--privacy-out", type=Path, help="classes of fields, for wire/schema/privacy.h")
    parser.add_argument("--removed-out", type=Path, help="removed versions, for wire/schema/removed.h")
    parser.add_argument("--values-out", type=Path, help="names of enumerated values, for host/value_names.h")
    arguments = parser.parse_args()
    try:
        schema = resolve(arguments.schema, arguments.meanings)
        if arguments.keys_out:
            arguments.keys_out.parent.mkdir(exist_ok=True)
            arguments.keys_out.write_text(keys.write(schema, errors.read(arguments.schema)), encoding="utf-8")
        writer = SchemaWriter(schema)
        arguments.schema_out.write_text(writer.write(), encoding="utf-8")
        displays = writer.write_displays(descriptions.read(arguments.schema, schema))
        arguments.display_out.write_text(displays, encoding="utf-8")
        if arguments.errors_out:
            error_codes = errors.read(arguments.schema)
            apis = {api.key: api.name for api in schema.apis}
            severities = errors.severities(arguments.schema, error_codes, apis)
            causes = errors.causes(arguments.schema, error_codes, apis)
            arguments.errors_out.write_text(errors.write(error_codes, severities, causes), encoding="utf-8")
        if arguments.password_configs_out:
            arguments.password_configs_out.write_text(password_configs.write(arguments.schema), encoding="utf-8")
        if arguments.privacy_out:
            arguments.privacy_out.write_text(privacy.write(schema), encoding="utf-8")
        if arguments.removed_out:
            arguments.removed_out.write_text(removed.write(removed.read(arguments.schema)), encoding="utf-8")
        if arguments.values_out:
            enumerations = values.read(arguments.schema, read_meanings(arguments.meanings))
            arguments.values_out.write_text(values.write(enumerations), encoding="utf-8")
    except SchemaError as error:
        sys.exit(f"compile.py: {error}")


if __name__ == "__main__":
    main()
