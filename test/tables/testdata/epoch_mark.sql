-- The mark is a number of milliseconds, and the names need quotes in SQL and YAML.
CREATE SCHEMA "no";
CREATE TABLE "no"."a.b: ""#c""" (id serial PRIMARY KEY, "pay load" text NOT NULL, "sent: at" bigint, "@key" text);
INSERT INTO "no"."a.b: ""#c""" VALUES (DEFAULT, '{"n":0}', 1700000000000, 'k'), (DEFAULT, '{"n":1}', 0, 'k');
