-- A small application as it lives in PostgreSQL. The test loads what pg_dump makes of it.
CREATE SCHEMA audit;
CREATE TYPE state AS ENUM ('open', 'paid');
CREATE DOMAIN amount AS numeric(10, 2) CHECK (VALUE >= 0);
CREATE SEQUENCE invoice_numbers START 1000 INCREMENT 10;
CREATE TABLE customers (
  id serial PRIMARY KEY,
  mail varchar(100) NOT NULL UNIQUE CHECK (mail LIKE '%@%'),
  tier varchar(10) DEFAULT 'basic' CHECK (tier IN ('basic', 'gold')),
  token uuid DEFAULT gen_random_uuid(),
  settings jsonb DEFAULT '{}',
  balance integer DEFAULT -1,
  photo bytea,
  joined timestamptz NOT NULL DEFAULT now());
CREATE TABLE "order" (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  customer integer NOT NULL REFERENCES customers ON DELETE CASCADE,
  invoice integer DEFAULT nextval('invoice_numbers'),
  state state NOT NULL DEFAULT 'open',
  day date DEFAULT CURRENT_DATE);
CREATE TABLE lines ("order" bigint REFERENCES "order" ON DELETE CASCADE, place smallint, price amount, note text, PRIMARY KEY ("order", place));
CREATE TABLE audit.events (id bigserial, what text);
CREATE UNIQUE INDEX one_mail ON customers (lower(mail));
CREATE INDEX unpaid ON "order" (customer, day DESC) WHERE state = 'open';
CREATE VIEW debts AS
  SELECT c.mail, sum(l.price) AS total FROM customers c JOIN "order" o ON o.customer = c.id JOIN lines l ON l."order" = o.id
  WHERE o.state = 'open' GROUP BY c.mail;
COMMENT ON TABLE customers IS 'Who buys';
COMMENT ON COLUMN customers.mail IS 'Where bills go';

INSERT INTO customers (mail, photo, settings) SELECT n || '@example.org', '\x00ff', '{"a": [1]}' FROM generate_series(1, 50) n;
INSERT INTO "order" (customer, state) SELECT n % 50 + 1, (ARRAY['open', 'paid'])[n % 2 + 1]::state FROM generate_series(1, 200) n;
INSERT INTO lines SELECT n / 3 + 1, n % 3, n * 0.25, CASE WHEN n % 2 = 0 THEN E'tab\t, line\n, \\ and ü' END FROM generate_series(0, 599) n;
