# Five single services that need nothing. Each request passes through all.
services:
  proxy:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'wget -qO- app/cgi-bin/a'}
    ports: ["${PORT:-8120}:80"]
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'for at in jobs cache db; do wget -qO- $$at/cgi-bin/a; done | xargs'}
  jobs:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo jobs'}
  cache:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo cache'}
  db:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo db'}
