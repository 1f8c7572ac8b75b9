# Reads the folder around that of the project ripper.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /music/new/note /music/song'}
    ports: ["8128:80"]
    volumes: ["/srv/music:/music:ro"]
