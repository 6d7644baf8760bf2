"""What the archives hold: everything that the server stores, in the namespace `f`, and the questions about it.

A part is a function that fills a running server and returns questions ("user: SELECT ..."). A new kind of stored thing
gets a part of its own, so that a server that does not know it can still make an archive of the others. Rows of `f` are
asked for by the names of their columns: the test adds columns.
"""
import json

from kalamdb import PASSWORD
from test_jobs import ended, job_of

PASSWORDS = {"root": PASSWORD, "ann": "password-of-ann", "bob": "password-of-bob", "robot": "password-of-robot",
             "admin": "password-of-admin"}
TYPES = {"flag": ("BOOLEAN", "true"), "small": ("SMALLINT", "-32768"), "whole": ("INT", "2147483647"),
         "big": ("BIGINT", "-9223372036854775808"), "narrow": ("FLOAT", "0.1"), "wide": ("DOUBLE", "-1.5e300"),
         "price": ("DECIMAL(20, 4)", "-1234567890123456.7891"), "words": ("TEXT", "'Größe 🦜 ''x'''"),
         "doc": ("JSON", """'{"b": [1, null], "a": "ä"}'"""), "raw": ("BYTES", "X'00ff0a'"),
         "mark": ("UUID", "'0190d6a5-0b1c-7c3e-8000-0123456789ab'"), "day": ("DATE", "'1969-12-31'"),
         "clock": ("TIME", "'23:59:59.999999'"), "moment": ("TIMESTAMP", "'2024-02-29 12:00:00.123456+02:00'"),
         "local": ("DATETIME", "'1900-01-01 00:00:00'"), "vector": ("EMBEDDING(3)", "'[0.5, -1, 3e10]'")}


def accounts(clients):
    root = clients["root"]
    for user, role in (("ann", "user"), ("bob", "user"), ("robot", "service"), ("admin", "dba")):
        root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE %s EMAIL '%s@example.org'" % (user, PASSWORDS[user], role, user))
    root.sql("CREATE USER 'gone' WITH PASSWORD 'x' ROLE user; DROP USER 'gone'")
    root.sql("CREATE USER 'linked' WITH OAUTH '%s' ROLE user" % json.dumps({"provider": "google", "subject": "42"}))
    root.sql("ALTER USER 'bob' SET EMAIL 'bob@example.com'")
    return ["root: SELECT user_id, password_hash, role, email, auth_type, auth_data, created_at, deleted_at FROM system.users"
            " WHERE user_id <> 'root' ORDER BY user_id",
            "root: SELECT audit_id, timestamp, actor_user_id, action, target, details FROM system.audit_log"
            " WHERE action IN ('CREATE_USER', 'ALTER_USER', 'DROP_USER', 'CREATE_TABLE', 'DROP_TABLE') ORDER BY audit_id",
            "ann: SELECT CURRENT_USER, CURRENT_ROLE"]


def namespaces(clients):
    clients["root"].sql("CREATE NAMESPACE f; CREATE NAMESPACE empty; CREATE NAMESPACE dropped; DROP NAMESPACE dropped;"
                        "ALTER NAMESPACE f SET OPTIONS (region = 'eu', level = 5)")
    return ["root: SELECT namespace_id, created_at, options, table_count FROM system.namespaces ORDER BY namespace_id"]


def types(clients):
    """Every type, with a value, as NULL and as the default of its column."""
    robot = clients["robot"]
    columns = ", ".join("%s %s, %s_d %s DEFAULT %s" % (name, kind, name, kind, value) if kind not in ("BYTES", "EMBEDDING(3)")
                        else "%s %s" % (name, kind) for name, (kind, value) in TYPES.items())
    robot.sql("CREATE TABLE f.types (id INT PRIMARY KEY, %s) WITH (TYPE = 'SHARED')" % columns)
    robot.sql("INSERT INTO f.types (id, %s) VALUES (1, %s)" % (", ".join(TYPES), ", ".join(v for _, v in TYPES.values())))
    robot.sql("INSERT INTO f.types (id, %s) VALUES (2, %s)" % (", ".join(TYPES), ", ".join("NULL" for _ in TYPES)))
    names = ", ".join("%s, %s_d" % (n, n) if k not in ("BYTES", "EMBEDDING(3)") else n for n, (k, _) in TYPES.items())
    return ["robot: SELECT id, %s, _seq FROM f.types ORDER BY id" % names]


