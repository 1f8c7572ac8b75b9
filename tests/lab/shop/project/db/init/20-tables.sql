create table orders (id int primary key);
grant select on orders to clerk;

\connect ledger clerk
create table invoices (id int primary key);
