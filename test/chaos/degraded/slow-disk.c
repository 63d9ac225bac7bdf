/*
 * Preloaded into a broker, this library delays writes and fsyncs of the files in SLOW_DISK_DIRECTORY.
 * slow-disk.ts changes the delays through the file SLOW_DISK_CONTROL, which also releases calls that are waiting.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

constexpr int32_t STEP_MS = 50;

static volatile struct { int32_t write_ms, sync_ms, delayed_calls; } *control;
static const char *directory;

__attribute__((constructor)) static void map_control(void) {
  directory = getenv("SLOW_DISK_DIRECTORY");
  int fd = open(getenv("SLOW_DISK_CONTROL"), O_RDWR);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (control == MAP_FAILED) abort();
  close(fd);
}

static bool is_on_disk(int fd) {
  char name[32], target[PATH_MAX];
  snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(name, target, sizeof target), prefix = strlen(directory);
  return length >= prefix && memcmp(target, directory, prefix) == 0 && (length == prefix || target[prefix] == '/');
}

static void delay(int fd, volatile int32_t *delay_ms) {
  if (*delay_ms == 0 || !is_on_disk(fd)) return;
  control->delayed_calls++;
  for (int32_t waited_ms = 0; waited_ms < *delay_ms; waited_ms += STEP_MS) usleep(STEP_MS * 1000);
}

#define DELAYED(field, function, ...)              \
  {                                                \
    static typeof(function) *next;                 \
    if (!next) next = dlsym(RTLD_NEXT, #function); \
    if (control) delay(fd, &control->field);       \
    return next(fd __VA_OPT__(,) __VA_ARGS__);     \
  }

ssize_t write(int fd, const void *data, size_t size) DELAYED(write_ms, write, data, size)
ssize_t pwrite(int fd, const void *data, size_t size, off_t at) DELAYED(write_ms, pwrite, data, size, at)
ssize_t pwrite64(int fd, const void *data, size_t size, off64_t at) DELAYED(write_ms, pwrite64, data, size, at)
ssize_t writev(int fd, const struct iovec *parts, int n) DELAYED(write_ms, writev, parts, n)
ssize_t pwritev(int fd, const struct iovec *parts, int n, off_t at) DELAYED(write_ms, pwritev, parts, n, at)
ssize_t pwritev64(int fd, const struct iovec *parts, int n, off64_t at) DELAYED(write_ms, pwritev64, parts, n, at)
int fsync(int fd) DELAYED(sync_ms, fsync)
int fdatasync(int fd) DELAYED(sync_ms, fdatasync)
int syncfs(int fd) DELAYED(sync_ms, syncfs)
