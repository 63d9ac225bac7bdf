import type { Installed } from "../clients/install.ts";
import { franzGo, java, python } from "../clients/installers.ts";
import { type Command, Program } from "../program.ts";
import type { ClientName, TrialPlan } from "./plan.ts";
import type { Task, TaskEvent } from "./tasks.ts";

/** Only a trial that hangs reaches this limit. */
export const TRIAL_MS_MAX = 900_000;

export const DRIVERS: Record<ClientName, { needs: string; install(): Promise<Installed>; args: readonly string[] }> = {
  java: { needs: "java", install: () => java("SlowLink"), args: [] },
  librdkafka: {
    needs: "python3",
    install: () => python("confluent-python", "confluent-kafka", "slow_link.py"),
    args: [],
  },
  "franz-go": { needs: "go", install: franzGo, args: ["slow-link", "{}"] },
};

export async function installDriver(client: ClientName): Promise<TrialPlan["drivers"][number]> {
  const installed = await DRIVERS[client].install();
  if (!installed.ok) throw new Error(`${client} cannot be installed: ${installed.reason}`);
  return { client, command: { ...installed.command, args: [...installed.command.args, ...DRIVERS[client].args] } };
}

/** The process that runs the tasks of one client library. */
export class Driver {
  readonly client: ClientName;
  readonly program: Program;
  readonly tasks: Task[] = [];
  readonly events: TaskEvent[] = [];

  constructor(client: ClientName, command: Command) {
    this.client = client;
    this.program = new Program(command, [], TRIAL_MS_MAX);
  }

  start(tasks: readonly Task[]): void {
    this.tasks.push(...tasks);
    for (const task of tasks) this.program.write(`${JSON.stringify(task)}\n`);
  }

  /** @throws Error if the process has exited. */
  eventsOf(task: Task): TaskEvent[] {
    if (this.program.hasEnded) throw new Error(`the ${this.client} driver failed: ${this.program.complaint()}`);
    const lines = this.program.out.split("\n");
    // Program limits the output that it keeps, so only the incomplete line stays there.
    this.program.out = lines.pop() ?? "";
    for (const line of lines) this.events.push(JSON.parse(line) as TaskEvent);
    const events = this.events.filter((event) => event.task === task.name);
    if (task.verb !== "consume" || task.records === undefined) return events;
    const lastRecord = events.filter(({ kind }) => kind === "progress")[task.records - 1];
    return lastRecord === undefined ? events : [...events, { ...lastRecord, kind: "completion" }];
  }
}
