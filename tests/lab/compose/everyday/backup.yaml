# A backup service that reads all volumes of its host.
services:
  db:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/rows/note'}
    ports: ["8110:80"]
    volumes: ["rows:/rows"]
  backup:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /src/backup_rows/_data/note'}
    ports: ["8111:80"]
    volumes: ["/var/lib/docker/volumes:/src:ro"]
volumes: {rows: {}}
