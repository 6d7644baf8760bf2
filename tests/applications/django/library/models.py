from django.db import models


class Author(models.Model):
    name = models.CharField(max_length=200, unique=True)


class Tag(models.Model):
    name = models.SlugField()


class Book(models.Model):
    title = models.CharField(max_length=100)
    author = models.ForeignKey(Author, models.CASCADE)
    editor = models.ForeignKey(Author, models.SET_NULL, null=True, blank=True, related_name="+")
    tags = models.ManyToManyField(Tag, blank=True)
    length = models.PositiveIntegerField(default=0)
    order = models.PositiveSmallIntegerField(default=1)
    price = models.DecimalField(max_digits=10, decimal_places=2, default=0)
    facts = models.JSONField(default=dict, blank=True)
    added = models.DateTimeField(auto_now_add=True)

    class Meta:
        indexes = [models.Index(fields=["author", "-added"], name="newest")]
        constraints = [models.CheckConstraint(condition=models.Q(price__gte=0), name="no_debt")]
