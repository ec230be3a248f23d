"""Adapts MkDocs to a manual that is also read in the repository."""

import html
import json
import logging
import re
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

DOCS = Path(__file__).resolve().parents[1]
NOT_PUBLISHED = ("site/", "man/", "mkdocs.yml", "generate")
KEYWORDS = DOCS / "site/keywords.yml"
# A match in a short list of tags scores higher, so the hundreds of short headings in the reference would outrank the guides. Material 8.2
# ignores an entry's boost, so shorter lists are padded to this length instead.
MIN_TAGS = 30

log = logging.getLogger("mkdocs.hooks")


def listed(entry: Any) -> list[str]:
    """Returns the documents in a part of the navigation."""
    if isinstance(entry, str):
        return [entry]
    return [name for item in (entry.values() if isinstance(entry, dict) else entry) for name in listed(item)]


def on_config(config: Any) -> None:
    config["docs_dir"] = str(DOCS)


def on_files(files: Any, config: Any) -> None:
    assets = [str(path) for path in config["extra_css"] + config["extra_javascript"]]
    for file in [file for file in files if file.src_uri.startswith(NOT_PUBLISHED) and file.src_uri not in assets]:
        files.remove(file)


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    """Source files are not part of the site, so a link to one becomes its path."""

    def replace(link: re.Match[str]) -> str:
        target = (Path(page.file.abs_src_path).parent / link[2]).resolve()
        if target.is_relative_to(DOCS) or not target.exists():
            return link[0]
        return f"{link[1]} (`{target.relative_to(DOCS.parent)}`)"

    return re.sub(r"\[([^\]]+)\]\((\.\./[^)#]+)(?:#[^)]*)?\)", replace, markdown)


def source(entry: dict[str, Any]) -> str:
    """Returns the document or section of a search entry as a Markdown link target, such as on-call/shifts.md#swap-a-shift."""
    url, separator, anchor = entry["location"].partition("#")
    document = f"{url}index.md" if (DOCS / url / "index.md").exists() else f"{url.rstrip('/')}.md"
    return document + separator + anchor


def plain_text(title: str) -> str:
    """Titles contain HTML in Material 9."""
    return html.unescape(re.sub(r"<[^>]+>", "", title))


def words(text: str) -> set[str]:
    """Splits text into words, because the search does not split a tag."""
    return set(re.findall(r"\w+(?:['.]\w+)*", text.lower()))


def add_tags(entries: dict[str, Any], keywords: dict[str, str]) -> None:
    """Turns headings and keywords into the tags of the search entries. The theme ranks a match in a tag above all other matches."""
    titles = {name: words(plain_text(entry["title"])) for name, entry in entries.items()}
    own = {name: titles[name] | words(keywords.get(name, "")) for name in entries}
    for name, entry in entries.items():
        document = name.partition("#")[0]
        tags = own[name] | own[document]
        if name != document and document.endswith("-api.md") and name not in keywords:
            # The words of an API heading would outrank the guide for that task, so only an endpoint's path is a tag. The search splits a
            # query at dashes.
            entry["tags"] = re.findall(r" (/[^-]+)", plain_text(entry["title"]))
        elif document.startswith("reference/"):
            entry["tags"] = sorted(tags)
        else:
            # A guide also gets the words of its sections, and the words of a heading count twice.
            tags = tags.union(*(own[section] for section in entries if section.startswith(f"{name}#")))
            entry["tags"] = sorted([*tags, *(titles[name] | titles[document])])
        entry["tags"] += ["_"] * (MIN_TAGS - len(entry["tags"]))


def on_post_build(config: Any) -> None:
    """Removes the documents that are not in the navigation from the search index, and adds keywords to the others."""
    documents = set(listed(config["nav"]))
    path = Path(config["site_dir"]) / "search/search_index.json"
    index = json.loads(path.read_text(encoding="utf-8"))
    index["docs"] = [entry for entry in index["docs"] if source(entry).partition("#")[0] in documents]
    entries = {source(entry): entry for entry in index["docs"]}
    keywords = yaml.safe_load(KEYWORDS.read_text(encoding="utf-8"))
    for name in sorted(keywords.keys() - entries.keys()):
        log.warning("%s lists %s, which is not a document or heading in the manual. Correct or remove the entry.", KEYWORDS, name)
    add_tags(entries, keywords)
    index["config"]["pipeline"] = ["trimmer", "stopWordFilter"]  # Makes Material 9 remove the punctuation around words, as Material 8 does.
    path.write_text(json.dumps(index), encoding="utf-8")
