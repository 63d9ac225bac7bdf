import { AttemptFence } from "#base/attempt-fence.ts";
import { type BrokerId, NO_EPOCH } from "#base/ids.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import { BackupReports } from "./backup/backup-reports.ts";
import { ReplicationRaises } from "./backup/replication-raises.ts";
import { Balancer } from "./balancing/balancer.ts";
import { LoadQueries } from "./balancing/load-queries.ts";
import { LoadTable, windowMsOf } from "./balancing/load-table.ts";
import { Previews } from "./balancing/previews.ts";
import type { DecisionQueue } from "./commits/decision-queue.ts";
import type { ControllerPorts } from "./controller-ports.ts";
import { DegradationMonitor } from "./demotion/degradation-monitor.ts";
import { DemotedReplicas } from "./demotion/demoted-replicas.ts";
import type { Change } from "./machine/changes.ts";
import type { KnownSizes } from "./machine/copy-ledger.ts";
import type { LossCause } from "./machine/events.ts";
import { type BrokerRecord, clusterConfigOf, type State } from "./machine/state.ts";
import { MirrorReports } from "./mirror-reports.ts";
import { AutomaticMoves } from "./moves/automatic-moves.ts";
import { DamagedLeaders } from "./moves/damaged-leaders.ts";
import { HandOvers } from "./moves/hand-overs.ts";
import { MovePlanner } from "./moves/move-planner.ts";
import { PreferredLeaders } from "./moves/preferred-leaders.ts";
import { Reassigner } from "./moves/reassigner.ts";
import { StallMonitor } from "./moves/stall-monitor.ts";
import { LogComparison } from "./recovery/log-comparison.ts";
import { LossChecks } from "./recovery/loss-checks.ts";
import { BrokerSessions } from "./sessions/broker-sessions.ts";
import { FailureDetector, type LostBroker } from "./sessions/failure-detector.ts";
import type { MetadataFeed } from "./sessions/metadata-feed.ts";
import { StorageBudgets } from "./tenants/storage-budgets.ts";
import { EventFeed } from "./timeline/event-feed.ts";

/** Runs for as long as the controller is active. */
interface Task {
  start(): void;
  stop(): void;
  onCommitted?(changes: readonly Change[], commit: { before: State; after: State }): void;
}

/** The components that exist once the store has been claimed. */
export interface Components {
  readonly queue: DecisionQueue;
  readonly sessions: BrokerSessions;
  readonly events: EventFeed;
  readonly detector: FailureDetector;
  readonly degradation: DegradationMonitor;
  readonly handOvers: HandOvers;
  readonly comparison: LogComparison;
  readonly reassigner: Reassigner;
  readonly automaticMoves: AutomaticMoves;
  readonly stallMonitor: StallMonitor;
  readonly mirrorReports: MirrorReports;
  readonly mirrorAttempts: AttemptFence;
  readonly sizes: KnownSizes;
  readonly backupReports: BackupReports;
  readonly balancer: Balancer;
  readonly previews: Previews;
  readonly loads: LoadTable;
  readonly loadQueries: LoadQueries;
  readonly budgets: StorageBudgets;
  readonly tasks: readonly Task[];
}

/** What the components need from their controller. */
export interface ComponentHost {
  readonly queue: DecisionQueue;
  readonly feed: MetadataFeed;
  readonly clientDnsCacheMs: number;
  readonly moveOptions: () => MoveOptions;
  readonly hasClusterAddress: (broker: BrokerRecord) => boolean;
  readonly admin: (request: AdminRequest) => Promise<AdminResponse>;
  readonly onLost: (lost: readonly LostBroker[], cause: LossCause) => void;
  readonly onAhead: (reason: string, reported: MetadataVersion) => void;
  /** The controller's status has changed without a commit. */
  readonly onStatusChange: () => void;
  readonly onFatal: (error: unknown) => void;
}

/** The components that detect dead and degraded brokers. */
function createDetectors(ports: ControllerPorts, host: ComponentHost): Pick<Components, "detector" | "degradation"> {
  const { queue, onStatusChange } = host;
  const detector: FailureDetector = new FailureDetector(ports, {
    sessionTimeoutMs: clusterConfigOf(queue.state).brokerSessionTimeoutMs,
    onLost: (lost, cause) => {
      if (cause === "session-timeout") for (const { broker } of lost) degradation.onSessionExpired(broker);
      host.onLost(lost, cause);
    },
  });
  const degradation = new DegradationMonitor(ports, {
    state: () => queue.state,
    submit: (event, done) => queue.submit(event, done),
    silenceMs: (broker) => detector.silenceMs(broker),
    onStatusChange,
  });
  return { detector, degradation };
}

