// Preloaded into brokers: adds DELAY_MS to each fsync. A loop device has no setting for its latency.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int delayed(long call, int fd) {
  struct timespec left = {DELAY_MS / 1000, DELAY_MS % 1000 * 1000000L};
  while (nanosleep(&left, &left) != 0) continue;
  return syscall(call, fd);
}

int fsync(int fd) { return delayed(SYS_fsync, fd); }

int fdatasync(int fd) { return delayed(SYS_fdatasync, fd); }
