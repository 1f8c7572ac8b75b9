# A tmpfs lies in a folder with data, beside a disk of the host's.
services:
  ram:
    extends: {file: mounter.yaml, service: mounter}
    environment: {AT: /data/in ram}
    volumes: ["/srv/library:/data:rshared"]
  reader:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /data/book /data/*/*'}
    labels: {swarmbox.backup: "off"}
    ports: ["8142:80"]
    depends_on: {ram: {condition: service_healthy}}
    volumes: ["/srv/library:/data:rslave"]
    deploy: {labels: {swarmbox.copy: 2s}}
