# A query that groups by a table's primary key may name the table's other columns.

statement ok
CREATE TABLE tags (id INT PRIMARY KEY, name TEXT, rank INT); CREATE TABLE uses (tag INT, book INT, note TEXT, PRIMARY KEY (tag, book));
INSERT INTO tags VALUES (1, 'sea', 2), (2, 'sea', 1); INSERT INTO uses VALUES (1, 1, 'a'), (1, 2, 'b')

query
SELECT upper(name), count(book) FROM tags LEFT JOIN uses ON tag = id GROUP BY id ORDER BY rank
----
SEA|0
SEA|2

query sorted
SELECT tag, book, note FROM uses GROUP BY 1, 2
----
1|1|a
1|2|b

statement error must appear in the GROUP BY
SELECT note FROM uses GROUP BY tag

statement error must appear in the GROUP BY
SELECT b.name FROM tags a, tags b GROUP BY a.id

query sorted
SELECT id AS k, name FROM tags GROUP BY k
----
1|sea
2|sea