def keys(clients):
    """Keys of each type that orders in its own way, deleted ones among them."""
    robot, questions = clients["robot"], []
    for name, kind, values in (("double", "DOUBLE", ["-1e300", "-0.5", "0", "1e-300", "7.25", "1e300"]),
                               ("text", "TEXT", ["''", "'a'", "'a b'", "'ab'", "'é'", "'\x01'", "'🦜'"]),
                               ("uuid", "UUID", ["'%08d-0000-4000-8000-000000000000'" % (i * 7) for i in range(9)]),
                               ("decimal", "DECIMAL(12, 2)", ["-10.5", "-10.49", "0", "9.99", "10"]),
                               ("date", "DATE", ["'1950-01-01'", "'1970-01-01'", "'2024-02-29'"]),
                               ("small", "SMALLINT", ["-32768", "-1", "0", "32767"])):
        robot.sql("CREATE TABLE f.by_%s (id %s PRIMARY KEY, n INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')" % (name, kind))
        for n, value in enumerate(values):
            robot.sql("INSERT INTO f.by_%s (id, n) VALUES (%s, %d)" % (name, value, n))
        robot.sql("UPDATE f.by_%s SET n = 100 WHERE id = %s; DELETE FROM f.by_%s WHERE id = %s" % (name, values[0], name, values[1]))
        questions += ["ann: SELECT id, n, _seq FROM f.by_%s ORDER BY id" % name,
                      "ann: SELECT n FROM f.by_%s WHERE id = %s" % (name, values[2]),
                      "root: SELECT id, n, _seq FROM f.by_%s WHERE _deleted = true" % name]
    return questions


def owners(clients):
    """A USER table of several owners, with generated keys, and more rows than one block of a file holds."""
    clients["ann"].sql("CREATE TABLE f.notes (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), title TEXT NOT NULL DEFAULT 'untitled',"
                       " n INT, at TIMESTAMP DEFAULT NOW()) WITH (TYPE = 'USER')")
    for user, count in (("ann", 250), ("bob", 60), ("robot", 3)):
        clients[user].sql("INSERT INTO f.notes (title, n) VALUES " + ", ".join("('%s %d', %d)" % (user, i, i) for i in range(count)))
        clients[user].sql("INSERT INTO f.notes (id) VALUES (%d)" % len(user))
        clients[user].sql("UPDATE f.notes SET title = 'changed' WHERE n % 10 = 1; DELETE FROM f.notes WHERE n % 10 = 2")
    clients["robot"].sql("EXECUTE AS USER 'without-account' (INSERT INTO f.notes (id, title) VALUES (1, 'prepared'))")
    questions = []
    for user in ("ann", "bob", "robot"):
        questions += ["%s: SELECT id, title, n, at, _seq FROM f.notes ORDER BY id" % user,
                      "%s: SELECT id, _seq FROM f.notes WHERE _seq > 1 ORDER BY _seq LIMIT 20" % user,
                      "%s: SELECT COUNT(*) FROM f.notes WHERE _deleted = true" % user]
    return questions + ["robot: EXECUTE AS USER 'without-account' (SELECT id, title, _seq FROM f.notes)"]


def events(clients):
    """A STREAM table whose events live longer than this test is needed."""
    clients["ann"].sql("CREATE TABLE f.events (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 3000000000)")
    for user in ("ann", "bob"):
        clients[user].sql("INSERT INTO f.events (id, v) VALUES (1, '%s'), (1, 'again'), (2, NULL), (3, 'x')" % user)
        clients[user].sql("DELETE FROM f.events WHERE id = 3")
    return ["%s: SELECT id, v, _seq FROM f.events ORDER BY _seq" % user for user in ("ann", "bob")]


def catalog(clients):
    """Tables with every option, and one that was dropped and made anew."""
    clients["admin"].sql("CREATE TABLE f.again (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED');"
                         "INSERT INTO f.again (id, v) VALUES (1, 'old'), (2, 'old'); DROP TABLE f.again;"
                         "CREATE TABLE f.again (id INT PRIMARY KEY, other INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA',"
                         " FLUSH_POLICY = 'rows:1000,interval:60', COMPRESSION = 'zstd');"
                         "INSERT INTO f.again (id) VALUES (2)")
    return ["admin: SELECT id, other, _seq FROM f.again",
            "root: SELECT table_name, table_type, created_at, schema_version, columns, options, access_level, storage_id"
            " FROM system.schemas WHERE namespace_id = 'f' ORDER BY table_name, schema_version"]


