# A downloader writes to a folder within the one that a player reads.
services:
  fetch:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/tv/note'}
    ports: ["8101:80"]
    volumes: ["/srv/media/tv:/tv"]
  play:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /media/tv/note /media/films/film'}
    ports: ["8102:80"]
    volumes: ["/srv/media:/media:ro"]
