import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "../json-text.ts";
import { checkedName, reject } from "../limits.ts";
import { checkKeywords, type Draft, draftOf, isSchema } from "./keywords.ts";

/** The schema itself, whose name is "", or a registered reference. */
export interface Document {
  readonly name: string;
  readonly json: JsonValue;
}

/** A document, or a subschema with its own `$id`: the scope of pointers and anchors. */
interface Resource {
  readonly document: Document;
  readonly uri: string;
  readonly json: JsonValue;
  readonly path: string;
  readonly draft: Draft;
  readonly anchors: Map<string, Location>;
  /** The resources of the same document, by URI. */
  readonly siblings: Map<string, Resource>;
}

/** A schema whose keywords have been checked, and its place in a document. */
export interface Location {
  readonly json: JsonObject | boolean;
  /** Such as `#/properties/id`, or `address.json#/properties/city` in a referenced schema. */
  readonly path: string;
  readonly resource: Resource;
}

/** The base for relative URIs in a document without `$id`. */
const DEFAULT_BASE = "schema://registry/";

/** A schema and its registered references. A `$ref` resolves within them or not at all: nothing is fetched. */
export class Documents {
  /** The documents that a `$ref` has resolved to. */
  readonly used = new Set<Document>();
  readonly #byName = new Map<string, Resource>();
  readonly #byUri = new Map<string, Resource>();
  readonly #locations = new Map<JsonObject, Location>();
  readonly #dynamicAnchors = new Map<string, Location[]>();

  /** Checks and adds a document. The schema itself has the name "". */
  add(name: string, json: JsonValue): Location {
    const path = `${name}#`;
    if (!isSchema(json)) reject(`${name === "" ? "it" : name} must be an object or a boolean`);
    const uri = absolute(name, DEFAULT_BASE) ?? DEFAULT_BASE;
    const draft = isJsonObject(json) ? draftOf(json.get("$schema")) : null;
    const document = { name, json };
    const root = this.locate(json, path, { document, uri, json, path, draft, anchors: new Map(), siblings: new Map() });
    this.#byName.set(name, root.resource);
    this.#register(uri, root.resource);
    return root;
  }

  /** On the first call for a schema, checks it and its subschemas, and records their identifiers. */
  locate(json: JsonValue, path: string, parent: Resource): Location {
    if (!isJsonObject(json)) return { json: json === true, path, resource: parent };
    const known = this.#locations.get(json);
    if (known !== undefined) return known;
    const id = json.get("$id") ?? ((parent.draft ?? 4) === 4 ? json.get("id") : undefined);
    const [address, fragment] = splitUri(typeof id === "string" ? id : "");
    const uri = (address === "" ? null : absolute(checkedName(address), parent.uri)) ?? parent.uri;
    let resource = parent;
    if (uri !== parent.uri) {
      resource = {
        ...parent,
        uri,
        json,
        path,
        draft: draftOf(json.get("$schema")) ?? parent.draft,
        anchors: new Map(),
      };
      this.#register(uri, resource);
    }
    const location = { json, path, resource };
    this.#locations.set(json, location);
    for (const anchor of [fragment, json.get("$anchor"), json.get("$dynamicAnchor")])
      if (typeof anchor === "string") resource.anchors.getOrInsertComputed(anchor, () => location);
    const dynamicAnchor = json.get("$recursiveAnchor") === true ? "" : json.get("$dynamicAnchor");
    if (typeof dynamicAnchor === "string")
      this.#dynamicAnchors.getOrInsertComputed(dynamicAnchor, () => []).push(location);
    for (const [step, child] of checkKeywords(json, resource.draft, path))
      this.locate(child, `${path}/${step}`, resource);
    return location;
  }

  /** The target of a `$ref`. */
  resolve(reference: string, from: Location): Location {
    const [address, fragment] = splitUri(reference);
    const resource = address === "" ? from.resource : this.#resource(address, from.resource);
    const subject = `the reference ${JSON.stringify(reference.slice(0, 200))} at ${from.path}`;
    if (resource === undefined)
      reject(`${subject} names no known schema, and URLs are not fetched: register it, and list it in "references"`);
    this.used.add(resource.document);
    const isPointer = fragment === "" || fragment.startsWith("/");
    const target = isPointer ? this.#follow(fragment, resource) : resource.anchors.get(fragment);
    return target ?? reject(`${subject} does not point to a schema`);
  }

  /** The schemas that a `$dynamicRef` or `$recursiveRef` may resolve to, besides its static target. */
  dynamicTargets(reference: string): readonly Location[] {
    return this.#dynamicAnchors.get(splitUri(reference)[1]) ?? [];
  }

  /** Generated schemas often repeat an `$id`. The first one applies. */
  #register(uri: string, resource: Resource): void {
    for (const resources of [resource.siblings, this.#byUri]) resources.getOrInsertComputed(uri, () => resource);
  }

  /** Serializers name a reference by the text of its `$ref`, whatever the base URI is. */
  #resource(address: string, from: Resource): Resource | undefined {
    const uri = absolute(address, from.uri) ?? "";
    const named = this.#byName.get(address) ?? this.#byName.get(address.replace(/^\.\//, ""));
    return from.siblings.get(uri) ?? named ?? this.#byUri.get(uri);
  }

  #follow(pointer: string, start: Resource): Location | undefined {
    let json: JsonValue | undefined = start.json;
    let resource = start;
    for (const token of pointer.split("/").slice(1)) {
      const key = token.replaceAll("~1", "/").replaceAll("~0", "~");
      if (isJsonArray(json)) json = /^\d+$/.test(key) ? json[Number(key)] : undefined;
      else if (!isJsonObject(json)) return undefined;
      // As in Confluent's registry, `#/$defs/` also finds the entries of `definitions`.
      else json = json.get(key === "$defs" && !json.has(key) ? "definitions" : key);
      if (isJsonObject(json)) resource = this.#locations.get(json)?.resource ?? resource;
    }
    return isSchema(json) ? this.locate(json, `${start.path}${pointer}`, resource) : undefined;
  }
}

function splitUri(uri: string): [address: string, fragment: string] {
  const at = uri.indexOf("#");
  if (at < 0) return [uri, ""];
  try {
    return [uri.slice(0, at), decodeURIComponent(uri.slice(at + 1))];
  } catch {
    // A lone percent sign is taken literally.
    return [uri.slice(0, at), uri.slice(at + 1)];
  }
}

const absolute = (address: string, base: string): string | null =>
  URL.canParse(address, base) ? new URL(address, base).href : null;
