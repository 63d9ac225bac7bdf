/*
 * Metrics for Prometheus. To count costs one addition to a field: names and labels are fixed when a metric is made, and
 * text is made only at a scrape.
 */

/** A number that only grows: requests, bytes. */
export class Counter {
  value = 0;

  add(amount: number): void {
    this.value += amount;
  }
}

/** Counts values by the first of `bounds` (ascending) that is not less. The last bucket has the greater ones. */
export class Histogram {
  readonly bounds: readonly number[];
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    const { bounds } = this;
    let bucket = 0;
    while (bucket < bounds.length && value > bounds[bucket]!) bucket++;
    this.counts[bucket]! += 1;
    this.sum += value;
  }
}

/** Returns the current values, each with its labels. */
export type Gauge = () => Iterable<Sample>;

export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

export type Labels = Readonly<Record<string, string>>;

export interface NamedSample extends Sample {
  readonly name: string;
}

/** The series of one metric name. A prom-client registry reads a family like one of its own metrics (ADR 68). */
export class MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "histogram" | "gauge";
  readonly members: { readonly labels: Labels; readonly instrument: Counter | Histogram | Gauge }[] = [];
  isPerPartition = false;

  constructor({ name, help, type }: Pick<MetricFamily, "name" | "help" | "type">) {
    this.name = name;
    this.help = help;
    this.type = type;
  }

  /** The current values, read lazily. A histogram has its cumulative buckets, its sum and its count. */
  get samples(): Iterable<NamedSample> {
    return samplesOfAll(this.name, this.members);
  }

  /** Called by the registry at each scrape. */
  get(): Pick<MetricFamily, "name" | "help" | "type"> & { values: (Sample & { metricName: string })[] } {
    const values = Array.from(this.samples, ({ name, labels, value }) => ({ metricName: name, labels, value }));
    return { name: this.name, help: this.help, type: this.type, values };
  }
}

/** All metrics of one process. In the simulator, each broker has its own. */
export class Metrics {
  readonly #families = new Map<string, MetricFamily>();

  /** `name` ends in `_total`. It may be used again with other labels. */
  counter(name: string, help: string, labels: Labels = {}): Counter {
    const counter = new Counter();
    this.#family(name, help, "counter").members.push({ labels, instrument: counter });
    return counter;
  }

  histogram(name: string, options: { help: string; bounds: readonly number[]; labels?: Labels }): Histogram {
    const histogram = new Histogram(options.bounds);
    const { members } = this.#family(name, options.help, "histogram");
    members.push({ labels: options.labels ?? {}, instrument: histogram });
    return histogram;
  }

  /** `read` is called at each scrape. */
  gauge(name: string, help: string, read: Gauge): void {
    this.#family(name, help, "gauge").members.push({ labels: {}, instrument: read });
  }

  /** A gauge with thousands of series. Each has a finite value, and exactly the labels `topic` and `partition`. */
  partitionGauge(name: string, help: string, read: Gauge): void {
    this.gauge(name, help, read);
    this.#family(name, help, "gauge").isPerPartition = true;
  }

  /** A number that only grows and is kept elsewhere. `read` is called at each scrape. */
  counterOf(name: string, help: string, read: () => number): void {
    this.countersOf(name, help, () => [{ labels: {}, value: read() }]);
  }

  /** Several such numbers, each with its labels. */
  countersOf(name: string, help: string, read: Gauge): void {
    this.#family(name, help, "counter").members.push({ labels: {}, instrument: read });
  }

  read(): MetricFamily[] {
    return [...this.#families.values()];
  }

  #family(name: string, help: string, type: MetricFamily["type"]): MetricFamily {
    const known = this.#families.get(name);
    if (known !== undefined) return known;
    const family = new MetricFamily({ name, help, type });
    this.#families.set(name, family);
    return family;
  }
}

function* samplesOfAll(name: string, members: MetricFamily["members"]): Generator<NamedSample> {
  for (const { labels, instrument } of members) {
    if (typeof instrument !== "function") yield* samplesOf(name, labels, instrument);
    else for (const sample of instrument()) yield { name, labels: sample.labels, value: sample.value };
  }
}

function samplesOf(name: string, labels: Labels, instrument: Counter | Histogram): NamedSample[] {
  if (instrument instanceof Counter) return [{ name, labels, value: instrument.value }];
  let count = 0;
  const buckets = Array.from(instrument.counts, (inBucket, index): NamedSample => {
    count += inBucket;
    const le = index < instrument.bounds.length ? String(instrument.bounds[index]) : "+Inf";
    return { name: `${name}_bucket`, labels: { ...labels, le }, value: count };
  });
  return [
    ...buckets,
    { name: `${name}_sum`, labels, value: instrument.sum },
    { name: `${name}_count`, labels, value: count },
  ];
}
