"""Provides the previous release. The harness is shared with deploy/quickstart."""

import os
import sys

import pytest
from released import PREVIOUS, Release

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../deploy/lib"))
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system"))  # For the fake services.
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system/lib"))
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../docs"))


@pytest.fixture(scope="session")
def release() -> Release:
    if not PREVIOUS.is_built():
        pytest.skip("the released programs were not built")
    return PREVIOUS
