/* Preloaded into a node by sick.sh. While the file $SICK_DISK.slow exists, each write and sync of a log takes 100 ms; while $SICK_DISK.hung exists, none returns.
 * Both .NET and the JVM reach their logs through these calls. Standard output and error are left alone. */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_marked(const char *state) {
    char path[4096];
    snprintf(path, sizeof path, "%s.%s", getenv("SICK_DISK"), state);
    return access(path, F_OK) == 0;
}

static int after_delay(int file) {
    struct stat status;
    if (file > STDERR_FILENO && fstat(file, &status) == 0 && (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) {
        while (is_marked("hung")) usleep(20000);
        if (is_marked("slow")) usleep(100000);
    }
    return file;
}

ssize_t write(int file, const void *bytes, size_t count) { return syscall(SYS_write, after_delay(file), bytes, count); }
ssize_t pwrite(int file, const void *bytes, size_t count, off_t position) { return syscall(SYS_pwrite64, after_delay(file), bytes, count, position); }
ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t position) { return pwrite(file, bytes, count, position); }
ssize_t pwritev(int file, const struct iovec *parts, int count, off_t position) { return syscall(SYS_pwritev, after_delay(file), parts, count, position, 0); }
ssize_t pwritev64(int file, const struct iovec *parts, int count, off64_t position) { return pwritev(file, parts, count, position); }
int fsync(int file) { return syscall(SYS_fsync, after_delay(file)); }
int fdatasync(int file) { return syscall(SYS_fdatasync, after_delay(file)); }
