name: Bug report
description: A wrong or missing result, or a problem with installation
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        **Captures contain secrets, and attachments are public as soon as you upload them.**

        The plugin masks credentials only in its own output. Capture files, log segments, hex dumps and screenshots of
        the Packet Bytes pane still contain passwords, tokens and record data. Never attach original production
        captures or TLS key logs. Attach a copy made with `kafka-pcap redact incident.pcapng -o shareable.pcapng`, which
        still has addresses and names (see `docs/secrets.md`), or reproduce the problem on a test cluster.

        Report crashes, hangs and unmasked credentials privately, as described in `SECURITY.md`.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the command, filter or menu item, and any preferences that you changed.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Wireshark and plugin versions
      description: >-
        Paste the output of `tshark --version` and the Kafka lines of `tshark -G plugins`, or copy them from About
        Wireshark. Name the archive or package that you installed, if any.
      render: text
    validations:
      required: true
  - type: input
    id: kafka
    attributes:
      label: Broker and client versions
      placeholder: Kafka 3.9, librdkafka 2.6, SASL_SSL
  - type: textarea
    id: output
    attributes:
      label: Output
      description: >-
        Include any warnings. `tshark -2 -r FILE -Y "frame.number == 123" -O kafka` prints one packet. Record contents,
        addresses and names are not masked.
      render: text
  - type: checkboxes
    id: secrets
    attributes:
      label: Secrets
      options:
        - label: This report and its attachments contain no real credentials, production TLS keys or private data.
          required: true
