# The programs are linked statically, so that the guard does not lock the whole C library into memory and the hook
# client starts without dynamic linking. They are position-independent nevertheless, so that their addresses are random.
CC ?= gcc
CFLAGS ?= -O2 -g
CFLAGS += -std=gnu11 -ffile-prefix-map=$(CURDIR)=. -pthread -Wall -Wextra -Werror -Wconversion -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
CFLAGS += -fstack-clash-protection
HARDENED_LINK := -Wl,-z,relro,-z,now,-z,noexecstack
LDFLAGS ?= -fPIE -static-pie $(HARDENED_LINK)
OUT := ../build/native

all: $(OUT)/mfsha-guard $(OUT)/mfsha-hook-client $(OUT)/libmfsha-synchronous.so $(OUT)/libmfsha-interposer.so \
    $(OUT)/liblab-faults.so $(OUT)/liblab-slow-peers.so $(OUT)/lab-slow-link $(OUT)/lab-mapped-read

$(OUT)/mfsha-guard: $(addprefix guard/,main.c deadline_thread.c child.c address.c options.c guard.h) \
    interposer/local_address.h
$(OUT)/mfsha-hook-client: hook-client/main.c hook-client/config.c hook-client/control.c hook-client/hook_client.h

# Loaded by the agent.
$(OUT)/libmfsha-synchronous.so: $(wildcard replication/*.[ch] interposer/*.h)
$(OUT)/libmfsha-synchronous.so: LDFLAGS = -fPIC -shared $(HARDENED_LINK)

# Preloaded into mfsmaster.
$(OUT)/libmfsha-interposer.so: $(wildcard interposer/*.[ch])
$(OUT)/libmfsha-interposer.so: LDFLAGS = -fPIC -shared -fvisibility=hidden -flto -Wl,-Bsymbolic $(HARDENED_LINK)

# Used only by the lab. Its soname makes the C library accept the preloaded library as the NSS module "lab".
$(OUT)/liblab-faults.so: ../lab/src/main/c/host-faults.c
$(OUT)/liblab-faults.so: LDFLAGS = -fPIC -shared -Wl,-soname,libnss_lab.so.2

$(OUT)/liblab-slow-peers.so: ../lab/src/main/c/slow-peers.c
$(OUT)/liblab-slow-peers.so: LDFLAGS = -fPIC -shared

$(OUT)/lab-slow-link: ../lab/src/main/c/slow-link.c
$(OUT)/lab-mapped-read: ../lab/src/main/c/mapped-read.c

$(OUT)/%: Makefile
	@mkdir -p $(OUT)
	$(CC) $(CFLAGS) $(filter %.c,$^) $(LDFLAGS) -o $@

# The tests that need only a C compiler. EMULATOR runs programs that were built for another architecture.
TESTS := condition-test interposer-test clients-test loans-test locks-test

test: $(addprefix $(OUT)/,$(TESTS))
	for test in $^; do $(EMULATOR) $$test || exit; done

# The fuzzers and sanitizers. GCC has no libFuzzer, so they need Clang.
CLANG := clang-19
SANITIZED_CFLAGS = $(filter-out -D_FORTIFY_SOURCE=%,$(CFLAGS)) -fno-sanitize-recover=all
FUZZERS := $(patsubst test/%.c,../build/fuzzers/%,$(wildcard test/*_fuzzer.c))
SOURCES := $(wildcard */*.[ch]) Makefile

fuzzers: $(FUZZERS)

../build/fuzzers/%: test/%.c $(SOURCES)
	@mkdir -p $(@D)
	$(CLANG) $(SANITIZED_CFLAGS) -fsanitize=fuzzer,address,undefined $< -o $@

check: check-address check-thread

# Builds the programs and the tests with one sanitizer and UBSan, and runs the tests.
check-%:
	$(MAKE) CC=$(CLANG) CFLAGS='$(SANITIZED_CFLAGS) -fsanitize=$*,undefined' LDFLAGS= \
	    OUT=../build/sanitized/$* $(addprefix ../build/sanitized/$*/,mfsha-guard mfsha-hook-client synchronous-test) \
	    test
	../build/sanitized/$*/synchronous-test

$(OUT)/%-test: test/%_test.c $(SOURCES)
	@mkdir -p $(OUT)
	$(CC) $(CFLAGS) $< -o $@

.PHONY: all check clean fuzzers test
clean:
	rm -rf $(OUT)
