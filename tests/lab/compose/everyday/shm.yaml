# Shared memory through a bind of /dev/shm.
services:
  writer:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/dev/shm/note'}
    ports: ["8123:80"]
    volumes: ["/dev/shm:/dev/shm"]
  reader:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /dev/shm/note'}
    ports: ["8124:80"]
    volumes: ["/dev/shm:/dev/shm"]
