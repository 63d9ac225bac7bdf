export interface ReadAheadLimits<Item> {
  readonly itemsMax: number;
  readonly bytesMax: number;
  /** An upper bound of the memory that `read` takes for the item. */
  bytesOf(item: Item): number;
}

/** The results of `read` in the order of `items`. Later reads run while the caller handles a result. */
export async function* readAhead<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
  limits: ReadAheadLimits<Item>,
): AsyncGenerator<Result> {
  const running: { readonly result: Promise<Result>; readonly sizeBytes: number }[] = [];
  let runningBytes = 0;
  for (let next = 0; next < items.length || running.length > 0;) {
    while (next < items.length && running.length < limits.itemsMax) {
      const sizeBytes = limits.bytesOf(items[next]!);
      if (running.length > 0 && runningBytes + sizeBytes > limits.bytesMax) break;
      const result = read(items[next++]!);
      // The rejection is thrown at its turn, unless the caller has stopped by then.
      result.catch(() => {});
      running.push({ result, sizeBytes });
      runningBytes += sizeBytes;
    }
    const { result, sizeBytes } = running.shift()!;
    yield await result;
    runningBytes -= sizeBytes;
  }
}
