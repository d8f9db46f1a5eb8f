# Targets for building, testing and benchmarking mfsha. `make help` lists them.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
# Prerequisites run in the order in which they are listed.
.NOTPARALLEL:

MVN       := scripts/mvn -B
HOME_DIR  := build/mfsha
COMPRESSION ?= xz
DEB       := build/packages/$(COMPRESSION)
MODULES   := core moosefs linux node agent cli lab
SOURCES   := $(shell find $(MODULES) -path '*/src/main/*' -type f 2>/dev/null) \
             pom.xml $(MODULES:%=%/pom.xml) packaging/mfsha.cfg.dist \
             $(wildcard *.md native/README.md) $(shell find docs -name '*.md' -o -name '*.png' -o -name '*.svg' 2>/dev/null)
# Evaluated when a recipe runs, because the setup target may have installed the JDK in the same invocation.
JAVA_ENV   = export JAVA_HOME="$$(scripts/find-jdk)";

# The MooseFS version for lab clusters; see scripts/moosefs --help.
MOOSEFS   ?= newest
LAB        = scripts/moosefs $(MOOSEFS) "$$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED \
             -Dmfsha.root="$(CURDIR)" -cp '$(HOME_DIR)/lib/*'

.PHONY: client-deb unit check host debian lint sanitize fuzz docs readme release tools unit-tools
.PHONY: help build deb packages containers demo demo-arm64 demo-debian11 test test-all bench apps search chaos wrong-reads soak replay simulate clean setup native FORCE

help: ## List the available targets
	@awk -F ':.*## ' '/^##@/ { print substr($$0, 5) ":" } /^[a-z0-9-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Everyday

build: tools native $(HOME_DIR)/mfsha.aot ## Build everything into build/ (only what changed); installs nothing
	@ln -sfn ../native/mfsha-guard ../native/mfsha-hook-client ../native/libmfsha-{synchronous,interposer}.so $(HOME_DIR)/

demo: host build ## Demonstrate a failover in a MooseFS cluster on this machine (MOOSEFS=3, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Demo $(DEMO_ARGS)

unit: unit-tools native ## Run the tests that need neither root nor MooseFS; installs nothing
	@scripts/test unit

test: debian host build ## Run the unit tests, short simulations, and a cluster test for each guarantee (root)
	@scripts/setup --tests
	@scripts/test regular

lint: ## Format the code, check the rules of style, and run Error Prone, NullAway, shellcheck, ruff and mypy
	@scripts/setup --analysis
	@scripts/fetch-linters
	@scripts/lint

clean: ## Delete all build output
	@rm -rf build target $(MODULES:%=%/target)

##@ Verification

check: debian host build ## Run all other tests except the long ones, the linters, sanitizers and short fuzz runs (root)
	@scripts/setup --tests
	@scripts/setup --analysis
	@scripts/fetch-linters
	@scripts/test check

test-all: debian host ## Run or continue the long tests of this commit (ONLY='SUITE or CLASS...', NEW=1, root)
	@scripts/setup --tests
	@scripts/test long $(if $(filter-out 0,$(NEW)),--new) $(ONLY)

sanitize: ## Test the interposer and the replication library with AddressSanitizer, ThreadSanitizer and UndefinedBehaviorSanitizer
	@scripts/setup --analysis
	@$(MAKE) --no-print-directory -s -j 2 -C native check

fuzz: setup build ## Fuzz all parsers briefly, or for longer with FUZZ_ARGS='--seconds 1200 --save'
	@scripts/setup --analysis
	@$(MAKE) --no-print-directory -s -j 2 -C native fuzzers
	@$(JAVA_ENV) $(MVN) -pl cli -am package -DskipTests dependency:copy@fuzzers >build/fuzzers/build.log 2>&1 \
	    || { grep ERROR build/fuzzers/build.log | head -40 >&2; exit 1; }
	@scripts/fuzz $(FUZZ_ARGS)

SIMULATED = $(if $(filter recovery,$(MODEL)),moosefs,core)
simulate: tools ## Simulate elections, or MODEL=recovery, with new seeds (SECONDS=600), or replay one seed (SEED=n)
	@mkdir -p build
	@$(JAVA_ENV) $(MVN) -pl $(SIMULATED) -am test-compile \
	    >build/simulate.log 2>&1 || { grep -E 'ERROR' build/simulate.log | head -40 >&2; exit 1; }
	@$(JAVA_ENV) exec "$$JAVA_HOME/bin/java" -Xmx1g -Dmfsha.trace=$(or $(TRACE),40) \
	    -cp $(SIMULATED)/target/classes:$(SIMULATED)/target/test-classes \
	    org.mfsha.$(SIMULATED).simulation.Simulate $(or $(ELECTION),internal) \
	    $(if $(SEED),seed $(SEED),seconds $(or $(SECONDS),600))

