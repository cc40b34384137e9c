import os

import pytest

from janua.testing import start_dev_server


@pytest.fixture(scope="session")
def dev_server():
    with start_dev_server() as dev_server:
        os.environ.update(dev_server.env)
        yield dev_server
