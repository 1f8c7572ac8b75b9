# The socket of a database on the host.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'stat -c %F /db.sock'}
    ports: ["8117:80"]
    volumes: ["/run/mysqld/mysqld.sock:/db.sock"]
