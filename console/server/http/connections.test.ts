import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { expect, test } from "@jest/globals";
import { Connections } from "./connections.ts";

test("at the limit, a new connection replaces the oldest one that has no stream", async () => {
  const server = createServer((_, response) => response.flushHeaders());
  const connections = new Connections(server, 3);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const open = async (): Promise<Socket> => {
    const socket = connect((server.address() as AddressInfo).port, "127.0.0.1").resume();
    await once(server, "connection");
    return socket;
  };
  const stream = async (socket: Socket): Promise<Socket> => {
    socket.write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await once(socket, "data");
    return socket;
  };
  const streaming = await stream(await open());
  const [oldest, newer] = [await open(), await open()];
  const closed = once(oldest, "close");
  await stream(await open());
  await closed;
  await stream(newer);
  expect(streaming.readyState).toBe("open");
  connections.destroyAll();
  await once(server.close(), "close");
});
