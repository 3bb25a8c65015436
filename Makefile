# What can be made here; `make` or `make help` lists it. The work itself is done by the scripts named below.

# An ordinary user's has no folder of the system's own programs, and root is handed it.
export PATH := $(PATH):/usr/sbin:/sbin

SWIFT    ?= swift
PYTHON   := /usr/bin/python3
DEBUG    := .build/debug/bramble
RELEASE  := .build/release/bramble
BUILD     = SWIFT="$(SWIFT)" .ci/build
UNIT     := .build/debug/bramblePackageTests.xctest --testing-library swift-testing
SIMULATE := .build/debug/simulate
# Network namespaces need root.
AS_ROOT  := $(shell [ "$$(id -u)" = 0 ] || echo sudo)
# Used after exec: whoever ends make ends the lab with it.
LAB       = $(AS_ROOT) env BRAMBLE="$(abspath $(or $(BRAMBLE),$(DEBUG)))" $(if $(SITE),SITE="$(abspath $(SITE))") \
            PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$(abspath Tests/Lab)"
SOURCES  := Package.swift Sources Tests

.PHONY: help setup setup-run setup-lab setup-tools setup-bench setup-cross setup-deb setup-image setup-dist setup-qemu setup-system setup-here build program release run smoke test test-all pictures reference unit scenarios simulate simulate-failover simulate-update fuzz \
        lab conformance test-slow test-homes test-dashboard test-deploy test-update test-soak test-year test-mixed cross test-cross deb engines image image-base dist dist-github dist-publish test-dist card-test card-test-old card-test-earlier system-test bench-web bench-profile bench-counts hot-text bench-instructions bench-balance bench-publish bench-settings bench-alerts bench-mirror bench-images bench-databases bench-homes bench-dashboard bench-failover bench-failover-stress bench-membership lint format clean

help: ## list what can be made
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## /{printf "  make %-22s %s\n", $$1, $$2}' Makefile

setup: ## install what building needs and is missing (Debian packages)
	@mkdir -p .build  # before root makes it
	@SWIFT="$(SWIFT)" .ci/setup build

setup-run:
	@mkdir -p .build  # before root makes it
	@.ci/setup libraries run

setup-lab: setup
	@.ci/setup lab

# As the user, or the tests would install them as root. Status 3: there is no micromamba.
setup-tools: setup-lab
	@mkdir -p .build/test
	@.ci/setup-providers
	@.ci/setup-tools browser schemathesis garage gitea ntfy || [ $$? = 3 ]

setup-bench: setup-lab
	@.ci/setup bench

setup-cross: setup
	@.ci/setup cross

setup-deb: setup-cross
	@.ci/setup deb

setup-image: setup-deb
	@.ci/setup image

setup-dist: setup-image
	@.ci/setup dist

setup-qemu: setup-lab setup-image
	@.ci/setup qemu

setup-system: setup-lab setup-deb
	@.ci/setup system

setup-here: setup-lab
	@.ci/setup unit lint deb system dist dist-test

build: setup ## build for debugging
	@$(BUILD)

# All that a lab needs. BRAMBLE names a program that is built already.
program: $(if $(BRAMBLE),,setup)
ifeq ($(BRAMBLE),)
	@$(BUILD) --product bramble
else
	@[ -f "$(BRAMBLE)" ] || { echo "There is no file $(BRAMBLE). Leave BRAMBLE out to build the program." >&2; exit 1; }
	@"$(abspath $(BRAMBLE))" --version >/dev/null || \
	    { echo "$(BRAMBLE) doesn't run on this machine. Name a bramble that does, or leave BRAMBLE out to build one." >&2; exit 1; }
endif

release: setup ## build for use: .build/release/bramble
	@$(BUILD) --release --product bramble

run: setup-run program ## three nodes in a lab, the page and the dashboard on 127.0.0.1, everything shown live (SITE=folder: yours; BRAMBLE=file: no build)
	@exec $(LAB) $(PYTHON) Tests/Lab/run.py

smoke: setup-run program ## the same without a terminal: kill the leader, measure the outage
	@exec $(LAB) $(PYTHON) Tests/Lab/smoke.py

test: setup-here ## lint, unit tests, simulations, and the short lab tests of every feature (SUITES="build unit lab": only these)
	@SWIFT="$(SWIFT)" Tests/run $(SUITES)

