# A volume that is a folder of the host.
services:
  db:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /db/rows'}
    ports: ["8118:80"]
    volumes: ["db:/db"]
volumes: {db: {driver_opts: {type: none, o: bind, device: /srv/db}}}
