"""Each test runs once for each release in RUN. The harness is shared with deploy/quickstart."""

import os
import sys

import pytest
from released import RUN, Release

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../deploy/lib"))
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system"))  # For the fake services.
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system/lib"))


@pytest.fixture(params=RUN, ids=lambda release: release.version)
def release(request: pytest.FixtureRequest) -> Release:
    if not request.param.is_built():
        pytest.skip("the released programs were not built")
    return request.param
