/* excuses.h - the only reasons for which a broken rule does not fail a run. Pure. */
#ifndef SB_TESTS_SIM_JUDGE_EXCUSES_H
#define SB_TESTS_SIM_JUDGE_EXCUSES_H

/* Cases in which the right outcome cannot be known. */
#define JUDGE_UNKNOWABLE(X) \
	X(EXCUSE_UNANSWERED, "a command that gives data up got no answer") \
	X(EXCUSE_SET_BACK, "a disk returned to a moment after the last start and reported copy") \
	X(EXCUSE_CUT_OFF, "a node that was out of touch started a task that had moved") \
	X(EXCUSE_RESTORED, "neither restored managers nor their nodes had a trace of the loss") \
	X(EXCUSE_CLOCK, "the leader's clock jumped while a home was lost")

/* Known bugs of the product. Each is an excuse only while tests/known-faults.txt has its name. */
#define JUDGE_KNOWN_FAULTS(X) \
	X(FAULT_LATE_PARTIAL_COPY, "late-partial-copy") \
	X(FAULT_EARLY_SCALE_UP, "early-scale-up") \
	X(FAULT_FORGOTTEN_STOP, "forgotten-stop")

#define JUDGE_EXCUSE_NAME(name, text) name,

enum excuse {
	EXCUSE_NONE,
	JUDGE_UNKNOWABLE(JUDGE_EXCUSE_NAME) /* the known bugs follow EXCUSE_FAULTS */
	EXCUSE_FAULTS,
	JUDGE_KNOWN_FAULTS(JUDGE_EXCUSE_NAME) /* EXCUSES is the count */
	EXCUSES,
};
#endif
