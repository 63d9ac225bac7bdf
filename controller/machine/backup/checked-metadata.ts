import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { validateDynamicBrokerConfig, validateGroupConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";

/**
 * The metadata without the settings that this version rejects, and one warning for each. The source may have run a
 * later version, and a setting must not prevent the restore of the records.
 */
export function withValidSettings(source: BackupMetadata): { metadata: BackupMetadata; warnings: string[] } {
  const warnings: string[] = [];
  const checked = <Row extends { readonly config: ConfigMap }>(
    row: Row,
    subject: string,
    problemOf: (config: ConfigMap) => string | null,
  ): Row => {
    if (problemOf(row.config) === null) return row;
    const valid = Object.entries(row.config).filter(([key, value]) => {
      const problem = problemOf({ [key]: value });
      if (problem !== null) warnings.push(`${key} of ${subject} was not restored: ${problem}`);
      return problem === null;
    });
    return { ...row, config: Object.fromEntries(valid) };
  };
  const ofBrokers = (config: ConfigMap): string | null => validateDynamicBrokerConfig(config, "");
  const metadata = {
    ...source,
    topics: source.topics.map((row) => checked(row, `topic ${row.name}`, validateTopicConfig)),
    brokerConfigs: source.brokerConfigs.map((row) => checked(row, "the brokers", ofBrokers)),
    groupConfigs: source.groupConfigs.map((row) => checked(row, `group ${row.group}`, validateGroupConfig)),
  };
  return { metadata, warnings };
}
