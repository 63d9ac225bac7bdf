import re
import subprocess

import pytest


@pytest.fixture(scope="session")
def bootstrap_servers():
    """A cluster for the whole run. It stops when its standard input is closed, at the latest with pytest."""
    command = ["node_modules/.bin/tidemark", "up", "--temporary", "--until-stdin-ends", "--brokers", "1"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as cluster:
        ready = re.search(r"bootstrap (\S+)", cluster.stdout.readline())
        assert ready, "the cluster did not start; its reason is above"
        yield ready[1].split(",")
        cluster.stdin.close()
