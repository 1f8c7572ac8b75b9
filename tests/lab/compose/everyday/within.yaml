# A volume that is a folder within another service's bind.
services:
  scanner:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/inbox/note'}
    ports: ["8125:80"]
    volumes: ["inbox:/inbox"]
  archive:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /papers/inbox/note /papers/letter'}
    ports: ["8126:80"]
    volumes: ["/srv/papers:/papers"]
volumes: {inbox: {driver_opts: {type: none, o: bind, device: /srv/papers/inbox}}}
