# Writes to a folder within that of the project jukebox.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/new/note'}
    ports: ["8127:80"]
    volumes: ["/srv/music/new:/new"]
