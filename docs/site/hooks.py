"""Hooks for MkDocs that build the site from pages that are written for a git forge.

Pages are identified by their path in the repository. Files outside docs/ become part of the site if a page links to them.
"""

import functools
import html
import logging
import posixpath
import re
import subprocess
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

import cmarkgfm
import pygments
from bs4 import BeautifulSoup
from markdown.extensions.toc import nest_toc_tokens
from mkdocs.structure.files import File, Files
from mkdocs.structure.toc import get_toc
from mkdocs.utils import get_relative_url
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, find_lexer_class_for_filename, get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/index.md"
BUILD_FILES = ("docs/build", "docs/images/update", "docs/site/")
HEADINGS = ["h1", "h2", "h3", "h4", "h5", "h6"]

log = logging.getLogger("mkdocs.hooks")
# Shows only problems. The option --quiet would hide warnings too, and --strict would then ignore them.
logging.getLogger("mkdocs").setLevel(logging.WARNING)


@functools.cache
def repository_files():
    """Returns the files that git does not ignore, so that the site never contains build output or generated keys."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    paths = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return {path for path in paths if (ROOT / path).is_file()}


@functools.cache
def directory_entries(path):
    prefix = path + "/"
    return sorted({each.removeprefix(prefix).split("/")[0] for each in repository_files() if each.startswith(prefix)})


def exists(path):
    return path in repository_files() or bool(directory_entries(path))


def is_documentation(path):
    return path.startswith("docs/") and not path.startswith(BUILD_FILES)


@functools.cache
def is_page(path):
    """Returns false for images and binary files, which the site contains unchanged."""
    return (ROOT / path).is_dir() or not (path.endswith(".svg") or b"\0" in (ROOT / path).read_bytes())


def site_file(path, config):
    """Returns the file of the site for a file or directory of the repository."""
    name = path.removeprefix("docs/") if is_documentation(path) else "repository/" + path
    if (ROOT / path).is_dir():
        name += "/files.md"
    elif is_page(path) and not path.endswith(".md"):
        name += ".md"
    file = File(name, str(ROOT), config.site_dir, config.use_directory_urls)
    file.abs_src_path = str(ROOT / path)
    return file


def repository_path(file):
    return Path(file.abs_src_path).relative_to(ROOT).as_posix()


def highlight(code, lexer):
    return BeautifulSoup(pygments.highlight(code, lexer, HtmlFormatter(cssclass="highlight", wrapcode=True)), "html.parser")


@functools.cache
def document(path):
    """Returns the HTML of a Markdown page, of a source file, or of a directory with its README."""
    if (ROOT / path).is_dir():
        names = directory_entries(path)
        readme = (ROOT / path / "README.md").read_text("utf-8") if "README.md" in names else f"# `{path}`"
        links = "".join(f"- [`{name}`]({quote(name)})\n" for name in names if name != "README.md")
        text = f"{readme}\n\n## Files in `{path}`\n\n{links}"
    elif path.endswith(".md"):
        text = (ROOT / path).read_text("utf-8")
    else:
        page = BeautifulSoup(f"<h1>{html.escape(path)}</h1>", "html.parser")
        page.append(highlight((ROOT / path).read_text("utf-8"), (find_lexer_class_for_filename(path) or TextLexer)()))
        return page
    # This is the parser of GitHub. That of MkDocs has other rules for lists, and for tables and code in lists.
    content = cmarkgfm.markdown_to_html_with_extensions(
        text,
        options=cmarkgfm.Options.CMARK_OPT_UNSAFE | cmarkgfm.Options.CMARK_OPT_GITHUB_PRE_LANG,
        extensions=["table", "strikethrough", "tagfilter", "tasklist"],
    )
    return BeautifulSoup(content, "html.parser")


def link_target(path, url):
    """Returns the path in the repository that a link of a page names, or None for another host or the page itself."""
    parts = urlsplit(url)
    if parts.scheme or parts.netloc or not parts.path:
        return None
    directory = path if (ROOT / path).is_dir() else posixpath.dirname(path)
    return posixpath.normpath(posixpath.join(directory, unquote(parts.path)))


def links(path):
    """Yields the element, its attribute and the target of each link and image that leads to another file."""
    for element in document(path).find_all(["a", "img"]):
        attribute = "href" if element.name == "a" else "src"
        target = link_target(path, element.get(attribute, ""))
        if target:
            yield element, attribute, target


def navigation(files):
    """Returns the navigation: the headings of the index, and below them the first link of each list item."""
    top = [{"Overview": files[INDEX].src_uri}]
    sections = {1: top}
    section = top
    entries = {}
    for element in document(INDEX).find_all(["h2", "h3", "li"]):
        if element.name != "li":
            level = int(element.name[1])
            section = sections[level] = []
            sections[level - 1].append({element.get_text(): section})
        elif element.a and (path := link_target(INDEX, element.a["href"])) in files and path not in entries:
            entries[path] = {element.a.get_text(): files[path].src_uri}
            section.append(entries[path])

    # The index leaves out pages that another page lists, like the alerts. They go below the page that links to most of them.
    unlisted = {path for path in files if is_documentation(path) and path.endswith(".md")} - {INDEX, *entries}
    while unlisted:
        linked = {path: list(dict.fromkeys(target for _, _, target in links(path) if target in unlisted)) for path in entries}
        parent = max(linked, key=lambda path: len(linked[path]))
        if not linked[parent]:
            log.warning("no page of the navigation links to %s; add it to %s", ", ".join(sorted(unlisted)), INDEX)
            break
        children = {path: {title(path): files[path].src_uri} for path in linked[parent]}
        entry = entries.pop(parent)
        [(name, page)] = entry.items()
        entry[name] = [{"Overview": page}, *children.values()]
        entries.update(children)
        unlisted -= children.keys()
    return top


def title(path):
    heading = document(path).h1
    return heading.get_text() if heading else path


def on_config(config):
    # The page for status 404 and the sitemap need the public URL of the site.
    config.theme.static_templates.clear()


def on_files(theme_and_docs, config):
    files = {}
    pending = sorted(filter(is_documentation, repository_files()))
    while pending:
        path = pending.pop()
        if path not in files:
            files[path] = site_file(path, config)
            if files[path].is_documentation_page():
                pending += [target for _, _, target in links(path) if exists(target)]
    config.nav = navigation(files)
    theme = [file for file in theme_and_docs if not Path(file.abs_src_path).is_relative_to(config.docs_dir)]
    return Files([*theme, *files.values()])


def on_page_read_source(page, config):
    """Gives MkDocs only the title, because on_page_content replaces the text."""
    return "# " + title(repository_path(page.file))


def rewrite_links(path, page, config):
    """Leaves links to missing files unchanged, so that the link checker reports them."""
    for element, attribute, target in links(path):
        if exists(target):
            fragment = urlsplit(element[attribute]).fragment
            element[attribute] = get_relative_url(site_file(target, config).url, page.url) + (fragment and "#" + fragment)


def add_anchors(content):
    """Gives each heading the anchor that GitHub gives it, and returns the table of contents."""
    tokens = []
    counts = {}
    for heading in content.find_all(HEADINGS):
        text = heading.get_text()
        anchor = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        counts[anchor] = counts.get(anchor, -1) + 1
        heading["id"] = f"{anchor}-{counts[anchor]}" if counts[anchor] else anchor
        tokens.append({"level": int(heading.name[1]), "id": heading["id"], "name": html.escape(text)})
    return get_toc(nest_toc_tokens(tokens))


def format_code(content, page):
    for block in content.find_all("pre", lang=True):
        if block["lang"] == "mermaid":
            # With the class "mermaid", the theme would load the library from another host.
            block.attrs = {"class": "diagram"}
            block.string = block.get_text()
            continue
        try:
            block.replace_with(highlight(block.get_text(), get_lexer_by_name(block["lang"])))
        except ClassNotFound:
            pass
    if content.find(class_="diagram"):
        library = get_relative_url("assets/mermaid/mermaid.tiny.js", page.url)
        scripts = f'<script src="{library}"></script><script>mermaid.run({{querySelector: ".diagram"}})</script>'
        content.append(BeautifulSoup(scripts, "html.parser"))


def on_page_content(_, page, config, files):
    path = repository_path(page.file)
    content = document(path)
    rewrite_links(path, page, config)
    page.toc = add_anchors(content)
    format_code(content, page)
    # The search index is made of this result. Source files would crowd out the pages, so only their names are indexed.
    return str(content if path.endswith(".md") else content.h1)


def on_page_context(context, page, config, nav):
    """Completes the page after the search has indexed it."""
    content = document(repository_path(page.file))
    for heading in content.find_all(HEADINGS[1:]):
        link = content.new_tag("a", href="#" + heading["id"], title="Link to this section", attrs={"class": "headerlink"})
        link.string = "\N{PILCROW SIGN}"
        heading.append(link)
    page.content = str(content)
    return context
