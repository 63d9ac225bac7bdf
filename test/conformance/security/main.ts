/*
 * The same requests of three users to a real Kafka and to Tidemark, on clusters that are closed alike: whatever is
 * answered differently has to stand in `differences.ts`, and what stands there has to differ. A plain program. With
 * `--ci` it asks in less than a minute what one user may do, and with `--matrix` it runs only matrix.ts. It needs Java
 * and Maven.
 */
import { java } from "../../harness/clients/installers.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { differences } from "./differences.ts";
import { essence } from "./essence.ts";
import { logins } from "./logins.ts";
import { fieldResponses, permissionResponses, prepareMatrix } from "./matrix.ts";
import { podLogin } from "./pod-login.ts";
import { questions, type World } from "./questions.ts";
import { RawClient } from "./raw-client.ts";
import { type Closed, furnish, kafka, PASSWORD, tidemark } from "./systems.ts";

const isCi = process.argv.includes("--ci");
const isMatrixOnly = process.argv.includes("--matrix");
/** bob may do nothing, and admin everything; alice has rights of every kind. */
const USERS = isMatrixOnly ? [] : isCi ? ["alice"] : ["bob", "alice", "admin"];

type Answers = Map<string, string>;

async function ask({ bootstrap }: Closed, world: World): Promise<Answers> {
  // Each on a connection of its own, at whose end it looks for a while.
  const tried = Object.entries(logins).map(
    async ([what, login]) => [what, JSON.stringify(await login(bootstrap, PASSWORD))] as const,
  );
  const answers: Answers = new Map(await Promise.all(tried));
  for (const user of USERS) {
    for (const [what, question] of Object.entries(questions)) {
      // Some of what differs is that Kafka says nothing, which takes its time.
      if (isCi && differences[`${user}: ${what}`] !== undefined) continue;
      const client = await RawClient.to(bootstrap);
      await client.logIn(user, PASSWORD);
      answers.set(`${user}: ${what}`, JSON.stringify(essence(await question(client, world))));
      client.close();
    }
  }
  if (isCi) return answers;
  await prepareMatrix(bootstrap);
  return new Map([...answers, ...(await permissionResponses(bootstrap)), ...(await fieldResponses(bootstrap))]);
}

async function answersOf(start: () => Promise<Closed>): Promise<Answers> {
  const system = await start();
  try {
    return await ask(system, await furnish(system));
  } finally {
    await system.stop();
  }
}

function judge(theirs: Answers, ours: Answers): number {
  let faults = 0;
  const say = (text: string): void => void process.stdout.write(`${text}\n`);
  for (const [what, answer] of theirs) {
    const isSame = answer === ours.get(what);
    const reason = differences[what];
    if (isSame && reason === undefined) continue;
    if (!isSame && reason !== undefined) {
      say(`differs  ${what}: ${reason}`);
      continue;
    }
    faults++;
    say(isSame ? `SAME     ${what}: remove it from the known differences` : `DIFFERS  ${what}`);
    if (!isSame) say(`         Kafka    ${answer}\n         Tidemark ${ours.get(what)}`);
  }
  say(`security: ${theirs.size - faults} of ${theirs.size} responses are as expected`);
  return faults;
}

cleanUpAtExit();
const installed = await java("Driver");
if (!installed.ok) {
  process.stdout.write(`security: not run: ${installed.reason}\n`);
  process.exit(1);
}
const { command } = installed;
const classPath = { ...command, args: command.args.slice(0, -1) };
const theirs = await answersOf(() => kafka(classPath));
const ours = await answersOf(tidemark);
const triesToken = !isCi && !isMatrixOnly;
const complaint = triesToken ? await podLogin(classPath) : null;
const says =
  complaint === null ? "authenticates with a token from a file" : `fails to authenticate with a token: ${complaint}`;
if (triesToken) process.stdout.write(`security: Kafka's own client ${says}\n`);
process.exit(judge(theirs, ours) === 0 && complaint === null ? 0 : 1);
