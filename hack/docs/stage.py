"""Copies the manual and the site's configuration into a folder from which Zensical builds.

The pages are written for GitHub, so the copy adapts what a site needs in another form.
Run it in the repository's root: stage.py REPOSITORY_URL FOLDER
"""

import os
import re
import shutil
import sys
from pathlib import Path

import yaml

DOCS = Path("docs")
HERE = Path(__file__).parent

# Code is matched first, so that what looks like a link inside of it stays as it is.
CODE_OR_LINK = re.compile(r"^ *```.*?^ *```$|`[^`]+`|\]\((?P<target>[^):#]+)(?P<anchor>#[^)]*)?\)", re.M | re.S)
FENCE_OR_TABLE_ROW = re.compile(r"^ *```.*?^ *```$|(?P<row>^\|[^\n]*)", re.M | re.S)


def pages_in(navigation):
    if isinstance(navigation, str):
        return {navigation}
    entries = navigation.values() if isinstance(navigation, dict) else navigation
    return {page for entry in entries for page in pages_in(entry)}


def navigation_errors(navigation):
    """Zensical checks links, but not the navigation."""
    pages = {page.relative_to(DOCS).as_posix() for page in DOCS.rglob("*.md")}
    listed = pages_in(navigation)
    return [f"docs/{page} is missing from nav in hack/docs/site.yaml" for page in sorted(pages - listed)] + [
        f"hack/docs/site.yaml lists docs/{page}, which does not exist" for page in sorted(listed - pages)
    ]


def github_anchors(page):
    headings = re.findall(r"^#+ (.*)$", page.read_text("utf-8"), re.M)
    return {"#" + re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def link_to_repository(page, text, repository, errors):
    """Points the links that leave docs to the repository. Zensical cannot check those, so this function does."""

    def replace(match):
        if not match["target"]:
            return match[0]
        target, anchor = Path(os.path.normpath(page.parent / match["target"])), match["anchor"] or ""
        if not target.exists():
            errors.append(f"{page} links to {target}, which does not exist")
        elif target.is_relative_to(DOCS) and target.is_file():
            return match[0]
        elif anchor and target.suffix == ".md" and anchor not in github_anchors(target):
            errors.append(f"{page} links to {target}, which has no heading {anchor}")
        return f"]({repository}/{'tree' if target.is_dir() else 'blob'}/main/{target.as_posix()}{anchor})"

    return CODE_OR_LINK.sub(replace, text)


def unescape_pipes(text):
    """GitHub needs a backslash before a pipe in a table's code span. Python-Markdown would print the backslash."""

    def replace(match):
        return re.sub(r"`[^`]+`", lambda code: code[0].replace(r"\|", "|"), match[0]) if match["row"] else match[0]

    return FENCE_OR_TABLE_ROW.sub(replace, text)


def main(repository, project):
    config = yaml.safe_load((HERE / "site.yaml").read_text("utf-8"))
    errors = navigation_errors(config["nav"])
    shutil.copytree(DOCS, project / DOCS)
    shutil.copy(HERE / "site.css", project / DOCS)
    for page in sorted(DOCS.rglob("*.md")):
        text = link_to_repository(page, page.read_text("utf-8"), repository, errors)
        (project / page).write_text(unescape_pipes(text), "utf-8")
    if errors:
        sys.exit("\n".join(f"error: {error}" for error in errors))

    # With repo_url, every page would ask GitHub's API for the repository's stars.
    config["nav"].append({"Source code": repository})
    # The page for a missing address needs the path under which GitHub Pages serves the site.
    owner, name = repository.split("/")[-2:]
    config["site_url"] = os.environ.get("SITE_URL") or f"https://{owner}.github.io/{name}/"
    (project / "mkdocs.yml").write_text(yaml.safe_dump(config, sort_keys=False), "utf-8")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
