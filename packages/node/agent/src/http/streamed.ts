/** Answers of routes that are sent piece by piece. It imports nothing: the server loads it before any route. */

/** An answer in pieces of text or bytes. `disconnected` is aborted when the client disconnects or the server stops. */
export class Streamed {
  readonly media: string
  readonly pieces: (disconnected: AbortSignal) => AsyncGenerator<string | Uint8Array, void, void>

  constructor (media: string, pieces: (disconnected: AbortSignal) => AsyncGenerator<string | Uint8Array, void, void>) {
    this.media = media
    this.pieces = pieces
  }
}
