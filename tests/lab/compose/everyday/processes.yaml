# A monitor of the host's processes.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'ps | grep -o "[h]ttpd -p 11434" | uniq'}
    ports: ["8129:80"]
    pid: host