search: build ## Explore all states of a three-node cluster, much deeper than the tests do (a few minutes)
	@mkdir -p build
	@$(JAVA_ENV) $(MVN) -pl core test -Dtest=ExhaustiveSearchTest -Dmfsha.search=deep \
	    -Dmfsha.test.argLine="-Xmx$(or $(HEAP),5g) -XX:+UseSerialGC" >build/search.log 2>&1 \
	    && r=0 || r=$$?; grep -A 1 'states,' build/search.log || true; \
	    grep -E 'FAIL|ERROR|Tests run:.*[0-9]$$' build/search.log | head -20 || true; exit $$r

chaos: host build ## Inject random faults and check the invariants (MINUTES=5, SEED=, root)
	@scripts/setup --profiles
	@scripts/check-host --disks
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Chaos --minutes $(or $(MINUTES),5) \
	    $(if $(SEED),--seed $(SEED)) $(CHAOS_ARGS)

wrong-reads: host build ## Count the takeovers after which a slowed mount reads wrong data (TAKEOVERS=12, SEED=, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.WrongReads --takeovers $(or $(TAKEOVERS),12) \
	    $(if $(SEED),--seed $(SEED)) $(WRONG_READS_ARGS)

soak: host build ## Check that many takeovers leave no memory, threads, descriptors or files behind (TAKEOVERS=200, SEED=, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Soak --takeovers $(or $(TAKEOVERS),200) $(if $(SEED),--seed $(SEED))

replay: host build ## Perform random client operations and compare the standby with the leader (MINUTES=5, SEED=, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.replay.Replay --minutes $(or $(MINUTES),5) $(if $(SEED),--seed $(SEED)) $(REPLAY_ARGS)

apps: host build ## Run PostgreSQL, SQLite, git, fio and rsync through takeovers (TAKEOVERS=12 SYNCHRONOUS=on APPS=git,fio, root)
	@scripts/setup --apps
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Apps --takeovers $(or $(TAKEOVERS),12) \
	    --synchronous $(or $(SYNCHRONOUS),on) $(if $(APPS),--only $(APPS)) $(APPS_ARGS)

containers: host deb ## Test takeovers in Docker, with the compose file, and in unprivileged LXC (ten minutes, root)
	@scripts/setup --containers
	@scripts/test containers

demo-arm64: setup build ## Run the demo in an emulated arm64 machine (half an hour, root)
	@scripts/setup --arm64
	@scripts/emulate arm64

demo-debian11: setup build ## Run takeovers under load on the kernel and nftables of Debian 11, emulated (root)
	@scripts/setup --debian11
	@scripts/emulate debian11

# The ten minutes of `make bench` include the build.
STARTED   := $(shell date +%s)

bench: host build ## Run missing benchmark trials for at most ten minutes, then update the documents (CELLS=short, NEW=1, BASELINE=commit, root)
	@scripts/setup --bench
	@$(if $(BASELINE),scripts/previous-release --baseline '$(BASELINE)')
	@$(JAVA_ENV) $(if $(BASELINE),MFSHA_BASELINE=build/baseline/source) \
	    $(LAB) org.mfsha.lab.bench.Bench --cells '$(or $(CELLS),*)' $(if $(filter-out 0,$(NEW)),--new) \
	    --spent $$(( $$(date +%s) - $(STARTED) ))

##@ Release

deb: setup build $(DEB) ## Build a Debian package with its own Java runtime: build/packages/mfsha_*.deb

packages: setup build ## Build the Debian package, an RPM for RHEL 9 and newer, and a tarball for any other Linux with systemd
	@scripts/setup --packages
	@packaging/build deb rpm tar
	@packaging/client/build

client-deb: ## Build the small package for clients, which needs no Java: build/packages/client/mfsha-client_*.deb
	@packaging/client/build

docs: ## Build a searchable site from the documentation: build/site/index.html
	@scripts/setup --docs
	@scripts/docs

readme: host build ## Regenerate the README's status and its pictures of the page from a lab cluster (root)
	@scripts/setup --browser
	@scripts/readme-samples

