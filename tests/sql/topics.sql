# Statements about topics: their answers, and what they refuse. Messages are in tests/blackbox/test_topics.py.

statement ok
CREATE TABLE t (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE events (id INT PRIMARY KEY) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)

statement message with 1 partition(s)
CREATE TOPIC {ns}.Changes

statement error already exists
CREATE TOPIC {ns}.Changes PARTITIONS 2

statement message skipped
CREATE TOPIC IF NOT EXISTS {ns}.Changes

statement error Topic name must be namespace-qualified
CREATE TOPIC changes

statement error Namespace 'nowhere' does not exist
CREATE TOPIC nowhere.changes

statement error Partition count must be a positive integer
CREATE TOPIC {ns}.none PARTITIONS 0

statement error A topic may have 256 partitions
CREATE TOPIC {ns}.many PARTITIONS 257

statement error Unknown option 'color'
CREATE TOPIC {ns}.other WITH (color = 1)

statement error are set together
CREATE TOPIC {ns}.other WITH (max_deliveries = 3)

statement error Topic 'a.b' does not exist
CREATE TOPIC {ns}.other WITH (max_deliveries = 3, dead_letter_topic = 'a.b')

statement error its own dead letters
ALTER TOPIC {ns}.Changes SET (max_deliveries = 3, dead_letter_topic = '{ns}.Changes')

statement error must be a positive integer or NULL
ALTER TOPIC {ns}.Changes SET RETENTION WITH (retention_seconds = 0)

query
SELECT partitions, retention_seconds, retention_max_bytes, routes FROM system.topics WHERE topic_id = '{ns}.Changes'
----
1|604800|1073741824|[]

statement ok
ALTER TOPIC {ns}.Changes CLEAR RETENTION

statement ok
ALTER TOPIC {ns}.Changes SET RETENTION WITH (retention_max_bytes = 1000000)

query
SELECT retention_seconds, retention_max_bytes FROM system.topics WHERE topic_id = '{ns}.Changes'
----
NULL|1000000

# The name of a topic keeps its case.

statement error does not exist
ALTER TOPIC {ns}.changes ADD SOURCE t ON INSERT

statement message ON Insert to topic
ALTER TOPIC {ns}.Changes ADD SOURCE t ON INSERT WHERE n IN (1, 2) WITH (payload = "KEY")

query
SELECT REPLACE(CAST(routes AS TEXT), '{ns}', 'ns') FROM system.topics WHERE topic_id = '{ns}.Changes'
----
[{"table_id":"ns.t","op":"insert","payload_mode":"key","filter_expr":"n IN (1, 2)","partition_key_expr":null}]

statement error ON Insert already exists in topic
ALTER TOPIC {ns}.Changes ADD SOURCE t ON INSERT

statement error Invalid operation 'INSERT,'. Expected INSERT, UPDATE, or DELETE
ALTER TOPIC {ns}.Changes ADD SOURCE t ON INSERT, UPDATE

statement error Invalid payload mode 'all'
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WITH (payload = 'all')

statement error Expected 'payload' parameter in WITH clause
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WITH (mode = 'key')

statement error not found
ALTER TOPIC {ns}.Changes ADD SOURCE nothing ON UPDATE

statement error system table
ALTER TOPIC {ns}.Changes ADD SOURCE system.users ON INSERT

statement error publishes its inserts only
ALTER TOPIC {ns}.Changes ADD SOURCE events ON DELETE

statement error The filter of topic
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WHERE nothing = 1

statement error needs a boolean expression
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WHERE n + 1

statement error over the row alone
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WHERE n IN (SELECT n FROM t)

statement error IMMUTABLE
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WHERE CURRENT_USER() = 'alice'

statement error The filter of topic
ALTER TABLE t RENAME COLUMN n TO m

statement ok
ALTER TOPIC {ns}.Changes ADD SOURCE t ON UPDATE WHERE n > 1

statement ok
ALTER TOPIC {ns}.Changes ADD SOURCE t ON DELETE WHERE n > 1

statement count 3
INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)

statement count 3
UPDATE t SET n = n + 1 WHERE id > 0

statement count 1
DELETE FROM t WHERE id = 2

statement message Removed source
ALTER TOPIC {ns}.Changes REMOVE SOURCE t ON INSERT

statement error does not exist in topic
ALTER TOPIC {ns}.Changes REMOVE SOURCE t ON INSERT

statement count 1
INSERT INTO t VALUES (4, 1)

query
SELECT first_offset, next_offset FROM system.topic_partitions WHERE topic_id = '{ns}.Changes'
----
0|6

statement error Expected CONSUME FROM
CONSUME {ns}.Changes

statement error Invalid offset 'first'. Must be a number
CONSUME FROM {ns}.Changes FROM first

statement error LIMIT must be a positive integer
CONSUME FROM {ns}.Changes LIMIT -1

statement error cannot be empty
CONSUME FROM {ns}.Changes GROUP ''

statement error has the partitions 0 to 0
CONSUME FROM {ns}.Changes PARTITION 1

statement error ACK requires GROUP clause
ACK {ns}.Changes UPTO OFFSET 1

statement error ACK requires UPTO OFFSET clause
ACK {ns}.Changes GROUP g

statement error Invalid offset '-1'. Must be a non-negative integer
ACK {ns}.Changes GROUP g UPTO OFFSET -1

statement error within a transaction
ACK {ns}.Changes GROUP g FROM OFFSET 0 UPTO OFFSET 1

statement error DDL is not allowed
BEGIN; CLEAR TOPIC {ns}.Changes; COMMIT

statement error can consume from topics
EXECUTE AS USER 'nobody' (CONSUME FROM {ns}.Changes)

user alice

statement error Only service, dba, or system roles can consume from topics
CONSUME FROM {ns}.Changes

statement error can acknowledge topic offsets
ACK {ns}.Changes GROUP g UPTO OFFSET 1

user service

statement error required for topic management
RESET CONSUMER GROUP g ON {ns}.Changes TO 0

user root

statement message cleanup job
DROP TOPIC {ns}.Changes

statement message skipped
DROP TOPIC IF EXISTS {ns}.Changes

statement ok
ALTER TABLE t RENAME COLUMN n TO m
