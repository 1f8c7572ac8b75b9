# swarmbox - build, test, install.
#
# Build
#	make				the static binary: build/swarmbox
#	make install | uninstall	with PREFIX=/usr/local DESTDIR= INIT=systemd|openrc|procd
#	make quickstart			a demo on this machine, built quickly; quickstart-down ends it
#	make compile_commands.json	for editors
#	make deps | clean | help	only the libraries; removes all but those; this text
#
# Test (docs/contributing/testing.md); each takes STAGES= to choose among its stages
#	make check			before a commit; with SINCE=HEAD, only what your edits affect
#	make gate PART=1|2|3|4|5	before a release: sanitizers, linters, labs and engines; resumes
#	make hunt MINUTES=60		in spare time: fresh seeds, fuzzers, planted faults, processors
#
# One tool at a time
#	make dev			build/dev/swarmbox: the same program, compiled quickly and not optimised
#	make ONLY="base http" unit	the unit tests of these layers; compiles only what they need
#	make unit TESTS=word		those with the word in their name, or all; EXCEPT=word omits some
#	make unit-plain | scenarios	the unit tests without sanitizers; the simulator's scenarios
#	make sim KIND=volumes SEED=7	the simulator; SEEDS=1-1000 runs several
#	make tidy | lint | purity	tools/STYLE; the linters; no system call in pure code
#	make size | cov			the binary's size by parts; the unit tests' line coverage
#	make asan			build/asan/swarmbox and build/asan/unit, with sanitizers
#	make fuzz SECONDS_EACH=60	every fuzzer (RUNS=3000: the same inputs each time)
#	make mutate			plants faults, one by one: the simulator must find each
#	make soak | bench		five nodes under faults and load; the benchmarks
#
# Publish (docs/contributing/publishing.md)
#	make dist			a source archive that builds without a network
#	make release KEY= URL=		binaries and packages for all ARCHS
#	make image | man		a container image; manual pages in build/man
#	make image CLIENT=1		the image for laptops without Linux, with ssh and git
#
# BUILD and DEPS may be set, so that several builds do not meet; V=1 shows commands.
# CC (GCC 16 or clang 22, also a cross compiler), CPPFLAGS, CFLAGS and LDFLAGS make the shipped binary;
# HOSTCC makes dev and the tests. SYSTEM_LIBS=1 links the system's libc and libraries instead of the pinned
# ones. WERROR=1 makes warnings errors, as CI does. LTO= turns link-time optimisation off.
# TLS=openssl adds TLS 1.3, as servers should have it; build/openssl/swarmbox is always such a binary.

MAKEFLAGS += --no-builtin-rules --no-builtin-variables
.DELETE_ON_ERROR:

BUILD ?= build
DEPS ?= build/deps
PREFIX ?= /usr/local
INIT ?= systemd
ARCHS ?= amd64 arm64 armv7 riscv64 386
OPENSSL_ARCHS ?= $(filter amd64 arm64,$(ARCHS))
SECONDS_EACH ?= 10
SEEDS ?= $(if $(SEED),$(SEED)-$(SEED),1-1000)
# `make install` installs what the last `make` built, also without being told its settings again.
SETTINGS := CC CPPFLAGS CFLAGS LDFLAGS LTO SYSTEM_LIBS TLS
ifneq ($(filter default undefined,$(origin CC)),)
undefine CC
endif
ifeq ($(MAKECMDGOALS),install)
$(eval $(file <$(BUILD)/obj/settings))
endif
CC ?= cc
HOSTCC ?= gcc
FUZZCC ?= clang-22
ifndef VERSION
VERSION := $(shell tools/release/version-text)
dist release: VERSION := $(file <tools/release/VERSION)
endif

hash := \#
quote = '$(subst ','\'',$(1))'
Q := $(if $(V),,@)
say = $(if $(V),,@printf '%-7s %s\n' '$(1)' '$(2)')

# ---- sources -------------------------------------------------------------------

