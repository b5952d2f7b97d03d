/* Preloaded into a server's process to make its disk slow, blocked or full, or its clock wrong.
 *
 * The file named by the variable FAULTS lists the current faults:
 *   sync MS    each sync of a file, and each write that syncs, takes MS milliseconds longer
 *   hang 1     file writes and syncs block until this fault is removed
 *   full 1     writes to files fail, and disks have no free space
 *   quota 1    writes to files fail, as when a user's quota is exhausted
 *   clock S    the wall clock is S seconds off
 *   later S    the wall clock has jumped S seconds ahead, as after a suspend
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

static long fault(const char *name) {
  const char *path = getenv("FAULTS");
  char text[256];
  if (path == NULL) return 0;
  int kept = errno;
  long file = syscall(SYS_openat, AT_FDCWD, path, O_RDONLY);
  if (file < 0) {
    errno = kept;
    return 0;
  }
  long length = syscall(SYS_read, file, text, sizeof text - 1);
  syscall(SYS_close, file);
  errno = kept;
  text[length > 0 ? length : 0] = 0;
  char *found = strstr(text, name);
  return found == NULL ? 0 : atol(found + strlen(name));
}

static long seconds_off(void) { return fault("clock") + fault("later"); }

static void rest(long ms) {
  struct timespec time = {ms / 1000, ms % 1000 * 1000000};
  if (ms > 0) nanosleep(&time, NULL);
}

/* Excludes standard output and standard error, which carry the server's log. */
static int is_file(int fd) {
  struct stat status;
  return fd > 2 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

static void before_sync(void) {
  while (fault("hang") != 0) rest(20);
  rest(fault("sync"));
}

/* Returns 0 if the write may proceed. */
static int before_write(int fd) {
  if (!is_file(fd)) return 0;
  while (fault("hang") != 0) rest(20);
  if (fault("full") != 0) {
    errno = ENOSPC;
    return -1;
  }
  if (fault("quota") != 0) {
    errno = EDQUOT;
    return -1;
  }
  if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0) rest(fault("sync"));
  return 0;
}

int fsync(int fd) {
  before_sync();
  return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  before_sync();
  return (int)syscall(SYS_fdatasync, fd);
}

ssize_t write(int fd, const void *bytes, size_t count) {
  return before_write(fd) != 0 ? -1 : syscall(SYS_write, fd, bytes, count);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
  return before_write(fd) != 0 ? -1 : syscall(SYS_pwrite64, fd, bytes, count, at);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
  return before_write(fd) != 0 ? -1 : syscall(SYS_pwrite64, fd, bytes, count, at);
}

static int (*real_statvfs)(const char *, struct statvfs64 *);

int statvfs64(const char *path, struct statvfs64 *status) {
  if (real_statvfs == NULL) real_statvfs = dlsym(RTLD_NEXT, "statvfs64");
  int result = real_statvfs(path, status);
  if (result == 0 && fault("full") != 0) status->f_bfree = status->f_bavail = 0;
  return result;
}

static int (*real_clock)(clockid_t, struct timespec *);

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (real_clock == NULL) real_clock = dlsym(RTLD_NEXT, "clock_gettime");
  int result = real_clock(clock, time);
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += seconds_off();
  return result;
}

int gettimeofday(struct timeval *time, void *zone) {
  int result = (int)syscall(SYS_gettimeofday, time, zone);
  if (result == 0 && time != NULL) time->tv_sec += seconds_off();
  return result;
}
