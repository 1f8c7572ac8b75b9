# A log for the host's syslog.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/proc/1/fd/1'}
    ports: ["8114:80"]
    logging: {driver: syslog, options: {syslog-address: "udp://127.0.0.1:514"}}
