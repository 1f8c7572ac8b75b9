# Shared memory through the host's IPC.
services:
  camera:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/dev/shm/frame'}
    ports: ["8108:80"]
    ipc: host
    volumes: ["own:/own"]
  detector:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /dev/shm/frame'}
    ports: ["8109:80"]
    ipc: host
volumes: {own: {}}
