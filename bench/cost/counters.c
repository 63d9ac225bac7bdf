/*
 * A library for LD_PRELOAD that counts the bytes that a process copies and allocates through the C library. The two
 * 64-bit counters are in the file $TIDEMARK_BENCH_COUNTS/PID. Copies that the compiler has inlined are not counted.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { COPIED, ALLOCATED, COUNTERS };

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *memory, size_t size);

/* Counts until the file is mapped. */
static uint64_t early[COUNTERS];
static uint64_t *counters = early;
static void *(*real_memmove)(void *, const void *, size_t);

static void add(int counter, size_t bytes) { __atomic_fetch_add(&counters[counter], bytes, __ATOMIC_RELAXED); }

static void map_file(void) {
  char name[4096];
  snprintf(name, sizeof name, "%s/%d", getenv("TIDEMARK_BENCH_COUNTS"), getpid());
  int file = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0 || ftruncate(file, sizeof early) != 0) abort();
  counters = mmap(NULL, sizeof early, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (counters == MAP_FAILED) abort();
  close(file);
}

__attribute__((constructor)) static void start(void) {
  map_file();
  pthread_atfork(NULL, NULL, map_file);
}

void *memmove(void *to, const void *from, size_t size) {
  if (real_memmove == NULL) real_memmove = dlsym(RTLD_NEXT, "memmove");
  add(COPIED, size);
  return real_memmove(to, from, size);
}

void *memcpy(void *to, const void *from, size_t size) __attribute__((alias("memmove")));

void *malloc(size_t size) {
  add(ALLOCATED, size);
  return __libc_malloc(size);
}

void *calloc(size_t count, size_t size) {
  add(ALLOCATED, count * size);
  return __libc_calloc(count, size);
}

void *realloc(void *memory, size_t size) {
  add(ALLOCATED, size);
  return __libc_realloc(memory, size);
}
