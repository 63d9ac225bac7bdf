import { Readable } from "node:stream";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
} from "@aws-sdk/client-s3";
import { releaseBlock } from "../../base/memory-pool.ts";
import { assert } from "../../base/assert.ts";
import { type Clock, sleep } from "../../base/clock.ts";
import { type S3Settings, storeLocation } from "../../contract/object-store-settings.ts";
import {
  type ByteRange,
  isObjectKey,
  type ObjectBody,
  type ObjectPage,
  type ObjectStore,
  ObjectStoreError,
  PAGE_OBJECTS_MAX,
} from "../../ports/object-store.ts";
import { nodeClock } from "../node-clock.ts";
import { S3Connection } from "./s3-connection.ts";
import { failureOf, retryDelayMs, statusOf } from "./s3-failures.ts";
import { type StoreCall, StoreCalls } from "./store-calls.ts";

const DELETES_IN_FLIGHT = 8;
/** Only manifests are read whole. */
const WHOLE_OBJECT_BYTES_MAX = 256 * 1024 * 1024;

/** The error of an upload's body, which is the caller's own and is not retried. */
class BodyFailure extends Error {}

/** A bucket of Amazon S3 or of a compatible server. It uses no conditional writes and no multipart uploads. */
export class S3Store implements ObjectStore {
  readonly location: string;
  readonly #settings: S3Settings;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #connection: S3Connection;
  readonly #calls: StoreCalls;

  constructor(settings: S3Settings, clock: Clock = nodeClock) {
    this.location = storeLocation(settings);
    this.#settings = settings;
    this.#prefix = settings.prefix === "" ? "" : `${settings.prefix}/`;
    this.#clock = clock;
    this.#connection = new S3Connection(settings, clock);
    this.#calls = new StoreCalls(clock, this.location);
  }

  put(key: string, body: ObjectBody): Promise<void> {
    const { encryption } = this.#settings;
    const fields = {
      ...this.#object(key),
      ContentLength: body.sizeBytes,
      ContentMD5: Buffer.from(body.md5).toString("base64"),
      ServerSideEncryption: encryption?.type,
      SSEKMSKeyId: encryption?.kmsKeyId,
    };
    return this.#send(async (client, call) => {
      const failure = new AbortController();
      const stream = Readable.from(chunksOf(body, { call, failure }), { objectMode: false });
      try {
        const abortSignal = AbortSignal.any([call.signal, failure.signal]);
        await client.send(new PutObjectCommand({ ...fields, Body: stream }), { abortSignal });
      } catch (error) {
        if (failure.signal.aborted) throw new BodyFailure("the body failed", { cause: failure.signal.reason });
        // The store may have responded before it read the body. The connection would wait for the rest forever.
        failure.abort();
        throw error;
      } finally {
        stream.destroy();
      }
    });
  }

  get(key: string, range?: ByteRange): Promise<Uint8Array | null> {
    const fields = {
      ...this.#object(key),
      Range: range && `bytes=${range.position}-${range.position + range.sizeBytes - 1}`,
    };
    return this.#send(async (client, call) => {
      try {
        const response = await client.send(new GetObjectCommand(fields), { abortSignal: call.signal });
        const stream = response.Body as Readable;
        const { ContentLength: sizeBytes = Number.POSITIVE_INFINITY, ContentRange = "" } = response;
        const isAtPosition = (range?.position ?? 0) === 0 || ContentRange.startsWith(`bytes ${range?.position}-`);
        if (isAtPosition && sizeBytes <= (range?.sizeBytes ?? WHOLE_OBJECT_BYTES_MAX)) {
          return await readBody(stream, sizeBytes, call);
        }
        stream.destroy();
        throw new ObjectStoreError(
          "Unsuitable",
          `${this.location} does not return the requested range; use another store`,
        );
      } catch (error) {
        if ((error as Error).name === "NoSuchKey") return null;
        if (statusOf(error) === 416) return new Uint8Array(0);
        throw error;
      }
    });
  }

  list(prefix: string, { after }: { readonly after?: string | undefined } = {}): Promise<ObjectPage> {
    const fields = {
      Bucket: this.#settings.bucket,
      Prefix: this.#prefix + prefix,
      StartAfter: after === undefined ? undefined : this.#prefix + after,
      MaxKeys: PAGE_OBJECTS_MAX,
    };
    return this.#send(async (client, call) => {
      // A page may be empty although more objects follow, and then has no key to continue after.
      for (let token: string | undefined; ; call.onProgress()) {
        const command = new ListObjectsV2Command({ ...fields, ContinuationToken: token });
        const page = await client.send(command, { abortSignal: call.signal });
        // The SDK parses an empty body or an HTML page as a list without objects.
        if (page.IsTruncated === undefined) {
          throw new ObjectStoreError(
            "Unavailable",
            `${this.location} sent a malformed list; check the endpoint and the proxy`,
          );
        }
        const objects = (page.Contents ?? []).map(({ Key = "", Size = 0, LastModified }) => ({
          key: Key.slice(this.#prefix.length),
          sizeBytes: Size,
          modifiedMs: LastModified?.getTime() ?? this.#clock.now(),
        }));
        const own = objects.filter(({ key }) => isObjectKey(key));
        // Paging by key would skip objects.
        if (!isInOrder([after ?? "", ...own.map(({ key }) => key)])) {
          throw new ObjectStoreError("Unsuitable", `${this.location} does not list keys in order; use another store`);
        }
        const isTruncated = page.IsTruncated;
        if (own.length > 0 || !isTruncated) return { objects: own, isTruncated };
        token = page.NextContinuationToken;
        if (token === undefined) throw new Error("a truncated list has no continuation token");
      }
    });
  }

  /** One request for each object: DeleteObjects needs a checksum on which the SDK and other vendors disagree. */
  async delete(keys: readonly string[]): Promise<void> {
    const deleteOne = (key: string): Promise<void> => {
      const fields = this.#object(key);
      return this.#send(async (client, { signal }) => {
        await client.send(new DeleteObjectCommand(fields), { abortSignal: signal }).catch((error: Error) => {
          if (error.name !== "NoSuchKey") throw error;
        });
      });
    };
    for (let at = 0; at < keys.length; at += DELETES_IN_FLIGHT) {
      await Promise.all(keys.slice(at, at + DELETES_IN_FLIGHT).map(deleteOne));
    }
  }

  close(): void {
    this.#calls.close();
    this.#connection.close();
  }

  #object(key: string): { Bucket: string; Key: string } {
    assert(isObjectKey(key), "a key stays inside the store");
    return { Bucket: this.#settings.bucket, Key: this.#prefix + key };
  }

  #send<T>(request: (client: S3Client, call: StoreCall) => Promise<T>): Promise<T> {
    return this.#calls.run(async (call) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const client = await this.#connection.client();
          call.signal.throwIfAborted();
          return await request(client, call);
        } catch (error) {
          if (error instanceof BodyFailure) throw error.cause;
          const failure = failureOf(error, this.location);
          const delayMs = retryDelayMs(error, attempt);
          if (failure.reason !== "Unavailable" || delayMs === undefined || call.signal.aborted) throw failure;
          await sleep(this.#clock, delayMs);
        }
      }
    });
  }
}

