/* Preloaded by flushed.sh. Makes each flush take FLUSH_MS milliseconds longer, as on a slower disk. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int file) {
    usleep(1000 * atoi(getenv("FLUSH_MS")));
    return syscall(call, file);
}

int fsync(int file) { return slowly(SYS_fsync, file); }
int fdatasync(int file) { return slowly(SYS_fdatasync, file); }

/* Gives a P/Invoke this library instead of libc. Otherwise only Apache Kafka's flushes would be slower. */
void *dlopen(const char *name, int flags) {
    void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
    Dl_info self;
    if (name && strcmp(name, "libc.so.6") == 0 && dladdr(slowly, &self)) name = self.dli_fname;
    return next(name, flags);
}
