# A volume in memory, as for a socket.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/sockets/note'}
    ports: ["8104:80"]
    volumes: ["sockets:/sockets", "own:/own"]
  proxy:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /sockets/note'}
    ports: ["8105:80"]
    volumes: ["sockets:/sockets"]
volumes: {own: {}, sockets: {driver_opts: {type: tmpfs, device: tmpfs}}}