/** See `ObjectPage.objects`. */
const isInOrder = (keys: readonly string[]): boolean =>
  [keys, keys.map((key) => key.replaceAll("/", "\0"))].some((sorted) =>
    sorted.every((key, at) => at === 0 || key > sorted[at - 1]!),
  );

/**
 * When the stream asks for another chunk, it may hold one, and the socket another. A pooled chunk fills the socket's
 * buffer, so the stream pauses until that chunk is sent.
 */
const UNSENT_CHUNKS_MAX = 2;

/** The SDK does not listen for errors of a body, so an error aborts the request instead of being thrown. */
async function* chunksOf(
  body: ObjectBody,
  { call, failure }: { call: StoreCall; failure: AbortController },
): AsyncGenerator<Uint8Array> {
  try {
    let sentBytes = 0;
    const unsent: Uint8Array[] = [];
    for await (const chunk of body.chunks()) {
      sentBytes += chunk.length;
      if (sentBytes > body.sizeBytes) break;
      call.onProgress();
      yield chunk;
      unsent.push(chunk);
      if (unsent.length > UNSENT_CHUNKS_MAX) releaseBlock(unsent.shift()!);
    }
    if (sentBytes !== body.sizeBytes) throw new ObjectStoreError("Unavailable", "an upload has changed its size");
  } catch (error) {
    failure.abort(error);
  }
}

/** Reads or destroys the whole body, so that its socket is never left in use. */
async function readBody(stream: Readable, sizeBytes: number, call: StoreCall): Promise<Uint8Array> {
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer);
  let at = 0;
  await new Promise<void>((resolve, reject) => {
    const abort = (): void => void stream.destroy(new Error("the download was aborted"));
    call.signal.addEventListener("abort", abort, { once: true });
    stream.on("data", (chunk: Uint8Array) => {
      bytes.set(chunk, at);
      at += chunk.length;
      // A download allocates few other objects, so V8 would let over 100 MB of chunks pile up.
      if (chunk.length === chunk.buffer.byteLength) (chunk.buffer as ArrayBuffer).transfer(0);
      call.onProgress();
    });
    stream.once("end", resolve).once("error", reject);
  });
  if (at < sizeBytes) throw new Error("the download ended early");
  return bytes;
}
