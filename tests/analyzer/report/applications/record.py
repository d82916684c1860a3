# SPDX-License-Identifier: GPL-2.0-or-later
"""
Records the captures and application logs in data/ on a two-broker cluster. This takes a few minutes.

Requires pip and the tools listed in tests/common/broker.py. Run ../test_applications.py afterwards: it also
checks that the captures contain the intended situations, some of which depend on timing.
"""

import argparse
import gzip
import json
from contextlib import closing

from tests.analyzer.report.applications.clients import Java, Librdkafka
from tests.analyzer.report.applications.logs import capture_path, log_path
from tests.analyzer.report.applications.proxy import Proxy
from tests.analyzer.report.applications.scenarios import RECORDINGS
from tests.analyzer.report.applications.stage import PROXIED, Stage
from tests.common.broker import CLIENT, INTERNAL, Broker, capture, cluster, isolate


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help=f"{', '.join(RECORDINGS)} (default: all)")
    names = parser.parse_args().names or list(RECORDINGS)
    if unknown := set(names) - RECORDINGS.keys():
        parser.error(f"no such recording: {', '.join(sorted(unknown))}")
    isolate(Librdkafka.requirement)
    brokers = [Broker(node_id, [PROXIED], {"log.cleaner.backoff.ms": 500}) for node_id in (1, 2)]
    with cluster(*brokers), closing(Java(brokers[0].address(INTERNAL))) as java:
        proxies = [Proxy(broker, PROXIED) for broker in brokers]
        libraries = {library.name: library for library in (java, Librdkafka())}
        for name in names:
            print(name, flush=True)
            library, scenario = RECORDINGS[name]
            stage = Stage(name, libraries[library], java, proxies[0])
            with capture(capture_path(name), [CLIENT.port, PROXIED.port]):
                scenario(stage)
                stage.close()
            lines = "".join(json.dumps(entry) + "\n" for entry in stage.log)
            log_path(name).write_bytes(gzip.compress(lines.encode(), mtime=0))


if __name__ == "__main__":
    main()
