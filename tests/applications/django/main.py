"""Migrates, with rows between the two migrations, and goes through the admin pages."""
import os
import unittest

import django

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()

from django.contrib.auth.models import User  # noqa: E402
from django.core.management import call_command  # noqa: E402
from django.db import IntegrityError, connection  # noqa: E402
from django.db.models import Count  # noqa: E402
from django.test import Client  # noqa: E402
from django.utils.html import strip_tags  # noqa: E402
from library.models import Author, Book, Tag  # noqa: E402

check = unittest.TestCase()
browser = Client()


def text_of(answer):
    return " ".join(strip_tags(answer.content.decode()).split())


def page(path):
    answer = browser.get("/admin/" + path)
    check.assertEqual(answer.status_code, 200, path)
    return text_of(answer)


def submit(path, **form):
    answer = browser.post("/admin/" + path, form)
    check.assertEqual(answer.status_code, 302, text_of(answer))


call_command("migrate", "library", "0001", verbosity=0)
with connection.cursor() as cursor:
    cursor.execute("INSERT INTO library_author (name) VALUES ('Austen')")
    cursor.execute("INSERT INTO library_book (title, author_id, pages, added) VALUES ('Emma', 1, 474, now())")
call_command("migrate", verbosity=0)
check.assertEqual(list(Book.objects.values_list("id", "length", "price", "order", "facts", "editor__name")), [(1, 474, 0, 1, {}, "Austen")])
check.assertRaises(IntegrityError, Author.objects.filter(id=1).update, name=None)
check.assertRaises(IntegrityError, Book.objects.update, length=-1)
check.assertRaises(IntegrityError, Book.objects.update, editor_id=7)

check.assertEqual(User.objects.create_superuser("ann", password="secret").id, 1)
submit("login/", username="ann", password="secret")
submit("library/author/add/", name="Melville")
submit("library/tag/add/", name="sea")
book = dict(title="Moby Dick", author=2, tags=[1], length=635, order=2, price="9.50", facts='{"whale": true}')
submit("library/book/add/", **book)
check.assertIn("2 books", page("library/book/"))
found = page("library/book/?q=SEA")
check.assertTrue("Moby Dick" in found and "Emma" not in found)
check.assertIn("Emma", page("library/book/?author__id__exact=1&o=-3"))
check.assertIn("whale", page("library/book/2/change/"))
check.assertEqual(list(Tag.objects.annotate(n=Count("book")).values_list("name", "n")), [("sea", 1)])
submit("library/book/2/change/", **{**book, "title": "The Whale", "tags": []})
check.assertIn("Changed Title, Tags", page("library/book/2/history/"))
check.assertIn("Can add book", page("auth/user/1/change/"))
submit("auth/group/add/", name="readers", permissions=[1, 2])
check.assertIn("Books: 1", page("library/author/2/delete/"))
submit("library/author/2/delete/", post="yes")
check.assertEqual([b.title for b in Book.objects.all()], ["Emma"])
check.assertIn("Recent actions", page(""))
check.assertRaises(IntegrityError, Author.objects.create, name="Austen")

call_command("flush", interactive=False, verbosity=0)
check.assertEqual((Book.objects.count(), Author.objects.create(name="Woolf").id), (0, 1))
