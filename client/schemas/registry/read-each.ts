const READS_MAX = 8;

/** Maps the items in order, with a few requests in flight. After a failure it starts no more. */
export async function readEach<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < items.length) {
      const index = next++;
      results[index] = await read(items[index]!);
    }
  };
  try {
    await Promise.all(Array.from({ length: READS_MAX }, work));
  } finally {
    next = items.length;
  }
  return results;
}
