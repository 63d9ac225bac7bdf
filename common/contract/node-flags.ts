/**
 * Node's flags for broker and controller processes. Their objects live shortly, their heap has a few megabytes, and
 * most of their memory is in buffers outside of the heap (docs/adr/0009).
 * - The event loop's own thread collects garbage: waking other threads costs more.
 * - A small young generation is enough. All objects begin there: otherwise V8 sees fetches that wait while a broker
 *   idles, and allocates their kind in the old generation for good.
 * - Buffers count for one limit with the heap, and may grow by half before a collection. By default V8 collects the
 *   whole heap whenever it has grown by a quarter, and after each 64 MiB of new buffers: several times a second.
 * - A broker that has become idle collects by itself. By default V8 would move only 12 MB of objects together then,
 *   and the heap of thousands of partitions would stay half empty.
 * - One thread compiles. Each further one would keep 2.5 MB.
 */
export const NODE_FLAGS: readonly string[] = [
  "--single-threaded-gc",
  "--max-semi-space-size=8",
  "--no-allocation-site-pretenuring",
  "--heap-growing-percent=300",
  "--external-memory-accounted-in-global-limit",
  "--external-memory-max-growing-factor=1.5",
  "--v8-pool-size=1",
  "--expose-gc",
  "--compaction-max-evacuated-bytes-mb-for-reduce-memory=64",
  "--compaction-target-fragmentation-percent-for-reduce-memory=10",
  "--disable-warning=ExperimentalWarning",
];