def altered(clients):
    """Rows of each version of a table whose columns came, went, grew and got other names."""
    admin, questions = clients["admin"], []
    for kind, user in (("SHARED", "robot"), ("USER", "ann")):
        name, writer, key = "changing_" + user, clients[user], 0
        admin.sql("CREATE TABLE f.%s (id INT PRIMARY KEY, small SMALLINT, narrow FLOAT, price DECIMAL(6, 2), gone TEXT, n INT)"
                  " WITH (TYPE = '%s')" % (name, kind))
        for change, columns, values in (
                (None, "small, narrow, price, gone, n", "-7, 0.1, 1234.56, 'gone', 1"),
                ("ADD COLUMN extra TEXT DEFAULT 'first'", "small, gone", "8, 'gone'"),
                ("ALTER COLUMN extra SET DEFAULT 'second'", "small", "9"),
                ("ALTER COLUMN small TYPE INT", "small", "100000"),
                ("DROP COLUMN gone", "small, extra", "4, NULL"),
                ("ADD COLUMN gone INT DEFAULT 5", "gone", "6"),
                ("RENAME COLUMN n TO m", "m", "10"),
                ("ALTER COLUMN small TYPE BIGINT", "small", "5000000000"),
                ("ALTER COLUMN narrow TYPE DOUBLE", "narrow", "0.1"),
                ("ALTER COLUMN price TYPE DECIMAL(20, 4)", "price", "1234567890.1234"),
                ("ALTER COLUMN m TYPE TEXT", "m", "'text'"),
                ("ALTER COLUMN id TYPE BIGINT", "id", "5000000000")):
            if change:
                admin.sql("ALTER TABLE f.%s %s" % (name, change))
            for _ in range(2 if columns != "id" else 0):
                key += 1
                writer.sql("INSERT INTO f.%s (id, %s) VALUES (%d, %s)" % (name, columns, key, values))
        writer.sql("INSERT INTO f.%s (id) VALUES (5000000000); UPDATE f.%s SET m = 'late' WHERE id IN (1, 3);"
                   "DELETE FROM f.%s WHERE id IN (2, 5)" % (name, name, name))
        admin.sql("ALTER TABLE f.%s RENAME TO changed_%s" % (name, user))
        questions += ["%s: SELECT id, small, narrow, price, extra, gone, m, _seq FROM f.changed_%s ORDER BY id" % (user, user),
                      "%s: SELECT id FROM f.changed_%s WHERE extra = 'first' AND small < 100 ORDER BY id" % (user, user),
                      "%s: DESCRIBE TABLE f.changed_%s" % (user, user)]
    return questions


def counts(clients):
    """What is known of the rows of each table without looking at them."""
    return ["root: SELECT table_name, logical_rows, deleted_rows FROM system.tables WHERE namespace_id = 'f' ORDER BY table_name"]


def history(clients):
    """Rows in files, some of them changed, deleted or added since."""
    root, questions = clients["root"], []
    for kind, user in (("SHARED", "robot"), ("USER", "ann")):
        name, writer = "f.flushed_" + user, clients[user]
        root.sql("CREATE TABLE %s (id INT PRIMARY KEY, v TEXT, price DECIMAL(10, 2)) WITH (TYPE = '%s')" % (name, kind))
        for first in (0, 100):
            writer.sql("INSERT INTO %s (id, v, price) VALUES " % name + ", ".join("(%d, 'row %d', %d.25)" % (i, i, i) for i in range(first, first + 100)))
            ended(root, job_of(root.sql("STORAGE FLUSH TABLE " + name)))
            writer.sql("UPDATE %s SET v = 'changed' WHERE id %% 10 = 3; DELETE FROM %s WHERE id %% 10 = 4" % (name, name))
        writer.sql("INSERT INTO %s (id) VALUES (1000)" % name)
        questions += ["%s: SELECT id, v, price, _seq FROM %s ORDER BY id" % (user, name),
                      "%s: SELECT v FROM %s WHERE id = 113" % (user, name),
                      "%s: SELECT COUNT(*), SUM(price) FROM %s WHERE v LIKE 'row%%'" % (user, name)]
    return questions


def rules(clients):
    """Indexes, constraints, references, policies, views and named types."""
    root = clients["root"]
    root.sql("CREATE TYPE f.mood AS ENUM ('calm', 'glad'); CREATE TABLE f.rooms (id INT PRIMARY KEY, name TEXT UNIQUE) WITH (TYPE = 'SHARED');"
             "CREATE TABLE f.messages (id INT PRIMARY KEY, room INT REFERENCES f.rooms (id), author TEXT, n INT CHECK (n >= 0), mood f.mood)"
             " WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC'); CREATE INDEX by_room ON f.messages (room, n);"
             "CREATE INDEX by_author ON f.messages (LOWER(author)) WHERE n > 10;"
             "INSERT INTO f.rooms (id, name) VALUES (1, 'hall'), (2, 'attic')")
    root.sql("INSERT INTO f.messages (id, room, author, n, mood) VALUES "
             + ", ".join("(%d, %d, '%s', %d, 'calm')" % (i, i % 2 + 1, ("Ann", "Bob")[i % 3 == 0], i) for i in range(60)))
    root.sql("CREATE POLICY own ON f.messages FOR SELECT TO user USING (LOWER(author) = CURRENT_USER());"
             "CREATE VIEW f.halls AS SELECT id, author FROM f.messages WHERE room = 1")
    return ["ann: SELECT id, room, n, mood, _seq FROM f.messages ORDER BY id", "bob: SELECT COUNT(*) FROM f.messages",
            "root: SELECT id FROM f.messages WHERE room = 2 AND n > 50 ORDER BY id", "root: SELECT id FROM f.messages WHERE LOWER(author) = 'bob' AND n > 10 ORDER BY id",
            "root: SELECT id, author FROM f.halls ORDER BY id", "root: SELECT id FROM f.rooms WHERE name = 'attic'", "root: SHOW CREATE TABLE f.messages"]


