# A gallery with a database, and photos that it only reads.
services:
  gallery:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /library/photo'}
    ports: ["8103:80"]
    volumes: ["/srv/photos:/library:ro", "db:/db"]
volumes: {db: {}}
