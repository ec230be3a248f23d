"""Adapts MkDocs to a manual that is also read in the repository."""

import re
from pathlib import Path
from typing import Any

DOCS = Path(__file__).resolve().parents[1]
NOT_PUBLISHED = ("site/", "man/", "mkdocs.yml", "generate")


def expand(entry: Any) -> Any:
    """Replaces each directory in the navigation with its documents, starting with its index."""
    if isinstance(entry, list):
        return [expand(item) for item in entry]
    if isinstance(entry, dict):
        return {title: expand(item) for title, item in entry.items()}
    if entry.endswith("/"):
        return [entry + name for name in sorted((path.name for path in (DOCS / entry).glob("*.md")), key=lambda n: (n != "index.md", n))]
    return entry


def on_config(config: Any) -> None:
    config["docs_dir"] = str(DOCS)
    config["nav"] = expand(config["nav"])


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
