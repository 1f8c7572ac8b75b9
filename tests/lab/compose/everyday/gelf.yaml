# A log for a collector at the host's loopback.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/proc/1/fd/1'}
    ports: ["8121:80"]
    logging: {driver: gelf, options: {gelf-address: "udp://localhost:12201", gelf-compression-type: none}}
