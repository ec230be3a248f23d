"""Adapts MkDocs to a manual that is also read in the repository."""

import json
import re
from pathlib import Path
from typing import Any

DOCS = Path(__file__).resolve().parents[1]
NOT_PUBLISHED = ("site/", "man/", "mkdocs.yml", "generate")


def listed(entry: Any) -> list[str]:
    """Returns the documents in a part of the navigation."""
    if isinstance(entry, str):
        return [entry]
    return [name for item in (entry.values() if isinstance(entry, dict) else entry) for name in listed(item)]


def on_config(config: Any) -> None:
    config["docs_dir"] = str(DOCS)


def on_files(files: Any, config: Any) -> None:
    for file in [file for file in files if file.src_uri.startswith(NOT_PUBLISHED)]:
        files.remove(file)


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    """Source files are not part of the site, so a link to one becomes its path."""

    def replace(link: re.Match[str]) -> str:
        target = (Path(page.file.abs_src_path).parent / link[2]).resolve()
        if target.is_relative_to(DOCS) or not target.exists():
            return link[0]
        return f"{link[1]} (`{target.relative_to(DOCS.parent)}`)"

    return re.sub(r"\[([^\]]+)\]\((\.\./[^)#]+)(?:#[^)]*)?\)", replace, markdown)


def on_post_build(config: Any) -> None:
    """Removes the documents that are not in the navigation from the search index."""
    urls = {re.sub(r"(index)?\.md$", "", name).rstrip("/") for name in listed(config["nav"])}
    path = Path(config["site_dir"]) / "search/search_index.json"
    index = json.loads(path.read_text(encoding="utf-8"))
    index["docs"] = [entry for entry in index["docs"] if entry["location"].partition("#")[0].rstrip("/") in urls]
    path.write_text(json.dumps(index), encoding="utf-8")
