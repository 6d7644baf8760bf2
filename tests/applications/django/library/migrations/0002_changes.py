from django.db import migrations, models


def name_editors(apps, _):
    apps.get_model("library", "Book").objects.update(editor=models.F("author"))


class Migration(migrations.Migration):
    dependencies = [("library", "0001_initial")]
    operations = [
        migrations.AlterField("Author", "id", models.BigAutoField(primary_key=True)),
        migrations.AlterField("Author", "name", models.CharField(max_length=200, unique=True)),
        migrations.AlterUniqueTogether("Book", set()),
        migrations.RemoveField("Book", "isbn"),
        migrations.RenameField("Book", "pages", "length"),
        migrations.AlterField("Book", "price", models.DecimalField(max_digits=10, decimal_places=2, default=0)),
        migrations.AddField("Book", "order", models.PositiveSmallIntegerField(default=1)),
        migrations.AddField("Book", "facts", models.JSONField(default=dict, blank=True)),
        migrations.AddField("Book", "editor", models.ForeignKey("library.Author", models.SET_NULL, null=True, blank=True, related_name="+")),
        migrations.AddIndex("Book", models.Index(fields=["author", "-added"], name="newest")),
        migrations.AddConstraint("Book", models.CheckConstraint(condition=models.Q(price__gte=0), name="no_debt")),
        migrations.RunPython(name_editors),
    ]
