# The programs are linked statically, so that the guard does not lock the whole C library into memory and the hook
# client starts without dynamic linking.
CC ?= gcc
CFLAGS ?= -O2 -g
CFLAGS += -std=gnu11 -ffile-prefix-map=$(CURDIR)=. -pthread -Wall -Wextra -Werror -Wconversion -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
LDFLAGS ?= -static -Wl,-z,relro,-z,now
OUT := ../build/guard

all: $(OUT)/mfsha-guard $(OUT)/mfsha-hook-client $(OUT)/libmfsha-synchronous.so $(OUT)/liblab-faults.so

$(OUT)/mfsha-guard: main.c deadline_thread.c child.c address.c options.c guard.h
$(OUT)/mfsha-hook-client: hook-client/main.c hook-client/config.c hook-client/control.c hook-client/hook_client.h

# Loaded by the agent.
$(OUT)/libmfsha-synchronous.so: synchronous/reply_queue.c synchronous/receiver.c synchronous/synchronous.h
$(OUT)/libmfsha-synchronous.so: LDFLAGS = -fPIC -shared -Wl,-z,relro,-z,now

# Used only by the lab.
$(OUT)/liblab-faults.so: ../lab/src/main/c/host-faults.c
$(OUT)/liblab-faults.so: LDFLAGS = -fPIC -shared

$(OUT)/%: Makefile
	@mkdir -p $(OUT)
	$(CC) $(CFLAGS) $(filter %.c,$^) $(LDFLAGS) -o $@

.PHONY: all clean
clean:
	rm -rf $(OUT)
