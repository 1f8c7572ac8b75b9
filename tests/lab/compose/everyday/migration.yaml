# A migration before the server.
services:
  migrate:
    image: lab/box
    command: [sh, -c, "echo $VERSION >/data/schema"]
    volumes: ["data:/data"]
  app:
    extends: {file: common.yaml, service: app}
    volumes: ["data:/www/data"]
    ports: ["8007:80"]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: {}}
