# A tmpfs hides the files of a folder, which is the top of a disk.
services:
  ram:
    extends: {file: mounter.yaml, service: mounter}
    environment: {AT: /data}
    volumes: ["/srv/disk:/data:rshared"]
  reader:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: ls /data}
    labels: {swarmbox.backup: "off"}
    ports: ["8141:80"]
    depends_on: {ram: {condition: service_healthy}}
    volumes: ["/srv/disk:/data:rslave"]
