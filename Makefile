# mfsha: everything a person runs in this checkout. `make help` lists it.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

MVN       := mvn -B
HOME_DIR  := build/mfsha
COMPRESSION ?= xz
DEB       := build/packages/$(COMPRESSION)
MODULES   := core moosefs linux agent lab
SOURCES   := $(shell find $(MODULES) -path '*/src/main/*' -type f 2>/dev/null) \
             pom.xml $(MODULES:%=%/pom.xml) packaging/mfsha.cfg.dist
# Expanded when a recipe runs: setup may just have installed the JDK.
JAVA_ENV   = export JAVA_HOME="$$(bin/find-jdk)";

# Which MooseFS clusters are made of: bin/moosefs --help
MOOSEFS   ?= newest
LAB        = bin/moosefs $(MOOSEFS) "$$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED \
             -Dmfsha.root="$(CURDIR)" -cp '$(HOME_DIR)/lib/*'

# The simulation's seeds in `make test` follow from what is committed of the core: the same commit, the same result.
FIRST_SEED = $$(( 0x$$(git rev-parse HEAD:core 2>/dev/null | cut -c 1-12 | grep . || echo 0) ))

.PHONY: help build deb packages demo demo-arm64 test test-all bench bench-publish demo-runs losses apps sizes search chaos fuzz simulate clean setup guard FORCE

help: ## Say what can be made here
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: setup guard $(HOME_DIR)/mfsha.aot ## Build everything into build/ (only what changed)
	@ln -sfn ../guard/mfsha-guard ../guard/mfsha-ask ../guard/libmfsha-synchronous.so $(HOME_DIR)/

deb: build $(DEB) ## Make a Debian package that needs no Java where it is installed: build/packages/mfsha_*.deb

packages: build ## Make that, an rpm for RHEL 9 and newer, and an archive for any other Linux with systemd
	@bin/setup --packages
	@packaging/build deb rpm tar

demo: build ## Show a failover on a MooseFS cluster inside this machine (MOOSEFS=3, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Demo $(DEMO_ARGS)

demo-arm64: build ## The same in an emulated arm64 machine (half an hour, root)
	@bin/setup --arm64
	@bin/arm64-demo

test: build ## Check everything that a change may break: compiler warnings, Error Prone, format, tests
	@$(PACKAGES) $(MAKE) --no-print-directory deb COMPRESSION=none
	@bin/setup --tests || echo "make: tests with a browser, Prometheus or ssh skip themselves" >&2
	@bin/test $(TESTS) -Dmfsha.simulation.first=$(FIRST_SEED)

test-all: TESTS = --all
test-all: PACKAGES = $(MAKE) --no-print-directory packages ||
test-all: test ## The same with the long tests: upgrades, migrations, every command of the guide (half an hour)

bench: build ## Measure mfsha beside ucarp and keepalived, several hours (RUNS=5, BENCH_ARGS=--help, root)
	@bin/setup --bench
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.bench.Bench --runs $(or $(RUNS),5) $(BENCH_ARGS)

bench-publish: ## Write what was measured last into docs/benchmarks.md, with charts and raw numbers
	@bin/setup --charts
	@bin/bench-report docs

sizes: build ## Measure what 2, 5 and 10 million files take, and predict 100 million (SIZES_ARGS=--help, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.bench.Sizes $(SIZES_ARGS)

demo-runs: build ## Repeat the demo and print medians and worst figures (RUNS=10, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Demo --runs $(or $(RUNS),10) --output build/demo-runs

losses: build ## Count what is lost in many faults under full load (KILLS=200 HOSTS=200 SWITCHOVERS=0, an hour, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Losses --kills $(or $(KILLS),200) --agents $(or $(AGENTS),0) \
	    --hosts $(or $(HOSTS),200) --switchovers $(or $(SWITCHOVERS),0) $(LOSSES_ARGS)

apps: build ## Run PostgreSQL, SQLite, git, fio and rsync through takeovers (TAKEOVERS=12 SYNCHRONOUS=on APPS=git,fio, root)
	@bin/setup --apps
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Apps --takeovers $(or $(TAKEOVERS),12) \
	    --synchronous $(or $(SYNCHRONOUS),on) $(if $(APPS),--only $(APPS)) $(APPS_ARGS)

