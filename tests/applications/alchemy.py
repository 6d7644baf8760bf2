"""SQLAlchemy makes and drops a schema in one transaction each. libpq's environment says where the database is."""
import sqlalchemy as sa

schema = sa.MetaData()
teams = sa.Table("teams", schema, sa.Column("id", sa.Integer, primary_key=True), sa.Column("name", sa.String(50), unique=True, comment="In full"),
                 sa.Column("captain", sa.ForeignKey("players.id", use_alter=True, name="led_by")), comment="Who plays")
players = sa.Table("players", schema, sa.Column("id", sa.Integer, sa.Identity(start=10), primary_key=True),
                   sa.Column("team", sa.ForeignKey("teams.id", ondelete="CASCADE"), index=True),
                   sa.Column("shirt", sa.Integer, sa.Sequence("shirts", start=7)),
                   sa.Column("foot", sa.Enum("left", "right", name="foot"), server_default="right"))
engine = sa.create_engine("postgresql+psycopg://")

with engine.connect() as connection:
    schema.create_all(connection)
    assert sa.inspect(connection).has_table("teams")
    connection.rollback()
assert sa.inspect(engine).get_table_names() == []

for _ in range(2):
    with engine.begin() as connection:
        schema.create_all(connection)
        schema.create_all(connection)
        assert connection.execute(teams.insert().values(name="Reds")).inserted_primary_key == (1,)
        connection.execute(players.insert().values(team=1))
    with engine.begin() as connection:
        assert connection.execute(players.select()).all() == [(10, 1, 7, "right")]
        assert sa.inspect(connection).get_table_comment("teams") == {"text": "Who plays"}
        assert sa.inspect(connection).get_columns("players")[0]["identity"]["start"] == 10
        schema.drop_all(connection)
    assert sa.inspect(engine).get_table_names() == sa.inspect(engine).get_sequence_names() == []
