import os

import pytest

from janua.testing import start_trial


@pytest.fixture(scope="session")
def trial():
    with start_trial() as trial:
        os.environ.update(trial.env)
        yield trial
