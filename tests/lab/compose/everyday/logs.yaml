# A proxy and the reader of its log, as with CrowdSec.
services:
  proxy:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/log/note'}
    ports: ["8106:80"]
    volumes: ["/var/log/proxy:/log"]
  guard:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /log/note'}
    ports: ["8107:80"]
    volumes: ["/var/log/proxy:/log", "own:/own"]
volumes: {own: {}}