pictures: setup-lab program ## the pictures in the README and the manual; 15 minutes
	@.ci/setup pictures
	@.ci/setup-tools browser
	@$(PYTHON) -B Tests/Manual/pictures.py
	@$(LAB) $(PYTHON) -m tools.start_pictures
	@exec $(LAB) $(PYTHON) -m tools.dashboard_picture

reference: setup-run program ## regenerate the manual's tables of commands, API operations and settings (BRAMBLE=file: no build, and no settings)
	@$(LAB) $(PYTHON) -m tools.reference
ifeq ($(BRAMBLE),)
	@BRAMBLE_RECORD=1 $(MAKE) --no-print-directory unit PART=Settings ONLY=SettingsTableTests
endif

# $(call build-tests,TARGET): builds the test program with only this test target, or with all.
build-tests = $(if $(1),BRAMBLE_TEST_TARGET=$(1)) $(BUILD) --product bramblePackageTests
PARTS       = $(sort $(patsubst %Tests,%,$(notdir $(wildcard Tests/*/*Tests))) Conformance Fuzz Simulation)

unit: setup ## the unit tests and the simulation (PART=Wire: builds and runs only those; ONLY=name: some of the tests)
	$(if $(filter-out $(PARTS),$(PART))$(word 2,$(PART)),$(error PART must be one of: $(PARTS)))
	@.ci/setup unit
	@$(call build-tests,$(if $(PART),$(notdir $(firstword $(wildcard Tests/*/$(PART)Tests Tests/$(PART))))))
	@$(if $(PART)$(ONLY),$(UNIT) $(if $(ONLY),--filter '$(ONLY)'),Tests/run unit all-scenarios)

scenarios: setup ## the simulated scenarios (SEED=7: those that take a seed, with this one; SEEDS=100: with so many)
	@$(call build-tests,)
	$(if $(SEED),SIMULATION_SEED=$(SEED)) $(if $(SEEDS),SIMULATION_SEEDS=$(SEEDS)) $(UNIT) --filter Simulation

simulate: setup ## random trouble for many clusters (SEEDS=1000 NODES=2-50 LENGTH=60 FAULTS=loss,hang; SEED=7: this one)
	@$(BUILD) --product simulate
	@exec $(SIMULATE) $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),100)) $(if $(FROM),--from $(FROM)) \
	    $(if $(NODES),--nodes $(NODES)) $(if $(LENGTH),--length $(LENGTH)) $(if $(FAULTS),--faults $(FAULTS))

simulate-failover: setup ## random faults for DNS failover between homes (SEEDS=10000; SEED=7: this one, with its log)
	@$(call build-tests,DNSSimulationTests)
	$(if $(SEED),FAILOVER_SEED=$(SEED)) $(if $(SEEDS),FAILOVER_SEEDS=$(SEEDS)) $(UNIT) --filter FailoverSimulationTests/seeds

simulate-update: setup ## random faults during updates of the cards (SEEDS=10000; SEED=7: this one, with its log)
	@$(call build-tests,UpdateSimulationTests)
	$(if $(SEED),UPDATE_SEED=$(SEED)) $(if $(SEEDS),UPDATE_SEEDS=$(SEEDS)) $(UNIT) --filter UpdateSimulationTests/seeds

fuzz: setup ## hostile bytes for every decoder (SECONDS=60 TARGET=arp INPUT=file)
	@SWIFT="$(SWIFT)" nice Tests/Fuzz/run $(if $(SECONDS),--seconds $(SECONDS)) $(if $(TARGET),--target $(TARGET)) \
	    $(if $(INPUT),--input $(INPUT)) $(if $(SEEDS),--seeds $(SEEDS))

lab: setup-lab program ## real processes in network namespaces (ARGS="-k hung": some of them)
	@exec $(LAB) $(PYTHON) -m pytest -p no:cacheprovider Tests/Lab $(ARGS)

conformance: setup-lab program ## testssl.sh, slowhttptest and h2load look for faults in the web server, ten minutes
	@exec $(LAB) $(PYTHON) -m web.conformance

test-slow: setup-lab program ## the lab's slow tests: floods of junk, a link that loses large datagrams
	@Tests/run lab-slow

test-homes: setup-lab program ## linked homes, DNS, tunnels and routers in a small Internet of network namespaces
	@.ci/setup-providers
	@Tests/run lab-homes

test-dashboard: setup-lab program ## the dashboard in Chromium, its API under schemathesis, and alerts
	@.ci/setup-tools browser schemathesis
	@Tests/run lab-dashboard

