/* Preloaded by flushed.sh. Makes each flush take FLUSH_MS milliseconds longer, as on a slower disk. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int file) {
    usleep(1000 * atoi(getenv("FLUSH_MS")));
    return syscall(call, file);
}

int fsync(int file) { return slowly(SYS_fsync, file); }
int fdatasync(int file) { return slowly(SYS_fdatasync, file); }
