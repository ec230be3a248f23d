"""Locates the cache that all clones on a machine share. Deleting it is always safe."""
import os
from pathlib import Path


def cache_directory(name: str) -> Path:
    path = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "tocsin-tests", name)
    path.mkdir(parents=True, exist_ok=True)
    return path
