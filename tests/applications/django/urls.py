from django.contrib import admin
from django.urls import path

from library.models import Author, Book, Tag

admin.site.register([Author, Tag])
admin.site.register(Book, list_display=["title", "author", "added"], search_fields=["title", "author__name", "tags__name"],
                    list_filter=["author", "added"])
urlpatterns = [path("admin/", admin.site.urls)]
