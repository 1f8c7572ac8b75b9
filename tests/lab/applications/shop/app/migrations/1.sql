CREATE TABLE orders (item VARCHAR(40) PRIMARY KEY, shipped_by INT)