export function createComponents(ports: ControllerPorts, host: ComponentHost): Components {
  const { queue, feed, clientDnsCacheMs, hasClusterAddress, admin, onAhead } = host;
  const state = (): State => queue.state;
  const submit: DecisionQueue["submit"] = (event, done) => queue.submit(event, done);
  const send: BrokerSessions["send"] = (broker, message) => sessions.send(broker, message);
  const { brokerSessionTimeoutMs: sessionTimeoutMs } = clusterConfigOf(queue.state);
  const { detector, degradation } = createDetectors(ports, host);
  const handOvers = new HandOvers(ports, { submit, send });
  const comparison = new LogComparison(ports, { submit, state, send });
  const lossChecks = new LossChecks(ports, { submit, state, askEnds: (id, names) => comparison.askEnds(id, names) });
  const { controllerEpoch } = queue.state.version;
  const events: EventFeed = new EventFeed(ports, { controllerEpoch, receivers: () => sessions.registered() });
  const backupReports = new BackupReports(ports, queue);
  const windowMs = (): number => windowMsOf(host.moveOptions().balancing);
  const loads = new LoadTable(ports.clock, { state, windowMs });
  const loadQueries = new LoadQueries(ports.clock, loads, { state, windowMs, send });
  const shared = { queue, events, detector, degradation, handOvers, comparison, backupReports, loadQueries };
  const sessions: BrokerSessions = new BrokerSessions(ports, {
    ...shared,
    feed,
    sessionTimeoutMs,
    hasClusterAddress,
    admin,
    onAhead,
    onCopyProgress: (broker, message) => reassigner.onProgress(broker, message),
  });
  const hasSession = (broker: BrokerId): boolean => sessions.holder(broker) !== null;
  const silenceMs = (broker: BrokerId): number | null => detector.silenceMs(broker);
  const links = { handOvers, state, submit, hasSession };
  const preferredLeaders = new PreferredLeaders(ports, { ...links, clientDnsCacheMs });
  const reassigner = new Reassigner(ports, links);
  const damagedLeaders = new DamagedLeaders(ports, { ...links, silenceMs });
  const demotedReplicas = new DemotedReplicas(ports, { ...links, silenceMs, degradation });
  const { moveOptions, onStatusChange, onFatal } = host;
  const planner = new MovePlanner(ports, { state, moveOptions, hasSession, loads, loadQueries });
  const moveLinks = { ...links, planner, moveOptions, onStatusChange, onFatal };
  const isCopyPaused = (broker: BrokerId): boolean => loads.copySpace(broker)?.isPaused === true;
  const copyLinks = { ...moveLinks, isCopyPaused, reassigning: () => reassigner.rows() };
  const automaticMoves = new AutomaticMoves(ports, copyLinks);
  const sizes: KnownSizes = {
    availableBytes: (broker) => loads.copySpace(broker)?.availableBytes ?? null,
    partition: (row) => loads.partition(row),
    missingBytes: (row, broker) => reassigner.missingBytes(row, broker),
  };
  const stallMonitor = new StallMonitor(ports, {
    ...copyLinks,
    ...sizes,
    throttles: () => reassigner.throttles(),
    drainBlock: (row) => planner.drainBlock(row),
    isRebalanceUnplanned: (): boolean => automaticMoves.isUnplanned || balancer.isUnplanned,
  });
  const balancer = new Balancer(ports, {
    ...moveLinks,
    loads,
    loadQueries,
    automaticMoves,
    electPreferred: (partitions) => preferredLeaders.onReordered(partitions),
  });
  const previews = new Previews(planner);
  const raises = new ReplicationRaises(ports.clock, { queue, moveOptions, sizes });
  const tasks = [detector, comparison, preferredLeaders, damagedLeaders, reassigner, automaticMoves, balancer, raises];
  const moves = { balancer, previews, reassigner, automaticMoves, stallMonitor, sizes, loads };
  const mirrorReports = new MirrorReports(ports.clock, () => queue.state.topics.values());
  const monitors = [lossChecks, stallMonitor, degradation, demotedReplicas];
  const mirrors = { mirrorReports, mirrorAttempts: new AttemptFence(NO_EPOCH) };
  const budgets = new StorageBudgets(ports, { queue, loads });
  return { ...shared, ...moves, ...mirrors, sessions, budgets, tasks: [...tasks, ...monitors] };
}
