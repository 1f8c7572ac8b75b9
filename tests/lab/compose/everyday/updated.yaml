# A project that an updater looks after. The database counts its starts, and has no restart policy.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: "cat /run/secrets/key; wget -qO- db/row"}
    secrets: [key]
    ports: ["8030:80"]
    depends_on: [db]
    deploy: {placement: {constraints: ["node.hostname==${HOST:-h1}"]}}
  db:
    image: lab/box
    command: [sh, -c, 'echo start >>/data/starts; exec httpd -f -h /data']
    volumes: ["data:/data"]
    deploy: {placement: {constraints: ["node.hostname==h1"]}}
volumes: {data: {}}
secrets: {key: {file: ./key.txt}}
