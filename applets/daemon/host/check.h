/* check.h - what the daemon and its network check agree on (daemon/doctor/doctor.h). Pure. */
#ifndef SB_APPLETS_DAEMON_HOST_CHECK_H
#define SB_APPLETS_DAEMON_HOST_CHECK_H

#define DOCTOR_OF_DAEMON "--connections"
/* A DNS question for the name "invalid", which dns never forwards. */
#define CHECK_QUESTION "ok\0\0\0\1\0\0\0\0\0\0\7invalid\0\0\1\0\1"

enum {
	DOCTOR_MS = 3000,		/* duration of a check */
	DOCTOR_MANAGERS_MAX = 32,
	DOCTOR_OUTPUT_MAX = 128 * 1024,
};
#endif
