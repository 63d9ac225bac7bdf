/** The part of an HTTP response that `sendPieces` uses. */
export interface PieceSink {
  write(piece: string, done: (error?: Error | null) => void): unknown;
  end(): unknown;
}

/** Sends each piece when the socket has taken the one before. */
export async function sendPieces(sink: PieceSink, pieces: Iterable<string> | AsyncIterable<string>): Promise<void> {
  for await (const piece of pieces) {
    const isSent = await new Promise<boolean>((resolve) => {
      sink.write(piece, (error) => resolve(error === undefined || error === null));
    });
    // The client has gone.
    if (!isSent) return;
  }
  sink.end();
}
