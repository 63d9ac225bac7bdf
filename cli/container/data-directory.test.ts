import { expect, test } from "@jest/globals";
import { dataDirectoryOf } from "./data-directory.ts";

test.each<[Record<string, string>, string[], string]>([
  [{}, [], "/var/lib/tidemark"],
  [{}, ["/var/lib/kafka/data"], "/var/lib/kafka/data"],
  [{}, ["/var/lib/kafka"], "/var/lib/kafka/data"],
  [{}, ["/bitnami"], "/bitnami/kafka/data"],
  [{ KAFKA_LOG_DIRS: "/data/a,/data/b" }, ["/data", "/var/lib/kafka/data"], "/data/a"],
  [{ KAFKA_LOG_DIR: "/my logs" }, ["/my\\040logs"], "/my logs"],
  [{ KAFKA_LOG_DIRS: "/database" }, ["/data"], "/var/lib/tidemark"],
  [{ KAFKA_LOG_DIRS: "/tmp/kraft-combined-logs" }, ["/tmp"], "/var/lib/tidemark"],
  [{ TIDEMARK_DATA: "/own" }, ["/var/lib/kafka/data"], "/own"],
])("with %j and volumes at %j, the data directory is %s", (env, volumes, expected) => {
  const table = ["/", "/proc", "/var/lib/tidemark", ...volumes].map((target) => `disk ${target} ext4 rw 0 0\n`);
  expect(dataDirectoryOf(env, table.join(""))).toBe(expected);
});