search: build ## Visit every way three nodes can go, much farther than the tests do (some minutes)
	@mkdir -p build
	@$(JAVA_ENV) $(MVN) -pl core test -Dtest=ExhaustiveSearchTest -Dmfsha.search=deep \
	    -Dmfsha.test.argLine="-Xmx$(or $(HEAP),5g) -XX:+UseSerialGC" -Dspotless.check.skip=true >build/search.log 2>&1 \
	    && r=0 || r=$$?; grep -A 1 'states,' build/search.log || true; \
	    grep -E 'FAIL|ERROR|Tests run:.*[0-9]$$' build/search.log | head -20 || true; exit $$r

chaos: build ## Let faults happen at random and check what must hold (MINUTES=5, SEED=, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.experiment.Chaos --minutes $(or $(MINUTES),5) \
	    $(if $(SEED),--seed $(SEED)) $(CHAOS_ARGS)

fuzz: build ## Perform random client operations and compare the standby with the leader (MINUTES=5, SEED=, root)
	@$(JAVA_ENV) $(LAB) org.mfsha.lab.fuzz.Fuzz --minutes $(or $(MINUTES),5) $(if $(SEED),--seed $(SEED)) $(FUZZ_ARGS)

simulate: setup ## Simulate clusters under faults with fresh seeds (SECONDS=600), or one again (SEED=n)
	@mkdir -p build
	@$(JAVA_ENV) $(MVN) -pl core test-compile -Dspotless.check.skip=true -Dspotless.apply.skip=true \
	    >build/simulate.log 2>&1 || { grep -E 'ERROR' build/simulate.log | head -40 >&2; exit 1; }
	@$(JAVA_ENV) exec "$$JAVA_HOME/bin/java" -Xmx1g -Dmfsha.trace=$(or $(TRACE),100) \
	    -cp core/target/classes:core/target/test-classes org.mfsha.core.simulation.Simulate $(or $(ELECTION),internal) \
	    $(if $(SEED),seed $(SEED),seconds $(or $(SECONDS),600))

clean: ## Delete everything that was built
	@rm -rf build target $(MODULES:%=%/target)

setup:
	@bin/setup

guard:
	@$(MAKE) --no-print-directory -s -C guard

# The list of sources is itself an input, so that a deleted file leads to a build as well.
build/sources: FORCE
	@mkdir -p build
	@printf '%s\n' $(sort $(SOURCES)) | cmp -s - $@ || printf '%s\n' $(sort $(SOURCES)) >$@

$(HOME_DIR)/classpath: $(SOURCES) build/sources
	@echo "make: compiling$(if $(wildcard build/build.log),,; the first time Maven fetches what it needs, some minutes)"
	@rm -rf $(HOME_DIR)/lib $(HOME_DIR)/mfsha.aot && mkdir -p $(HOME_DIR)/lib
	@$(JAVA_ENV) if ! $(MVN) package dependency:copy-dependencies -Dmaven.test.skip=true \
	    -Dspotless.check.skip=true -Dspotless.apply.skip=true \
	    -DincludeScope=runtime -DoutputDirectory="$(CURDIR)/$(HOME_DIR)/lib" >build/build.log 2>&1; then \
	    grep -E 'WARNING.*\.java|ERROR' build/build.log | head -40 >&2; \
	    echo "make build: failed; everything Maven said is in build/build.log" >&2; exit 1; \
	fi
	@cp --preserve=timestamps $(MODULES:%=%/target/mfsha-*.jar) $(HOME_DIR)/lib/
	@bin/find-jdk >$(HOME_DIR)/java-home
	@cd $(HOME_DIR)/lib && LC_ALL=C ls | grep -v '^mfsha-lab-' >../classpath

# Classes loaded, linked and profiled ahead of time (JEP 483, 514): the daemon and each command start faster.
$(HOME_DIR)/mfsha.aot: $(HOME_DIR)/classpath bin/mfsha
	@rm -f $@
	@MFSHA_JAVA_OPTIONS="-XX:AOTCacheOutput=$(CURDIR)/$@" bin/mfsha warm-up >build/aot.log 2>&1 \
	    || { cat build/aot.log >&2; echo "make: no start-up cache (mfsha starts slower without it)" >&2; }

$(DEB): $(HOME_DIR)/classpath bin/mfsha $(wildcard guard/*.* guard/*/*) README.md $(shell find docs packaging -type f)
	@echo "make: packaging"
	@COMPRESSION=$(COMPRESSION) packaging/build deb
	@touch $@
