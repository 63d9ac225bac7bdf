import { digits, type Point, type Row } from "../report/report.ts";
import type { System } from "../systems/system.ts";
import { type Figures, note, row, say } from "./context.ts";

export type About = Omit<Row, "tidemark" | "kafka" | "point">;

/** One figure of both systems, at several numbers of partitions or connections. */
export class Series {
  readonly #over: Point["over"];
  readonly #title: string;
  readonly #byCount = new Map<number, Figures>();

  constructor(over: Point["over"], title: string) {
    this.#over = over;
    this.#title = title;
  }

  note({ system, count }: { system: System; count: number }, value: number): void {
    say(`${system.name}, ${count} ${this.#over}: ${this.#title}: ${digits(value)}`);
    const figures = this.#byCount.get(count) ?? {};
    note(figures, system.name, value);
    this.#byCount.set(count, figures);
  }

  /** The row of one count. */
  at(count: number, about: About): Row {
    return row(this.#byCount.get(count) ?? {}, about);
  }

  /** The rows of a panel. The table shows only that of `shown`. */
  plotted(shown: number | null, about: About): Row[] {
    return Array.from(this.#byCount.keys(), (count) => ({
      ...this.at(count, about),
      point: { over: this.#over, panel: this.#title, count, isOnlyPlotted: count !== shown },
    }));
  }

  /** The figure at `count`, in percent of that at `base`. */
  share({ count, base }: { count: number; base: number }, about: Omit<About, "unit">): Row {
    const inPercent = { ...about, unit: "%" };
    const [part, whole] = [this.at(count, inPercent), this.at(base, inPercent)];
    const of = (key: "tidemark" | "kafka"): number[] =>
      part[key] === undefined || whole[key] === undefined ? [] : [(part[key].median / whole[key].median) * 100];
    return row({ Tidemark: of("tidemark"), "Apache Kafka": of("kafka") }, inPercent);
  }
}