release: setup ## Build the packages of the current commit from scratch, with checksums and an SBOM: build/release
	@[ -z "$$(git status --porcelain)" ] || { echo "make release: commit or remove all changes first" >&2; exit 1; }
	@grep -q -e '-SNAPSHOT</revision>' pom.xml || git grep -q -e '-SNAPSHOT</revision>' HEAD^ -- pom.xml \
	    || { echo "make release: only one commit may carry a release's version;" \
	    "the preceding commit must have a -SNAPSHOT version" >&2; exit 1; }
	@[ ! -d "$$(scripts/find-jdk)/system-libraries" ] || { echo "make release: this JDK needs bundled system libraries," \
	    "which receive no security updates; set JAVA_HOME to Temurin" >&2; exit 1; }
	@rm -rf $(HOME_DIR) build/native $(MODULES:%=%/target)
	@$(MAKE) --no-print-directory packages COMPRESSION=xz
	@$(JAVA_ENV) $(MVN) -pl cli -am package cyclonedx:makeBom -Dmaven.test.skip=true >build/sbom.log 2>&1 \
	    || { grep ERROR build/sbom.log | head -40 >&2; exit 1; }
	@packaging/release

setup:
	@scripts/setup

tools:
	@scripts/check-tools

unit-tools:
	@scripts/check-tools --unit

# Reports a missing requirement of the lab before anything is installed or built.
host:
	@scripts/check-host && scripts/setup && scripts/check-host

debian:
	@command -v apt-get >/dev/null || { echo "make: the tests use Debian's packages of several MooseFS versions;" \
	    "run them in a container or virtual machine with Debian 12 or 13" >&2; exit 1; }

native:
	@$(MAKE) --no-print-directory -s -C native

# The list of sources is itself an input, so that deleting a file also triggers a build.
build/sources: FORCE
	$(shell mkdir -p build)$(file >$@.new,$(sort $(SOURCES)))
	@if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi

$(HOME_DIR)/classpath: $(SOURCES) build/sources
	@echo "make: compiling$(if $(wildcard build/build.log),,; the first build downloads dependencies and takes a few minutes)"
	@touch build/started
	@# Maven would keep its copy of a deleted resource.
	@$(if $(wildcard */target/classes),find $(wildcard */target/classes) -type f ! -name '*.class' -delete)
	@rm -rf $(HOME_DIR)/lib $(HOME_DIR)/mfsha.aot $(MODULES:%=%/target/mfsha-*.jar) && mkdir -p $(HOME_DIR)/lib
	@$(JAVA_ENV) if ! $(MVN) package dependency:copy-dependencies -Dmaven.test.skip=true \
	    -DincludeScope=runtime -DoutputDirectory="$(CURDIR)/$(HOME_DIR)/lib" >build/build.log 2>&1; then \
	    grep -E 'WARNING.*\.java|ERROR' build/build.log | head -40 >&2; \
	    echo "make build: failed; Maven's full output is in build/build.log" >&2; exit 1; \
	fi
	@cp --preserve=timestamps $(MODULES:%=%/target/mfsha-*.jar) $(HOME_DIR)/lib/
	@scripts/unpack-zstd $(HOME_DIR) "$$(uname -m)"
	@scripts/find-jdk >$(HOME_DIR)/java-home
	@cd $(HOME_DIR)/lib && LC_ALL=C ls | grep -v '^mfsha-lab-' >../classpath
	@# A file that was edited during the build must cause another one.
	@touch --reference=build/started $@

# The AOT cache (JEP 483, 514) holds loaded, linked and profiled classes, so the agent and all commands start faster.
$(HOME_DIR)/mfsha.aot: $(HOME_DIR)/classpath bin/mfsha
	@rm -f $@
	@MFSHA_JAVA_OPTIONS="-XX:AOTCacheOutput=$(CURDIR)/$@" bin/mfsha warm-up >build/aot.log 2>&1 \
	    || { cat build/aot.log >&2; echo "make: could not create the AOT cache; mfsha will start more slowly" >&2; }

$(DEB): $(HOME_DIR)/classpath bin/mfsha $(wildcard native/*/*) $(wildcard *.md) $(shell find docs packaging -type f) \
        $(wildcard cli/src/test/java/org/mfsha/cli/manual/*)
	@echo "make: packaging"
	@COMPRESSION=$(COMPRESSION) packaging/build deb
	@touch $@
