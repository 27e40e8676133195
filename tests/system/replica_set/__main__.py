"""Parses the arguments, installs the clients, and runs the campaign in private namespaces."""

import argparse
import os
import random
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import __doc__ as usage
from . import installation
from .campaign import Campaign
from .coordinators import COORDINATORS
from .faults import plan

SKIPPED = 77
# When the first process of a PID namespace exits, the kernel kills the others.
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=usage, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("eventlog", type=Path)
    parser.add_argument("coordinator", choices=COORDINATORS)
    parser.add_argument("--work", type=Path, required=True, help="where the installed clients are kept")
    parser.add_argument("--clients", nargs="+", choices=installation.TOOLS, default=list(installation.TOOLS))
    parser.add_argument("--faults", type=int, default=100)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument(
        "--outlast-client-timeouts",
        action="store_true",
        help="keep a suspended or isolated leader away until all clients have left it, which takes minutes",
    )
    return parser.parse_args()


def missing_requirement(arguments: argparse.Namespace) -> str | None:
    tools = ["unshare", "ip", "nft", "openssl", *COORDINATORS[arguments.coordinator].tools]
    tools += [tool for client in arguments.clients for tool in installation.TOOLS[client]]
    if missing := [tool for tool in tools if shutil.which(tool) is None]:
        return ", ".join(missing)
    if os.geteuid() != 0:
        return "root"
    probe = "ip link add name probe type bridge && nft add table bridge probe"
    if subprocess.run([*UNSHARE, "sh", "-c", probe], check=False).returncode != 0:
        return "namespaces, bridges and nftables in the kernel"
    return None


def main() -> int:
    arguments = parse_arguments()
    work = arguments.work.resolve()
    if os.getpid() != 1 or "EVENTLOG_CAMPAIGN_IS_INSIDE" not in os.environ:
        if missing := missing_requirement(arguments):
            print(f"skipped: requires {missing}")
            return SKIPPED
        installation.install(arguments.clients, work)
        os.execvpe(UNSHARE[0], [*UNSHARE, *sys.orig_argv], os.environ | {"EVENTLOG_CAMPAIGN_IS_INSIDE": "1"})

    directory = Path(tempfile.mkdtemp(prefix="replica-set-"))
    print(f"{arguments.coordinator}, seed {arguments.seed}, in {directory}", flush=True)
    commands = {client: installation.command(client, work) for client in arguments.clients}
    campaign = Campaign(arguments.eventlog.resolve(), COORDINATORS[arguments.coordinator], commands, directory)
    if not campaign.run(plan(arguments.seed, arguments.faults, arguments.outlast_client_timeouts)):
        return 1
    shutil.rmtree(directory)
    return 0


if __name__ == "__main__":
    sys.exit(main())
