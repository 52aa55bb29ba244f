/**
 * The encryption of connections, and a shortcut for small frames. The rest of this package uses libp2p as documented.
 *
 * `tls` and `noise` are encrypters for libp2p. `frameTransport(connection)` returns a way to send frames between two
 * agents without libp2p's muxer, or undefined, in which case frames take libp2p streams. That saves most for single
 * writes. To do without it, use `tls()` of `@libp2p/tls` and let `frameTransport` return undefined.
 */
export { type FrameHandlers, type FrameTransport, frameTransport } from './frame-transport.ts'
export { noise } from './noise.ts'
export { tls } from './tls.ts'
