-- The tables of outbox_service.cc and python/outbox_service.py, for SQLite and PostgreSQL.
CREATE TABLE customers(name text PRIMARY KEY, orders int DEFAULT 0, active boolean DEFAULT true);
CREATE TABLE invoices(customer text, number int);
INSERT INTO customers(name) VALUES ('ann'), ('bob'), ('cho'), ('dee'), ('eve');
