"""Fixtures that give each test file in this directory one installation and one browser."""
import os

import browser
import pytest
from web_world import World


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    """The company in web_company.py, with two edges per site and no alerts."""
    made = World(str(tmp_path_factory.mktemp("world")), os.environ["PROGRAMS"], edges=2)
    try:
        made.boot()
        yield made
    finally:
        made.close()


@pytest.fixture(scope="module")
def screen(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    made = browser.Browser(str(tmp_path_factory.mktemp("browser")), 1280, 800)
    yield made
    made.close()
