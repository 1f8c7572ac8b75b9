# A front end for a program of the host, as for Ollama.
services:
  app:
    image: lab/box
    command: [nc, -ll, -p, "80", -e, nc, host.docker.internal, "11434"]
    environment: [VERSION]
    extra_hosts: ["host.docker.internal:host-gateway"]
    ports: ["8004:80"]
