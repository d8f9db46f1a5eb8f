# Static, so that locked memory is one small program and not the whole C library, and so that a question costs no linking.
CC ?= gcc
CFLAGS ?= -O2 -g
CFLAGS += -std=gnu11 -ffile-prefix-map=$(CURDIR)=. -pthread -Wall -Wextra -Werror -Wconversion -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
LDFLAGS ?= -static -Wl,-z,relro,-z,now
OUT := ../build/guard

all: $(OUT)/mfsha-guard $(OUT)/mfsha-ask $(OUT)/libmfsha-synchronous.so $(OUT)/liblab-faults.so

$(OUT)/mfsha-guard: main.c keeper.c child.c address.c guard.h
$(OUT)/mfsha-ask: ask/main.c ask/config.c ask/control.c ask/ask.h

# The agent loads it.
$(OUT)/libmfsha-synchronous.so: synchronous/answers.c synchronous/changes.c synchronous/synchronous.h
$(OUT)/libmfsha-synchronous.so: LDFLAGS = -fPIC -shared -Wl,-z,relro,-z,now

# Only the lab uses it.
$(OUT)/liblab-faults.so: ../lab/src/main/c/host-faults.c
$(OUT)/liblab-faults.so: LDFLAGS = -fPIC -shared

$(OUT)/%: Makefile
	@mkdir -p $(OUT)
	$(CC) $(CFLAGS) $(filter %.c,$^) $(LDFLAGS) -o $@

.PHONY: all clean
clean:
	rm -rf $(OUT)