def sequences(clients):
    """Sequences, their counters, and comments."""
    clients["root"].sql("CREATE SEQUENCE f.tens START 10 INCREMENT 10; CREATE TABLE f.counted (id INT PRIMARY KEY DEFAULT nextval('f.tens'), v TEXT);"
                        "ALTER SEQUENCE f.tens OWNED BY f.counted.id; COMMENT ON TABLE f.counted IS 'by tens'; INSERT INTO f.counted (v) VALUES ('a'), ('b')")
    return ["root: SELECT id, v FROM f.counted ORDER BY id", "root: SHOW CREATE TABLE f.counted"]


def topics(clients):
    """A topic with a route, messages and the offset of a group."""
    clients["root"].sql("CREATE TABLE f.orders (id INT PRIMARY KEY, total DECIMAL(8, 2)); CREATE TOPIC f.ordered PARTITIONS 2;"
                        "ALTER TOPIC f.ordered ADD SOURCE f.orders ON INSERT WHERE total > 1; INSERT INTO f.orders VALUES (1, 0.5), (2, 2), (3, 3), (4, 4), (5, 5);"
                        "ACK f.ordered GROUP g UPTO OFFSET 0")
    return ["root: CONSUME FROM f.ordered FROM EARLIEST", "root: CONSUME FROM f.ordered PARTITION 1 FROM EARLIEST",
            "root: SELECT topic_id, partitions, routes FROM system.topics", "root: SELECT group_id, last_acked_offset FROM system.topic_offsets"]


def vectors(clients):
    """A vector index, and a row that left it."""
    clients["root"].sql("CREATE TABLE f.points (id INT PRIMARY KEY, e EMBEDDING(2)); ALTER TABLE f.points CREATE VECTOR INDEX e USING L2;"
                        "INSERT INTO f.points VALUES (1, '[0,1]'), (2, '[3,4]'), (3, '[1,1]'), (4, NULL); DELETE FROM f.points WHERE id = 1")
    return ["root: SELECT row_id, score FROM vector_search('f.points', 'e', '[0,0]', 2)"]


def words(clients):
    """A full-text index, a text that changed and a row that left."""
    clients["root"].sql("CREATE TABLE f.texts (id INT PRIMARY KEY, body TEXT); CREATE INDEX by_word ON f.texts USING GIN (to_tsvector('simple', body));"
                        "INSERT INTO f.texts VALUES (1, 'red cat'), (2, 'red red dog'), (3, 'red fish'), (5000, 'blue cat');"
                        "DELETE FROM f.texts WHERE id = 3; UPDATE f.texts SET body = 'red car' WHERE id = 5000")
    return ["root: SELECT id FROM f.texts WHERE {0} @@ '{1}' ORDER BY ts_rank({0}, '{1}') DESC LIMIT 5".format("to_tsvector('simple', body)", query)
            for query in ("red", "red & ca:*", "blue | fish | dog")]


def words_of_text_keys(clients):
    """A full-text index of a table whose keys are no integers."""
    clients["root"].sql("CREATE TABLE f.pages (id TEXT PRIMARY KEY, body TEXT); CREATE INDEX by_page_word ON f.pages USING GIN (to_tsvector('simple', body));"
                        "INSERT INTO f.pages VALUES ('d', 'red cat'), ('c', 'red red dog'), ('b', 'red fish'), ('a', 'blue cat');"
                        "DELETE FROM f.pages WHERE id = 'b'; UPDATE f.pages SET body = 'red car' WHERE id = 'a'")
    return ["root: SELECT id FROM f.pages WHERE {0} @@ '{1}' ORDER BY ts_rank({0}, '{1}') DESC LIMIT 5".format("to_tsvector('simple', body)", query)
            for query in ("red", "red & ca:*", "blue | fish | dog")]


PARTS = {part.__name__: part for part in
         (accounts, namespaces, types, keys, owners, events, catalog, altered, history, rules, sequences, topics, vectors, words,
          words_of_text_keys, counts)}
