import type { Run } from "#testing/tidemark.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import { registryAccess } from "../../cli/client/registry-access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { RegistrySession } from "../../client/schemas/registry/registry-session.ts";
import { LiveSite } from "./live-site.ts";

/** A cluster of one broker, with the clients of its admin user in this process. */
export class ClientSite extends LiveSite {
  running!: Run;
  admin!: AdminClient;
  /** Like `registry`, it exists only with `--schemas`. */
  session!: RegistrySession;
  registry!: RegistryApi;

  /** @param args  Further options of `tidemark up`. */
  async open(...args: string[]): Promise<void> {
    this.running = await this.started("--brokers", "1", ...args);
    const options = { data: this.folder, isDataNamed: true };
    this.admin = new AdminClient(await brokerAccess(options));
    if (!args.includes("--schemas")) return;
    this.session = new RegistrySession(await registryAccess(options, "--url"));
    this.registry = new RegistryApi(this.session);
  }

  /** Registers an Avro record without fields, and returns its id. */
  register(subject: string, name: string): Promise<number> {
    const schema = JSON.stringify({ type: "record", name, fields: [] });
    return this.registry.register(subject, { schema, schemaType: "AVRO", references: [] });
  }

  override dispose(): Promise<void> {
    this.admin?.close();
    this.session?.close();
    return super.dispose();
  }
}