OPENSSL := core/crypt/channel_openssl.c
PARTS := $(shell tools/parts)
# with WORD: the C files that have this word in tools/parts.txt.
with = $(filter %.c,$(subst :, ,$(foreach p,$(PARTS),$(if $(findstring :$(1):,$p),$p))))
CORE := $(filter-out $(OPENSSL),$(filter core/%.c,$(subst :, ,$(PARTS))))
ifneq ($(filter-out bearssl openssl,$(TLS)),)
$(error TLS=$(TLS): use openssl, or leave it out for bearssl)
endif
APPLETS := $(filter applets/%.c,$(subst :, ,$(PARTS)))
UNIT := $(sort $(wildcard $(addprefix tests/unit/,*.c */*.c */*/*.c */*/*/*.c)))
MAIN := applets/box/main.c
PURE := $(filter-out $(call with,edge),$(CORE) $(APPLETS))
FUZZERS := $(patsubst tests/fuzz/%.c,%,$(sort $(wildcard tests/fuzz/fuzz_*.c)))
SIM := $(sort $(wildcard tests/sim/*.c tests/sim/*/*.c))
# Unit tests can use the simulated swarm, too (tests/sim/scenario.h).
SIM_MAIN := $(addprefix tests/sim/,main.c replay.c verify.c)
UNIT += $(filter-out $(SIM_MAIN),$(SIM))
# With ONLY or TESTS, a smaller program has those tests and the files that they need.
UNIT_PROGRAM := unit
ifneq ($(and $(ONLY)$(TESTS),$(filter unit cov,$(MAKECMDGOALS))),)
UNIT_PROGRAM := unit-chosen
CHOSEN := $(shell tools/layers $(ONLY) --tests $(TESTS) 2>&1)
$(if $(filter 0,$(.SHELLSTATUS)),,$(error $(CHOSEN)))
CHOSEN_TESTS := $(filter $(UNIT),$(CHOSEN))
CHOSEN_PARTS := $(filter-out $(MAIN),$(filter $(CORE) $(APPLETS),$(CHOSEN)))
endif
SCENARIOS := $(sort $(wildcard tests/sim/scenario/*.scenario))

# ---- how it is compiled --------------------------------------------------------

WARN := -Wall -Wextra -Wshadow -Wconversion -Wvla -Wmissing-prototypes $(if $(WERROR),-Werror)
# clang means more by these than gcc: each enum that is kept in an int, each { 0 } within a struct.
WARN_CC := $(WARN) $(if $(findstring clang,$(shell $(CC) --version 2>&1)), \
	-Wno-conversion -Wno-missing-field-initializers -Wno-string-plus-int)
BASE := -std=c23 -D_GNU_SOURCE -Iinclude -I. -Itests/unit/support -pipe -fno-common
# All flavours but the release and the fuzzers assert the element type in LIST_AT.
CHECKED := $(BASE) -DSB_CHECK_TYPES
SAN := -fsanitize=address,undefined -fno-sanitize-recover=all
LIBS := -lbearssl -lsodium -ltomcrypt -lcjson -lyaml -lnghttp2 -lz
# musl has crypt_r itself; glibc, which the tests use, has it in libcrypt.
$(addprefix $(BUILD)/,asan/% cov/% dev/% fuzz/%): LIBS += -lcrypt
ifdef SYSTEM_LIBS
LIBS += -lcrypt
LIBS_READY :=
LIBS_INCLUDE := $(patsubst -I%,-isystem %,$(shell $(or $(PKG_CONFIG),pkg-config) --cflags libcjson))
LIBC_INCLUDE := $(if $(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CFLAGS)),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
LIBC_HEAD := -pie -pthread
else
OPENSSL_READY := $(DEPS)/openssl/stamp
LIBS := -L$(DEPS)/lib $(LIBS)
LIBS_READY := $(DEPS)/stamp
LIBC_READY := $(DEPS)/musl/stamp
LIBS_INCLUDE := -isystem $(DEPS)/include
LIBC_INCLUDE := -nostdinc -isystem tools/fortify -isystem $(DEPS)/musl/include \
	-isystem $(shell $(CC) -print-file-name=include 2>/dev/null)
# gcc knows -static-pie only for some processors, so the parts are named here.
# For RISC-V, ld 2.40 takes each thread-local variable for a relocation in the code. Without
# --exclude-libs it also leaves relocations by a symbol's name, which musl's start does not apply.
MUSL := $(DEPS)/musl/lib
LIBC_HEAD = -nostdlib -pie -Wl,-static,--no-dynamic-linker,--exclude-libs,ALL \
	$(MUSL)/rcrt1.o $(MUSL)/crti.o \
	-Wl,-z,$(if $(filter riscv%,$(shell $(CC) -dumpmachine)),notext,text) \
	$(if $(findstring pack-relative-relocs,$(shell $(CC) -Wl,--help 2>&1)),-z pack-relative-relocs)
LIBC_TAIL = -Wl,--start-group $(MUSL)/libc.a $(shell $(CC) $(CFLAGS) -print-libgcc-file-name) \
	-Wl,--end-group $(MUSL)/crtn.o
endif

# Each flavour: its compiler and flags. `speed` follows them for some files.
# The release keeps its assertions: a failed one stops the process.
cc_release = $(CC)
# Optimises the program as a whole, if the linker can.
ifeq ($(origin LTO),undefined)
LTO := $(shell t=$$(mktemp) && echo 'int x;' | $(CC) $(LDFLAGS) -flto=auto -nostdlib -shared -x c -o $$t - \
	2>/dev/null && echo -flto=auto; rm -f $$t)
endif
# The symbols have functions and lines, but no variables, which would take a fifth longer.
# The build id is a hash of the debugging information, too: that must not name this folder.
flags_release := $(BASE) $(LIBC_INCLUDE) $(WARN_CC) -Os -gdwarf-4 -g1 -ffile-prefix-map=$(CURDIR)=. \
	$(shell CC=$(call quote,$(CC)) tools/flags) $(LTO)
last_release = $(CPPFLAGS) $(CFLAGS)
$(foreach f,release host,$(patsubst %.c,$(BUILD)/obj/$f/%.o,$(call with,fast))): speed := -O2
# The demo and make check share these objects, which tools/bundles groups. In a bundle, a local
# variable may hide a neighbour's function, but two files must never share a static variable.
# They have debugging information only if you set DEBUG.
cc_dev = $(HOSTCC)
flags_dev := $(CHECKED) $(WARN) -Wno-shadow -Wshadow=local -Werror=redundant-decls -O0 $(DEBUG) \
	-fno-pie -fno-asynchronous-unwind-tables
# Other tests know their lines, which is a fifth faster to compile. DEBUG=-g adds the variables.
DEBUG ?= -g1
cc_asan = $(HOSTCC)
# With sanitizers gcc's flow warnings are guesses; the other flavours keep them.
flags_asan := $(CHECKED) $(WARN) -Wno-maybe-uninitialized -Og $(DEBUG) -fno-omit-frame-pointer $(SAN)
# Tests run only once: optimising them would cost more time than it saves.
$(BUILD)/obj/asan/tests/%.o: speed := -O0 --param asan-instrumentation-with-call-threshold=0
$(BUILD)/obj/asan/tests/unit/io/test_io_splice.o: speed := -O1	# except this: it compares many MB
cc_cov = $(HOSTCC)
flags_cov := $(CHECKED) $(WARN) -O0 -g -DSB_COVERAGE --coverage -fprofile-update=atomic
# For the simulator's long runs, its planted faults and benchmarks.
cc_host = $(HOSTCC)
flags_host := $(CHECKED) $(WARN) -O1 $(DEBUG)
cc_fuzz = $(FUZZCC)
flags_fuzz := $(BASE) -w -O1 $(DEBUG) -fno-omit-frame-pointer $(SAN) -fsanitize=fuzzer-no-link
# The tests spend most of their time in these files, and fuzzers learn nothing from their branches.
hot := $(addprefix core/base/,arena buf map mem rng)
$(patsubst %,$(BUILD)/obj/asan/%.o,$(hot) core/base/slice core/codec/json%): speed := -O2
$(patsubst %,$(BUILD)/obj/fuzz/%.o,$(hot)): speed := -O2 -fno-sanitize=fuzzer-no-link

# The parts that a flavour's programs link, if not all. Another file that they need is an undefined
# symbol. host: the simulator and benchmarks.
parts_host := $(call with,sim)
parts_fuzz := $(call with,fuzz)

# What a few files get from here.
# A service file's lines without comments, as a C string. An installed file has no @BIN@.
unit_text = "$(shell sed -En 's/"/\\"/g; s/@BIN@/@FOLDER@/; /^([^$(hash)]|$(hash)!)/s/$$/\\n/p' tools/units/$(1) | tr -d '\n')"
define_applets/lib/model/version.c = -DSB_VERSION='"$(VERSION)"'
define_applets/web/files.c = -DSB_PAGE='"$(BUILD)/obj/page.h"'
define_applets/lib/cli/service_file.c = -DSB_SYSTEMD='$(call unit_text,swarmbox.service)' \
	-DSB_OPENRC='$(call unit_text,openrc)' -DSB_PROCD='$(call unit_text,procd)'
# Shell scripts without comments, likewise.
script_text = $(shell tools/embed --script $(1))
FIREWALL_SCRIPTS := $(addprefix applets/daemon/network/firewall,_nft.sh _iptables.sh .sh)
define_applets/daemon/network/firewall.c = -DSB_FIREWALL='$(call script_text,$(FIREWALL_SCRIPTS))'
define_applets/machine/script.c = \
	-DSB_INSTALL_ENGINE='$(call script_text,applets/machine/install_engine.sh)' \
	-DSB_CONFIGURE_ENGINE='$(call script_text,applets/machine/configure_engine.sh)' \
	-DSB_SWARM_NODE='$(call script_text,applets/machine/swarm_node.sh)'

obj = $(patsubst %.c,$(BUILD)/obj/$(1)/%.o,$(2))

all: $(BUILD)/swarmbox

# Only a pattern leads to these, so make would delete them after the link.
.SECONDARY: $(call obj,fuzz,$(FUZZERS:%=tests/fuzz/%.c))

# flavour NAME: objects and one archive of its parts that are no program's entry. It is
# appended to (q), as r would take two files of one name for the same member. The lists of headers
# name the variable BUILD, so they also hold when a later make spells that path in another way.
# Of a thousand objects, few start a program besides the compiler.
define flavour
$(BUILD)/obj/$(1)/%.o: %.c $(LIBS_READY) $(BUILD)/obj/flags_$(1)
	$$(if $(V),,$$(info CC      $(1)/$$*))$$(if $$(realpath $$(@D)),,@mkdir -p $$(@D))
	$$Q$$(cc_$(1)) $$(flags_$(1)) $$(speed) $$(define_$$<) $(LIBS_INCLUDE) $$(last_$(1)) \
		-MMD -MP -MT '$$$$(BUILD)/obj/$(1)/$$*.o' -c $$< -o $$@
$(BUILD)/obj/$(1)/applets/lib/model/version.o: $(BUILD)/obj/version
$(BUILD)/obj/$(1)/applets/web/files.o: $(BUILD)/obj/page.h
$(BUILD)/obj/$(1)/applets/lib/cli/service_file.o: $(wildcard tools/units/*)
$(BUILD)/obj/$(1)/applets/daemon/network/firewall.o: tools/embed $(FIREWALL_SCRIPTS)
$(BUILD)/obj/$(1)/applets/machine/script.o: tools/embed $(wildcard applets/machine/*.sh)
$(BUILD)/obj/$(1)/libswarmbox.a: $(call obj,$(1),$(filter $(or $(parts_$(1)),%), \
		$(filter-out $(MAIN),$(CORE) $(APPLETS)))) \
		$(BUILD)/obj/members
$(BUILD)/obj/$(1)/libchosen.a: $(call obj,$(1),$(CHOSEN_PARTS)) $(BUILD)/obj/chosen
$(BUILD)/obj/$(1)/libswarmbox.a $(BUILD)/obj/$(1)/libchosen.a:
	$$(call say,AR,$(1))
	@mkdir -p $$(@D)
	$$Qrm -f $$@ && $$(call archiver,$$(cc_$(1))) qcs $$@ $$(filter %.o,$$^)
endef
# archiver CC: its ar. Only with that compiler's own plugin can it index what LTO has compiled.
archiver = $(shell $(1) -print-prog-name=ar) \
	$(addprefix --plugin=,$(wildcard $(shell $(1) -print-prog-name=liblto_plugin.so)))
flavours := release dev asan cov host fuzz
$(foreach f,$(flavours),$(eval $(call flavour,$f)))

# What no file's time tells: these change when their text does. A file that was removed, or another
# ONLY, changes what is linked; a commit changes the version; other flags change a flavour's objects.
$(BUILD)/obj/members: text = $(CORE) $(APPLETS) $(UNIT) $(SIM) $(shell cksum tools/parts.txt)
$(BUILD)/obj/chosen: text = $(CHOSEN)
$(BUILD)/obj/version: text = $(VERSION)
$(BUILD)/obj/flags_%: text = $(filter-out -Werror,$(foreach v,cc flags last,$($v_$(@F:flags_%=%)))) \
	$(shell awk '/^[a-z].*[ -]fast/ { print $$1 }' tools/parts.txt)
$(BUILD)/obj/flags_link: text = $(LDFLAGS) $(TLS)
$(BUILD)/obj/flags_deps: text = $(CC) $(CPPFLAGS) $(CFLAGS)
# Nothing is compiled before these, so they refuse an old compiler: CC first, to say it only once.
cc_deps = $(CC)
$(addprefix $(BUILD)/obj/flags_,$(flavours)): | $(BUILD)/obj/flags_deps
$(addprefix $(BUILD)/obj/,members chosen version $(addprefix flags_,$(flavours) link deps)): FORCE
	@$(if $(cc_$(@F:flags_%=%)),tools/compiler $(cc_$(@F:flags_%=%)))
	@mkdir -p $(@D)
	@text=$(call quote,$(text)); printf '%s\n' "$$text" | cmp -s - $@ || printf '%s\n' "$$text" >$@
FORCE:

$(BUILD)/obj/page.h: tools/embed $(wildcard applets/web/page/*)
	@mkdir -p $(@D)
	$Qtools/embed applets/web/page >$@

with_compiler = $(foreach v,CC CPPFLAGS CFLAGS,$v=$(call quote,$($v)))
$(DEPS)/stamp: tools/deps tools/pins tools/flags $(wildcard tools/patches/* tools/fortify/*) \
		$(BUILD)/obj/flags_deps
	$Q$(with_compiler) tools/deps --without-libc --out $(DEPS) && touch $@
# Only the release links musl.
$(DEPS)/musl/stamp: $(DEPS)/stamp
	$Q$(with_compiler) tools/deps --out $(DEPS) && touch $@

$(DEPS)/openssl/stamp: tools/openssl tools/openssl.pins $(DEPS)/musl/stamp
	$Q$(with_compiler) tools/openssl $(DEPS) && touch $@

# ---- the release ---------------------------------------------------------------

WITH_OPENSSL := $(BUILD)/openssl/swarmbox.debug $(if $(filter openssl,$(TLS)),$(BUILD)/swarmbox.debug)
define_$(OPENSSL) = $(if $(SYSTEM_LIBS),,-isystem $(DEPS)/openssl/include)
$(call obj,release,$(OPENSSL)): $(OPENSSL_READY)
$(WITH_OPENSSL): $(call obj,release,$(OPENSSL))
$(WITH_OPENSSL): LIBS += $(if $(SYSTEM_LIBS),,-L$(DEPS)/openssl/lib) -lssl -lcrypto

# Across files, gcc's flow warnings are guesses.
link_release = $(CC) $(filter-out $(WARN_CC) $(LIBC_INCLUDE),$(flags_release)) $(CFLAGS) \
	-Wl,--gc-sections,--build-id=sha1,-z,relro,-z,now,-z,noexecstack $(LIBC_HEAD) $(LDFLAGS) \
	-o $@ $(filter %.o %.a,$^) $(LIBS) $(LIBC_TAIL)
$(addprefix $(BUILD)/,swarmbox.debug openssl/swarmbox.debug unit attack clock/swarmbox agents crowd \
	placement): $(LIBC_READY)
# Without an archive: not every ar can index what LTO has compiled.
$(BUILD)/swarmbox.debug: $(call obj,release,$(CORE) $(APPLETS)) $(BUILD)/obj/members $(BUILD)/obj/flags_link
	$(call say,LD,$@)
	$Q$(link_release)
	@printf '%s ?= %s\n' $(foreach v,$(SETTINGS),$v $(call quote,$(subst $$,$$$$,$($v)))) >$(BUILD)/obj/settings
$(BUILD)/openssl/swarmbox.debug: $(call obj,release,$(CORE) $(APPLETS)) $(BUILD)/obj/members $(BUILD)/obj/flags_link
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(link_release)
$(BUILD)/swarmbox $(BUILD)/openssl/swarmbox: %: %.debug
	$(call say,STRIP,$@)
	$Q$(or $(STRIP),$$($(CC) -print-prog-name=strip)) -o $@ $<

dist:
	$Qtools/download $(DEPS)/src
	$Qtools/release/dist '$(VERSION)' $(DEPS)/src $(BUILD)

release:
	$Qtools/packages release
	$Q$(MAKE) -s dist
	$Qfor a in $(ARCHS); do echo "release: building for $$a"; \
		tools/release/cross $$a swarmbox VERSION='$(VERSION)' || exit; done
	$Qfor a in $(OPENSSL_ARCHS); do echo "release: building for $$a with OpenSSL"; \
		tools/release/cross $$a openssl/swarmbox VERSION='$(VERSION)' || exit; done
	$QSOURCE=$(BUILD)/swarmbox-$(VERSION).tar.gz tools/release/pack $(BUILD)/release \
		'$(VERSION)' $(foreach a,$(ARCHS),$a=$(BUILD)/cross/$a/swarmbox) \
		$(foreach a,$(OPENSSL_ARCHS),$a-openssl=$(BUILD)/cross/$a/openssl/swarmbox)

# ---- the quick build -----------------------------------------------------------

PLANTED := tests/lab/preload/planted.c
# No bundle includes the programs' entries, the files that get a text from here, or the files whose
# functions $(PLANTED) wraps: the linker can only wrap a call from another object.
UNBUNDLED := $(patsubst define_%,%,$(filter define_applets/%,$(.VARIABLES))) $(addprefix applets/manager/, \
	dispatch/netmap.c orchestrate/replicated.c volumes/set/homes.c volumes/set/set_commands.c)
# libtomcrypt's header declares functions with our names.
UNBUNDLED += core/crypt/noise.c
# The simulator replaces the first of these, and the unit tests replace both.
ENTROPY := core/io/entropy.c
CLOCK := core/io/clock.c
BUNDLED := $(BUILD)/obj/dev/bundles
ifneq ($(filter dev tests-bin unit-plain scenarios $(BUILD)/dev/%,$(MAKECMDGOALS)),)
$(if $(filter openssl,$(TLS)),$(error the quick build has no OpenSSL: leave out TLS=openssl))
BUNDLES := $(shell tools/bundles $(BUNDLED) $(sort $(UNBUNDLED)) $(MAIN) $(ENTROPY) $(CLOCK) $(SIM_MAIN) $(OPENSSL))
$(if $(filter 0,$(.SHELLSTATUS)),,$(error tools/bundles has failed))
endif
# bundles KIND: their objects.
bundles = $(patsubst $(1):%.c,%.o,$(filter $(1):%,$(BUNDLES)))

# The compiler reads a bundle from its input, so that the list of headers does not name this folder.
$(BUNDLED)/%.o: $(BUNDLED)/%.c $(LIBS_READY) $(BUILD)/obj/flags_dev
	$(if $(V),,$(info CC      dev/$*))
	$Q$(cc_dev) $(flags_dev) $(speed) $(LIBS_INCLUDE) -MMD -MP -MT '$$(BUILD)/obj/dev/bundles/$*.o' \
		-x c -c - -o $@ <$<
# The tests spend most of their time in these.
$(BUNDLED)/core-base.%.o $(BUNDLED)/core-codec.%.o: speed := -O1

DEV_SIM := $(call bundles,sim) $(call obj,dev,$(filter $(call with,sim),$(UNBUNDLED)))
DEV_ALL := $(call bundles,sim) $(call bundles,product) $(call obj,dev,$(UNBUNDLED))
$(BUILD)/dev/swarmbox: $(DEV_ALL) $(call obj,dev,$(MAIN) $(ENTROPY) $(CLOCK))
$(BUILD)/dev/planted/swarmbox: $(DEV_ALL) $(call obj,dev,$(MAIN) $(ENTROPY) $(CLOCK) $(PLANTED))
$(BUILD)/dev/planted/swarmbox: LIBS += $(shell sed -n 's/.*"__wrap_\(.*\)".*/-Wl,--wrap=\1/p' $(PLANTED))
$(BUILD)/dev/unit: $(DEV_ALL) $(call bundles,world) $(call bundles,unit)
$(BUILD)/dev/sim: $(DEV_SIM) $(call bundles,world) $(call obj,dev,$(SIM_MAIN) $(CLOCK))
$(addprefix $(BUILD)/dev/,swarmbox planted/swarmbox unit sim): $(BUILD)/obj/members
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(HOSTCC) -no-pie -o $@ $(filter %.o,$^) $(LIBS)

# ---- editors -------------------------------------------------------------------

# For clangd and its like: how each file is compiled. No file needs to be built before.
compile_commands.json: texts = VERSION SYSTEMD OPENRC PROCD FIREWALL INSTALL_ENGINE CONFIGURE_ENGINE SWARM_NODE
compile_commands.json: how = $(HOSTCC) $(CHECKED) $(WARN) $(texts:%=-DSB_%=__FILE__) $(LIBS_INCLUDE)
compile_commands.json: FORCE
	$Qseparator='['; for f in $(CORE) $(OPENSSL) $(APPLETS) $(sort $(UNIT) $(wildcard tests/*/*.c)); do \
		printf '%s\n{"directory": "%s", "file": "%s", "command": "%s"}' "$$separator" \
			'$(CURDIR)' "$$f" "$(how) -c $$f"; separator=,; \
	done >$@; echo ']' >>$@

# ---- tests ---------------------------------------------------------------------

$(BUILD)/asan/unit: $(call obj,asan,$(UNIT)) $(BUILD)/obj/asan/libswarmbox.a
$(BUILD)/asan/swarmbox: $(call obj,asan,$(MAIN)) $(BUILD)/obj/asan/libswarmbox.a
$(BUILD)/asan/unit-chosen: $(call obj,asan,$(CHOSEN_TESTS)) $(BUILD)/obj/asan/libchosen.a
# All fuzzers in one program, which only replays their seeds. Several include devcert.c.
$(BUILD)/obj/asan/tests/fuzz/%.o: speed = -O0 -DLLVMFuzzerTestOneInput=replay_$(*F)
$(BUILD)/asan/replay: $(call obj,asan,$(wildcard tests/fuzz/*.c)) $(BUILD)/obj/asan/libswarmbox.a
$(BUILD)/asan/replay: LIBS += -rdynamic -Wl,-z,muldefs
$(BUILD)/asan/unit $(BUILD)/asan/unit-chosen $(BUILD)/asan/swarmbox $(BUILD)/asan/replay:
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(HOSTCC) $(SAN) -o $@ $^ $(LIBS)

# For other processors, which have no sanitizers here: the tests with the release's objects.
$(call obj,release,$(UNIT)): speed := -O0 -g0 -fno-lto -w
# For s390x, ld leaves relocations that musl's start does not apply: so a fixed address.
$(BUILD)/unit: LIBC_HEAD = -nostdlib -static $(MUSL)/crt1.o $(MUSL)/crti.o
$(BUILD)/unit: $(call obj,release,$(UNIT)) $(BUILD)/obj/release/libswarmbox.a
	$(call say,LD,$@)
	$Q$(link_release)

$(BUILD)/cov/unit: $(call obj,cov,$(UNIT)) $(BUILD)/obj/cov/libswarmbox.a
$(BUILD)/cov/unit-chosen: $(call obj,cov,$(CHOSEN_TESTS)) $(BUILD)/obj/cov/libchosen.a
$(BUILD)/cov/unit $(BUILD)/cov/unit-chosen:
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(HOSTCC) --coverage -o $@ $^ $(LIBS)

$(BUILD)/sim: $(call obj,host,$(SIM)) $(BUILD)/obj/host/libswarmbox.a
	$(call say,LD,$@)
	$Q$(HOSTCC) -o $@ $^ $(LIBS)

# The only files that the lab's clients share with the tested program.
ATTACK := $(sort $(wildcard tests/lab/attack*.c))
KVLOAD := $(filter-out $(ATTACK),$(sort $(wildcard tests/lab/*.c core/base/*.c))) core/codec/base64.c
$(BUILD)/kvload: $(call obj,host,$(KVLOAD))
	$(call say,LD,$@)
	$Q$(HOSTCC) -pthread -o $@ $^ $(LIBS)
# Attacks on the cluster port. Linked like the release, so that the lab can begin before the other
# flavours are built.
$(BUILD)/attack: $(call obj,release,$(ATTACK)) $(BUILD)/obj/release/libswarmbox.a
	$(call say,LD,$@)
	$Q$(link_release)

# The release with a clock that tests can set.
$(BUILD)/clock/swarmbox: $(call obj,release,$(MAIN) tests/lab/preload/clock.c) \
		$(BUILD)/obj/release/libswarmbox.a
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(link_release) -s

# Benchmarks of single parts.
$(BUILD)/handshake: $(call obj,host,tests/bench/handshake.c tests/unit/support/devcert.c) \
		$(BUILD)/obj/host/libswarmbox.a
	$(call say,LD,$@)
	$Q$(HOSTCC) -o $@ $^ $(LIBS)
$(BUILD)/steps: $(call obj,host,tests/bench/steps.c $(filter-out tests/sim/main.c,$(SIM))) \
		$(BUILD)/obj/host/libswarmbox.a
	$(call say,LD,$@)
	$Q$(HOSTCC) -Wl,--wrap=manager_step,--wrap=check_derived_step -o $@ $^ $(LIBS)
$(BUILD)/agents $(BUILD)/crowd $(BUILD)/placement: $(BUILD)/%: \
		$(BUILD)/obj/release/tests/bench/%.o $(BUILD)/obj/release/libswarmbox.a
	$(call say,LD,$@)
	$Q$(link_release)

$(BUILD)/fuzz/%: $(BUILD)/obj/fuzz/tests/fuzz/%.o $(BUILD)/obj/fuzz/libswarmbox.a
	$(call say,LD,$@)
	@mkdir -p $(@D)
	$Q$(FUZZCC) $(SAN) -fsanitize=fuzzer -o $@ $^ $(LIBS)

.PHONY: FORCE all help dev asan unit unit-plain libraries-bin tests-bin purity-bin cov fuzz fuzz-bin sim sim-bin \
	scenarios mutate tidy lint purity size check gate hunt \
	bench-bin lab-bin soak bench deps dist quickstart quickstart-down image man release install uninstall clean

help:
	@sed -n '/^$$/q; s/^$(hash) \{0,1\}//p' Makefile
deps: $(LIBS_READY) $(LIBC_READY)
libraries-bin: $(LIBS_READY)
dev: $(BUILD)/dev/swarmbox
asan: $(BUILD)/asan/unit $(BUILD)/asan/swarmbox
tests-bin: $(BUILD)/dev/unit $(BUILD)/dev/sim
fuzz-bin: $(addprefix $(BUILD)/fuzz/,$(FUZZERS))
sim-bin: $(BUILD)/sim
# The release's objects hold no machine code yet, and list only some of their calls.
purity-bin: $(call obj,asan,$(PURE))
lab-bin: $(BUILD)/swarmbox $(BUILD)/kvload $(BUILD)/attack
bench-bin: $(BUILD)/agents $(BUILD)/crowd $(BUILD)/placement $(BUILD)/handshake $(BUILD)/steps

unit: $(BUILD)/asan/$(UNIT_PROGRAM)
	$Qtools/isolate $< $(TESTS) $(addprefix -,$(EXCEPT))

# "make scenarios" plays the scenarios without sanitizers.
unit-plain: $(BUILD)/dev/unit
	$Qtools/isolate $< $(TESTS) -every_scenario_happens

cov: $(BUILD)/cov/$(UNIT_PROGRAM)
	$Qfind $(BUILD)/obj/cov -name '*.gcda' -delete
	$Qtools/isolate $< $(TESTS)
	$Qtools/coverage $(BUILD)/obj/cov

fuzz: fuzz-bin
	$QBUILD=$(BUILD) RUNS=$(RUNS) tools/fuzz $(SECONDS_EACH) $(FUZZERS)

sim: sim-bin
	$Q$(BUILD)/sim $(if $(SEED)$(KIND),,--scenario $(SCENARIOS)) --kind $(or $(KIND),mixed) --seeds $(SEEDS)

scenarios: $(BUILD)/dev/sim
	$Q$< --scenario $(SCENARIOS)

mutate: $(call obj,host,$(SIM)) $(BUILD)/obj/host/libswarmbox.a
	$QBUILD='$(BUILD)' MUTATE_SIM='$(call obj,host,$(SIM))' \
		MUTATE_CC='$(cc_host) $(flags_host) $(LIBS_INCLUDE)' \
		MUTATE_LINK='$(BUILD)/obj/host/libswarmbox.a $(LIBS)' tests/sim/mutate

tidy:
	$Qtools/tidy
lint:
	$Q+BUILD='$(BUILD)' tools/lint

purity: purity-bin
	$Qtools/purity $(BUILD)/obj/asan $(DEPS)/lib $(PURE)

size: $(BUILD)/swarmbox
	$Qtools/size $< $<.debug

# tools/check runs the stages of tests/stages.txt. A bare system gets its language first.
check gate hunt:
	$Qcommand -v python3 >/dev/null || tools/packages
	$Q+MAKE='$(MAKE)' BUILD='$(BUILD)' DEPS='$(DEPS)' tools/check $(check_options) $(STAGES)
check: check_options = $(if $(SINCE),--affected)
gate: check_options = --gate $(if $(PART),--part $(PART))
hunt: check_options = --hunt $(if $(MINUTES),--minutes $(MINUTES))
soak: $(BUILD)/clock/swarmbox
	$QBUILD='$(abspath $(BUILD))' SWARMBOX='$(abspath $<)' tests/lab/soak
bench: all $(BUILD)/openssl/swarmbox $(BUILD)/kvload bench-bin
	$QBUILD='$(abspath $(BUILD))' SWARMBOX='$(abspath $(BUILD)/swarmbox)' tests/bench/run

# ---- use -----------------------------------------------------------------------

quickstart:
	$QBUILD='$(BUILD)' tools/quickstart
quickstart-down:
	$QBUILD='$(BUILD)' tools/quickstart down
image: all
	$QBUILD='$(BUILD)' tools/image

BIN := $(DESTDIR)$(PREFIX)/bin
SHARE := $(DESTDIR)$(PREFIX)/share/swarmbox
PLUGIN := $(DESTDIR)$(PREFIX)/lib/docker/cli-plugins/docker-swarmbox
MAN := $(DESTDIR)$(PREFIX)/share/man/man1
DOC := $(DESTDIR)$(PREFIX)/share/doc/swarmbox
# The binary lists its links and writes its manual pages. If it is for another processor, a second
# one is built for this machine.
$(BUILD)/native/runs: $(BUILD)/swarmbox
	@mkdir -p $(@D)
	$Qif $< --version >/dev/null 2>&1; then ln -sf ../swarmbox $@; else \
		echo "$< does not run here: building one with $(HOSTCC) for the manual pages" && \
		$(if $(SYSTEM_LIBS),,tools/download $(@D)/deps/src $(DEPS)/src &&) \
		$(MAKE) BUILD=$(@D) DEPS=$(@D)/deps CC='$(HOSTCC)' CPPFLAGS= CFLAGS='-O0 -g0' LDFLAGS= LTO= STRIP= \
			AR= PKG_CONFIG= SYSTEM_LIBS=$(SYSTEM_LIBS) TLS= VERSION='$(VERSION)' && ln -sf swarmbox $@; fi
man: $(BUILD)/native/runs
	$Qtools/man $< $(BUILD)/man
install: $(BUILD)/native/runs
	install -d $(BIN) $(SHARE)/openrc $(SHARE)/procd $(DESTDIR)$(PREFIX)/lib/systemd/system
	install -m 755 $(BUILD)/swarmbox $(BIN)/swarmbox
	$Qfor a in $$($< --list); do ln -sf swarmbox $(BIN)/swarmbox-$$a; done
	install -d $(dir $(PLUGIN)) && ln -sf ../../../bin/swarmbox $(PLUGIN)
	tools/man $< $(MAN)
	install -d $(DOC)/docs && install -m 644 README.md tools/release/NEWS $(DOC)
	$Qfor f in docs/*.md docs/*.png docs/*/*.md; do install -D -m 644 $$f $(DOC)/$$f || exit; done
	sed 's,@BIN@,$(PREFIX)/bin,' tools/units/swarmbox.service \
		>$(DESTDIR)$(PREFIX)/lib/systemd/system/swarmbox.service
	sed 's,@BIN@,$(PREFIX)/bin,' tools/units/openrc >$(SHARE)/openrc/swarmbox
	sed 's,@BIN@,$(PREFIX)/bin,' tools/units/procd >$(SHARE)/procd/swarmbox
	$(if $(filter openrc procd,$(INIT)),install -D -m 755 $(SHARE)/$(INIT)/swarmbox \
		$(DESTDIR)/etc/init.d/swarmbox)

# The nodes' data in /var/lib/swarmbox stays: "swarmbox leave --force" removes that. So do the
# binaries for other processors, which "swarmbox machine" looks for beside the program.
uninstall:
	$(if $(DESTDIR),,-$(BIN)/swarmbox docker-socket off && $(BIN)/swarmbox standby end)
	$Qfor f in $(BIN)/swarmbox-*; do case $$f in */swarmbox-linux-*) ;; *) rm -f $$f ;; esac; done
	rm -f $(BIN)/swarmbox $(DESTDIR)/etc/init.d/swarmbox \
		$(DESTDIR)$(PREFIX)/lib/systemd/system/swarmbox.service
	rm -rf $(SHARE) $(DOC) $(PLUGIN) $(MAN)/swarmbox*.1

# The libraries stay: tools/deps knows when they are stale. rm -rf build takes all.
clean:
	rm -rf $(BUILD)/obj $(BUILD)/dev $(BUILD)/asan $(BUILD)/cov $(BUILD)/fuzz $(BUILD)/sim \
		$(BUILD)/check* $(BUILD)/lint $(BUILD)/kvload $(BUILD)/attack $(BUILD)/clock \
		$(BUILD)/native $(BUILD)/openssl $(BUILD)/swarmbox*

-include $(wildcard $(BUNDLED)/*.d $(foreach f,$(flavours),$(patsubst %.o,%.d, \
	$(call obj,$f,$(CORE) $(OPENSSL) $(APPLETS) $(UNIT) $(SIM) $(PLANTED) $(wildcard tests/fuzz/*.c tests/lab/*.c tests/bench/*.c)))))
