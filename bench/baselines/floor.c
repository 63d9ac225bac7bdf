/*
 * floor FOLDER: a leader and two followers that do only what must be done with a produce request. Each of them receives
 * it, takes its CRC-32C, and appends it to a file. The leader passes it on, and answers when both followers have
 * acknowledged it. Prints its port and the three process ids, serves one connection, and ends with it.
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#ifdef __aarch64__
#include <arm_acle.h>
#define crc32c __crc32cd
#else
#include <nmmintrin.h>
#define crc32c _mm_crc32_u64
#endif

enum { FOLLOWERS = 2, REQUESTS_MAX = 64, CORRELATION_AT = 8 };
/* Produce v7: size, correlation id, one topic without a name, one partition, and zeros for all that is said of it. */
static const unsigned char ANSWER[52] = {[3] = 48, [11] = 1, [17] = 1};

static unsigned char buffer[1 << 20];
static volatile uint64_t checksum;

static long checked(long result, const char *what) {
  if (result >= 0) return result;
  perror(what);
  exit(1);
}

static void write_all(int to, const unsigned char *bytes, size_t size) {
  for (size_t at = 0; at < size;) at += checked(write(to, bytes + at, size - at), "write");
}

/* Three sums at a time keep the processor's unit busy. Joining them would cost next to nothing. */
static void sum_up(const unsigned char *bytes, size_t size) {
  uint64_t sums[3] = {0}, words[3];
  for (size_t at = 0; at + sizeof words <= size; at += sizeof words) {
    memcpy(words, bytes + at, sizeof words);
    for (int i = 0; i < 3; i++) sums[i] = crc32c(sums[i], words[i]);
  }
  checksum = sums[0] ^ sums[1] ^ sums[2];
}

/* Of the request at `at`, with its prefix; 0 while it is not whole. */
static size_t request_size(size_t at, size_t end) {
  uint32_t size;
  if (end - at < sizeof size) return 0;
  memcpy(&size, buffer + at, sizeof size);
  size_t whole = sizeof size + ntohl(size);
  return end - at < whole ? 0 : whole;
}

static void await_acks(int follower, size_t count) {
  unsigned char acks[REQUESTS_MAX];
  for (long got; count > 0; count -= got) {
    got = checked(read(follower, acks, count), "read");
    if (got == 0) exit(1);
  }
}

/* A follower has no `followers`. It acknowledges each request with one byte. */
static void serve(int peer, const int *followers, const char *folder) {
  char name[4096];
  snprintf(name, sizeof name, "%s/floor-XXXXXX", folder);
  int file = checked(mkstemp(name), name);
  unlink(name);
  unsigned char answers[REQUESTS_MAX][sizeof ANSWER];
  for (size_t end = 0, at, count, size;; end -= at) {
    for (long got; request_size(0, end) == 0; end += got) {
      if ((got = read(peer, buffer + end, sizeof buffer - end)) <= 0) exit(0);
    }
    for (at = count = 0; count < REQUESTS_MAX && (size = request_size(at, end)) > 0; at += size, count++) {
      sum_up(buffer + at, size);
      memcpy(answers[count], ANSWER, sizeof ANSWER);
      memcpy(answers[count] + 4, buffer + at + CORRELATION_AT, 4);
    }
    for (int i = 0; followers && i < FOLLOWERS; i++) write_all(followers[i], buffer, at);
    write_all(file, buffer, at);
    for (int i = 0; followers && i < FOLLOWERS; i++) await_acks(followers[i], count);
    write_all(peer, answers[0], followers ? count * sizeof ANSWER : count);
    memmove(buffer, buffer + at, end - at);
  }
}

static int without_delay(int socket) {
  checked(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)), "setsockopt");
  return socket;
}

int main(int count, char **arguments) {
  if (count != 2) return fputs("usage: floor FOLDER\n", stderr), 2;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  struct sockaddr *named = (struct sockaddr *)&address;
  int listener = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
  checked(bind(listener, named, sizeof address), "bind");
  checked(listen(listener, 4), "listen");
  checked(getsockname(listener, named, &(socklen_t){sizeof address}), "getsockname");
  int followers[FOLLOWERS], pids[FOLLOWERS];
  for (int i = 0; i < FOLLOWERS; i++) {
    if ((pids[i] = checked(fork(), "fork")) == 0) {
      int leader = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
      checked(connect(leader, named, sizeof address), "connect");
      serve(without_delay(leader), NULL, arguments[1]);
    }
    followers[i] = without_delay(checked(accept(listener, NULL, NULL), "accept"));
  }
  printf("%d %d %d %d\n", ntohs(address.sin_port), getpid(), pids[0], pids[1]);
  fflush(stdout);
  serve(without_delay(checked(accept(listener, NULL, NULL), "accept")), followers, arguments[1]);
}
