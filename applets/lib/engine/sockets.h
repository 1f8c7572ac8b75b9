/* sockets.h - where container engines usually listen. Pure. */
#ifndef SB_DOCKER_SOCKETS_H
#define SB_DOCKER_SOCKETS_H

/* The paths of Docker, Podman and balenaEngine, for an array; a new node tries them in order. */
#define SOCKETS_OF_ENGINES \
	"/var/run/docker.sock", "/run/podman/podman.sock", "/var/run/balena-engine.sock"
#endif