test-deploy: setup-lab program ## sources, webhooks, mirrors, backups and restores, with Gitea and Garage
	@Tests/run lab-deploy

test-update: setup-lab program ## updates of a cluster, with stand-ins for the cards
	@Tests/run lab-update

test-soak: setup-lab $(if $(BRAMBLE),,release) ## everything at once for two hours, with a fault each minute (ROUNDS=120 SEED=7)
	@.ci/setup-tools browser
	@exec $(BENCH) -m tools.soak $(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(SEED),--seed $(SEED))

test-year: setup-lab $(if $(BRAMBLE),,release) ## an owner's random actions and faults in two homes, against a model (STEPS=1000 SEED=7 JOBS=8)
	@exec $(BENCH) -m year $(if $(STEPS),--steps $(STEPS)) $(if $(SEED),--seed $(SEED)) $(if $(JOBS),--jobs $(JOBS)) \
	    $(if $(EPISODES),--episodes $(EPISODES)) $(if $(WITHOUT),--without $(WITHOUT))

# The earlier versions that today's must work with. Each is built once, without optimization and with today's packages.
# They take turns in one folder, so the packages are compiled once.
OLD_COMMIT   := 9aff1511
OLD_PROGRAMS := $(or $(OLD),$(foreach commit,3ce8ddad $(OLD_COMMIT),.build/old/$(commit)/bramble))
OLD_SOURCES  := .build/old/sources

.build/old/%/bramble: | setup
	$(SWIFT) package resolve
	mkdir -p $(OLD_SOURCES) $(@D)
	flock $(OLD_SOURCES) sh -ec 'rm -rf $(OLD_SOURCES)/*; git archive $* | tar -x -C $(OLD_SOURCES); \
	    cp --parents .ci/build Package.resolved $(OLD_SOURCES); \
	    (cd $(OLD_SOURCES) && $(BUILD) --product bramble -Xswiftc -Onone); mv $(OLD_SOURCES)/$(DEBUG) $@'

# Suites have no terminal for sudo's prompt, so their runner is root already.
RECORDED = $(LAB) PATH="$$PATH" OLD_PROGRAMS="$(OLD_PROGRAMS)" FEATURE="$(FEATURE)" RESUME="$(RESUME)" ARGS="$$ARGS"

test-mixed: setup-tools program $(OLD_PROGRAMS) ## clusters of this version and earlier ones (OLD=file: that program)
	@exec $(RECORDED) Tests/run mixed

