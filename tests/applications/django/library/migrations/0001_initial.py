from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.CreateModel("Author", [("id", models.AutoField(primary_key=True)), ("name", models.CharField(max_length=50))]),
        migrations.CreateModel("Tag", [("id", models.BigAutoField(primary_key=True)), ("name", models.SlugField())]),
        migrations.CreateModel("Book", [
            ("id", models.BigAutoField(primary_key=True)),
            ("title", models.CharField(max_length=100)),
            ("isbn", models.CharField(max_length=13, null=True, unique=True)),
            ("author", models.ForeignKey("library.Author", models.CASCADE)),
            ("tags", models.ManyToManyField("library.Tag", blank=True)),
            ("pages", models.PositiveIntegerField(default=0)),
            ("price", models.DecimalField(max_digits=6, decimal_places=2, null=True)),
            ("added", models.DateTimeField(auto_now_add=True)),
        ], options={"unique_together": {("author", "title")}}),
    ]
