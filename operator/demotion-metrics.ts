import type { Labels, Metrics } from "#base/metrics.ts";
import { type ClusterOverview, demotedBrokers } from "./ports/cluster-overview.ts";

type Overviews = () => Iterable<{ readonly labels: Labels; readonly overview: ClusterOverview }>;

/** The controller exports demotions too, because Prometheus may be unable to scrape a degraded broker. */
export function addDemotionMetrics(metrics: Metrics, overviews: Overviews): void {
  metrics.gauge("tidemark_controller_broker_demoted", "1 for each demoted broker, with the reason.", function* () {
    for (const { labels, overview } of overviews()) {
      for (const { id, demotion } of demotedBrokers(overview)) {
        yield { labels: { ...labels, broker: String(id), reason: demotion.reason }, value: 1 };
      }
    }
  });
  const affectedHelp = "Partitions that still have a demoted broker as their leader or in their ISR.";
  metrics.gauge("tidemark_controller_broker_affected_partitions", affectedHelp, function* () {
    for (const { labels, overview } of overviews()) {
      for (const { id, affected } of demotedBrokers(overview)) {
        yield { labels: { ...labels, broker: String(id) }, value: affected.count };
      }
    }
  });
  const suspectHelp = "1 for each broker that delays commits but is not demoted, with the reason and the obstacle.";
  metrics.gauge("tidemark_controller_broker_suspect", suspectHelp, function* () {
    for (const { labels, overview } of overviews()) {
      for (const { broker, reason, obstacle } of overview.suspects ?? []) {
        yield { labels: { ...labels, broker: String(broker), reason, obstacle }, value: 1 };
      }
    }
  });
}