MIXED    = $(filter mixed,$(or $(FEATURE),mixed))
FEATURES = $(filter-out harness bench,$(sort $(patsubst Tests/Lab/%/__init__.py,%,$(wildcard Tests/Lab/*/__init__.py))))

# A typo must show before the release build.
ifneq ($(and $(filter test-all,$(MAKECMDGOALS)),$(filter-out $(FEATURES),$(FEATURE))),)
$(error FEATURE must be one of: $(FEATURES))
endif

test-all: setup-tools $(if $(BRAMBLE),program,release) $(if $(MIXED),$(OLD_PROGRAMS)) ## the whole lab and the mixed versions, on the release build (FEATURE=homes: only that; RESUME=1: what hasn't passed yet)
	@exec $(RECORDED) BRAMBLE="$(or $(BRAMBLE),$(RELEASE))" Tests/run all all-slow all-alone $(MIXED)

# The processor of the nodes that are built for.
ARCH     ?= arm64
# Root finds the compiler where it is: the `swift` that swiftly puts on a user's PATH wants that user's settings.
TOOLCHAIN = $(shell $(SWIFT) -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/lib/swift".*|\1/bin|p')
FOR_ARCH  = $(AS_ROOT) env PATH="$(TOOLCHAIN):$$PATH" ARCH="$(ARCH)" BRAMBLE_REBUILD="$(BRAMBLE_REBUILD)"

cross: setup-cross ## cross-compile for Debian 13: .build/arm64/bramble (ARCH=amd64: for a PC)
	@$(FOR_ARCH) image/cross/make

test-cross: setup-cross setup-run ## the cross build, and its program, for arm64 by emulation
	@PATH="$(TOOLCHAIN):$$PATH" ARCH="$(ARCH)" SWIFT="$(SWIFT)" Tests/run cross cross-check cross-start

deb: setup-deb cross ## a Debian package for nodes: .build/arm64/bramble_…_arm64.deb (ARCH=amd64)
	@$(FOR_ARCH) BRAMBLE_KEYRING="$$($(SIGNING_KEY) trusted)" image/deb/make

engines: setup-image ## PostgreSQL, Patroni, etcd and btrfs-progs for the apps' data: .build/arm64/bramble-…-arm64.engines (ARCH=amd64)
	@$(FOR_ARCH) BRAMBLE_SIGNING_KEY="$$($(SIGNING_KEY))" image/engines/make

# What goes onto a copy of the image: from make's command line alone, for somebody's environment may have a KEY of its own.
ON_CARD   := KEY KEY_FILE SSH_KEY WIFI COUNTRY PASSPHRASE_FILE ADDRESS TIME_ZONE
CUSTOMIZE  = env $(foreach name,$(ON_CARD),$(if $(filter command,$(origin $(name))),,-u $(name))) SWIFT="$(SWIFT)" \
             image/card/customize

ON_BASE    = $(AS_ROOT) env PATH="$$PATH" BASE="$(BASE)" RASPIOS="$(RASPIOS)" RASPIOS_KEYRING="$(abspath $(RASPIOS_KEYRING))"

# Runs as the user, whose key it is. It prints the key's path.
SIGNING_KEY = image/card/signing-key

image: setup-image ## the image for all cards, and their update: .build/arm64/bramble-…-arm64.img.xz and .raucb (KEY=new SSH_KEY=file WIFI=name COUNTRY=DE: a copy with these; BASE=raspios)
	@$(CUSTOMIZE) --check
	@$(SIGNING_KEY) >/dev/null
	@$(AS_ROOT) true  # so that sudo asks once, and not both of these
	@$(MAKE) --no-print-directory --jobs=2 deb image-base ARCH=arm64
	@$(ON_BASE) QUICK="$(QUICK)" BRAMBLE_REBUILD="$(BRAMBLE_REBUILD)" BRAMBLE_SIGNING_KEY="$$($(SIGNING_KEY))" \
	    BRAMBLE_ALSO_TRUST="$(abspath $(BRAMBLE_ALSO_TRUST))" image/card/make
	@$(MAKE) --no-print-directory engines ARCH=arm64
	@$(CUSTOMIZE)

# Made beside the program, for neither needs two processors all the time.
image-base: setup-image
	@$(ON_BASE) image/card/make base

dist: setup-dist ## all files of a release, on Raspberry Pi's kernel: .build/dist (DIST_URL=address: where they will be served; BASE=debian)
	@image/dist/make --check
	@$(MAKE) --no-print-directory image BASE=$(or $(BASE),raspios) QUICK=
	@$(MAKE) --no-print-directory deb engines ARCH=amd64
	@image/dist/make

# The steps of .github/workflows/release.yml.
dist-github:
	@image/dist/github-build

dist-publish:
	@.ci/setup github
	@image/dist/github-publish "$$TAG"

test-dist: setup-dist ## `make dist` with stand-ins for Raspberry Pi's packages, half an hour (DEB=file: this arm64 package)
	@.ci/setup dist-test
	@$(if $(DEB),,$(MAKE) --no-print-directory deb ARCH=arm64)
	@DEB="$(abspath $(DEB))" Tests/run dist dist-raspios

# The image of another commit will not do, unless it is named: IMAGE=file.
IS_IMAGE = [ -n "$(IMAGE)" ] || [ -e ".build/arm64/bramble-$$(image/version . | tr '~' -)-arm64.img" ]

card-test: setup-system setup-qemu build ## the image, on computers that QEMU plays (SHORT=1; ARGS="-k panic": some of the tests; RESUME=1: what hasn't passed yet)
	@.ci/setup-tools browser
	@$(IS_IMAGE) || $(MAKE) --no-print-directory image
	@SWIFT="$(SWIFT)" SHORT="$(SHORT)" PYTEST_ADDOPTS="$(ARGS)" Tests/run cards

# The image of an earlier commit. It is built once, with today's signing key.
.build/%-image/card.img:
	[ -d $(@D) ] || git clone --quiet --no-checkout . $(@D)
	git -C $(@D) checkout --quiet $*
	env -u MAKEFLAGS -u BASE $(MAKE) -C $(@D) image
	ln -sf $$(cd $(@D) && ls .build/arm64/bramble-*-arm64.img) $@

# From before there were slots.
OLD_CARD := .build/$(OLD_COMMIT)-image/card.img

card-test-old: $(if $(OLD_IMAGE),,$(OLD_CARD)) ## the manual's last flash, from an image of commit 9aff1511 (OLD_IMAGE=file: that image)
	@OLD_IMAGE="$(abspath $(or $(OLD_IMAGE),$(OLD_CARD)))" $(MAKE) --no-print-directory card-test ARGS="-k last_flash"

EARLIER_CARD := .build/3ce8ddad-image/card.img

card-test-earlier: $(if $(EARLIER_IMAGE),,$(EARLIER_CARD)) ## update cards of commit 3ce8ddad, and roll them back (EARLIER_IMAGE=file: that image)
	@EARLIER_IMAGE="$(abspath $(or $(EARLIER_IMAGE),$(EARLIER_CARD)))" $(MAKE) --no-print-directory card-test ARGS="-k card_earlier"

EARLIER_PROGRAM := $(if $(SHORT),,.build/old/3ce8ddad/bramble)

system-test: setup-system setup-qemu build $(EARLIER_PROGRAM) ## the package on machines with systemd, and the image in QEMU, hours (SHORT=1: a quarter of an hour; RESUME=1: what hasn't passed yet)
	@.ci/setup-tools browser
	@$(IS_IMAGE) || $(MAKE) --no-print-directory image
	@PATH="$(TOOLCHAIN):$$PATH" SWIFT="$(SWIFT)" ARCH=amd64 SHORT="$(SHORT)" PYTEST_ADDOPTS="$(ARGS)" \
	    BRAMBLE_OLD="$(abspath $(EARLIER_PROGRAM))" Tests/run $(if $(SHORT),here machines-here system-here cards,cross package machines system cards)

# The binary that they measure: the release build, unless BRAMBLE names one. OLD names an earlier one to run next to it.
BENCH     = $(LAB) BRAMBLE="$(abspath $(or $(BRAMBLE),$(RELEASE)))" BRAMBLE_OLD="$(abspath $(OLD))" $(PYTHON)
MEASURED  = $(if $(BRAMBLE),,release)

bench-failover: setup-bench $(MEASURED) ## faults and planned moves beside keepalived and HAProxy, hours (RUNS=20 FAULTS="kill hang")
	@exec $(BENCH) Tests/Lab/bench_failover.py $(if $(RUNS),--runs $(RUNS)) $(if $(FAULTS),--faults "$(FAULTS)")

bench-failover-stress: setup-bench $(MEASURED) ## false take-overs on a saturated machine, beside keepalived (MINUTES=30)
	@exec $(BENCH) Tests/Lab/bench_stress.py $(if $(MINUTES),--minutes $(MINUTES))

bench-web: setup-bench $(MEASURED) ## requests a second beside nginx, lighttpd, Caddy and h2o, 20 minutes (ROUNDS=2 ONLY=HTTPS)
	@exec $(BENCH) -m bench.web $(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(ONLY),--only "$(ONLY)")

bench-profile: setup-bench $(MEASURED) ## profiles of requests beside the peers, an idle node, a takeover and a publication (ONLY="web apps idle takeover starved publish")
	@exec $(BENCH) -m bench.profile $(if $(ONLY),--only $(ONLY))

bench-counts: setup-lab $(MEASURED) ## allocations, retains and instructions per request, a minute
	@exec $(BENCH) -m bench.request_counts

hot-text: setup-qemu $(MEASURED) ## list the functions that a node keeps in memory, after larger changes to them; 20 minutes after the image
	@$(IS_IMAGE) || $(MAKE) --no-print-directory image QUICK=1
	@$(BENCH) Tests/System/hot_text.py && rm -f $(RELEASE) .build/*/swift/*/release/bramble

bench-instructions: setup-bench ## instructions per request of the build for a Pi, and its choice of cipher, by emulation
	@$(MAKE) --no-print-directory cross ARCH=arm64
	@exec $(LAB) PATH="$(TOOLCHAIN):$$PATH" ARCH=arm64 BRAMBLE="$(abspath image/cross/run)" $(PYTHON) -m bench.request_instructions

bench-balance: setup-bench $(MEASURED) ## apps beside nginx and HAProxy, their failures, and three nodes at one address, ten minutes (ROUNDS=2)
	@exec $(BENCH) -m bench.balance $(if $(ROUNDS),--rounds $(ROUNDS))

bench-publish: setup-bench $(MEASURED) ## a new site on all nodes, beside rsync, half an hour (SHORT=1: three nodes only)
	@exec $(BENCH) Tests/Lab/bench_publish.py $(if $(SHORT),--short)

bench-settings: setup-bench $(MEASURED) ## a changed setting on ten nodes, beside nginx, a minute (NODES=3 RUNS=10)
	@exec $(BENCH) -m bench.settings $(if $(NODES),--nodes $(NODES)) $(if $(RUNS),--runs $(RUNS))

bench-alerts: setup-bench $(MEASURED) ## the time from an outage to its alert, half an hour (RUNS=1 ONLY="app tunnel")
	@exec $(BENCH) -m bench.alerts $(if $(RUNS),--runs $(RUNS)) $(if $(ONLY),--only $(ONLY))

bench-mirror: setup-bench $(MEASURED) ## a first and a one-file sync to a bucket, beside rclone, a minute (FILES=1500 RUNS=3)
	@.ci/setup-tools garage
	@exec $(BENCH) -m bench.mirror $(if $(FILES),--files $(FILES)) $(if $(RUNS),--runs $(RUNS))

bench-images: setup-bench setup-system $(MEASURED) ## a container image on three machines: time, room, memory and requests, beside podman, ten minutes
	@.ci/setup bench-images
	@BINARY="$(abspath $(or $(BRAMBLE),$(RELEASE)))" Tests/run here machines-here
	@exec $(AS_ROOT) env SYSTEM=here $(BENCH) Tests/System/bench_images.py

bench-databases: setup-bench setup-system $(MEASURED) ## an app's database on three machines: failover, pgbench and idle cost, beside Patroni with HAProxy, 35 minutes (ONLY="idle speed")
	@BINARY="$(abspath $(or $(BRAMBLE),$(RELEASE)))" Tests/run here machines-here
	@exec $(AS_ROOT) env SYSTEM=here ONLY="$(ONLY)" $(BENCH) Tests/System/bench_databases.py

bench-homes: setup-bench $(MEASURED) ## two linked homes: failover, copies beside rsync, an idle link, 15 minutes (SHORT=1, ONLY="page copy idle failover")
	@exec $(BENCH) -m bench.homes $(if $(SHORT),--short) $(if $(ONLY),--only $(ONLY))

bench-dashboard: setup-bench $(MEASURED) ## the dashboard: change to screen, CPU and memory, four minutes (NODES=50 RUNS=10; OLD=file: idle beside it)
	@exec $(BENCH) -m bench.dashboard $(if $(NODES),--nodes $(NODES)) $(if $(RUNS),--runs $(RUNS))

bench-boot: setup-qemu $(if $(BRAMBLE),,program) ## the image's start, memory and writes beside a stock Debian 13 with nginx, an hour (RUNS=3 MINUTES=20)
	@$(IS_IMAGE) || $(MAKE) --no-print-directory image
	@exec $(LAB) PATH="$$PATH" IMAGE="$(IMAGE)" $(PYTHON) Tests/System/bench_boot.py \
	    $(if $(RUNS),--runs $(RUNS)) $(if $(MINUTES),--minutes $(MINUTES))

# The curves of the cluster's size, in virtual time.
SIMULATION      := .build/bench/membership-simulation.json
SIMULATE_CURVES  = $(BUILD) --release --product simulate && \
                   $(AS_ROOT) .build/release/simulate curves --output $(SIMULATION) $(if $(SIZES),--nodes "$(SIZES)")

bench-membership: setup-bench $(MEASURED) ## membership by size, beside serf; takes long (NODES="3 5 10" RUNS=5 FAULTS=kill; SIZES=2,3,5,10: simulated)
	@mkdir -p $(dir $(SIMULATION))
	@$(SIMULATE_CURVES)
	@$(BENCH) Tests/Lab/bench_membership.py $(if $(NODES),--nodes "$(NODES)") $(if $(RUNS),--runs $(RUNS)) \
	    $(if $(FAULTS),--faults "$(FAULTS)"); status=$$?; $(BENCH) Tests/Lab/bench_curves.py && exit $$status

lint: ## what CI asks of the sources' form
	@SWIFT="$(SWIFT)" .ci/lint

format: ## bring the sources into that form
	$(SWIFT) format --in-place --recursive $(SOURCES)

clean: ## remove everything that was built
	$(AS_ROOT) rm -rf --one-file-system .build
