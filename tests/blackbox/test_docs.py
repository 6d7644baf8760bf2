"""The links of the documentation, and the source files that it names, lead somewhere."""
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("*/README.md"), *ROOT.glob("sdk/*/README.md")])


def prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def anchors(page):
    titles = (re.sub(r"<.*?>", "", title).strip() for title in re.findall(r"(?m)^#+ (.*)$", prose(page)))
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles} | set(re.findall(r'<a (?:id|name)="(.*?)"', prose(page)))


class Docs(unittest.TestCase):
    def test_every_link_has_its_page_and_heading(self):
        broken = []
        for page in PAGES:
            for path, anchor in re.findall(r"\]\((?!\w+:)([^)#\s]*)#?([^)\s]*)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
                target = page.parent / path if path else page
                if not target.exists() or (anchor and anchor not in anchors(target)):
                    broken.append("%s: %s#%s" % (page.relative_to(ROOT), path, anchor))
        self.assertEqual(broken, [])

    def test_every_named_file_exists(self):
        named = ((page, path) for page in PAGES for path in re.findall(r"`((?:src|tests|bench|scripts|cmake)/[\w/.-]+)`", prose(page)))
        self.assertEqual(["%s: %s" % (page.relative_to(ROOT), path) for page, path in named if "NAME" not in path and not (ROOT / path).exists()], [])


if __name__ == "__main__":
    unittest.main()
