/** Timeouts and limits of the network, each with its reason. Limits that all packages share are in `LIMITS` of base. */
import { LIMITS } from '@hivemind/base'

export const NET_LIMITS = {
  /** How long a stranger may stay: the handshake, and one join request. */
  strangerTimeoutMs: 5_000,
  /** Inbound connections of strangers after their handshakes. */
  strangersMax: 64,
  /** Inbound connections that wait for their handshake: one for each member of a large cluster, and as many more. */
  waitingMax: 1_024,
  /** What such a connection may send. Clients name their encryption in some 40 bytes, and wait for the answer. */
  waitingBytesMax: 8 * 1024,
  /** How long it may wait. The rest of the client's `dialTimeoutMs` is for the handshake. */
  handshakeWaitMsMax: 3_000,
  /** The least time between the beginnings of two inbound handshakes. It limits what strangers cost. */
  handshakeIntervalMs: 10,
  /** Iterations of the event loop between two handshakes or dials. Each can accept one connection. */
  yieldIterations: 16,
  /** They end early on a node that is busy with other work, or it would hardly connect any more. */
  yieldMsMax: 100,
  /** Connections that the kernel holds until we accept them. It ignores further ones, also those of members. */
  listenBacklog: 4_096,
  /** Frames that a peer may send before it is admitted: it may learn of its admission before we do. More is hostile. */
  unadmittedFramesMax: 10_000,
  /** How long the connection of our own join request waits for the peer to become admitted. */
  joinLingerMs: 1_000,
  /** The longest deadline of a join request. */
  joinTimeoutMsMax: 30_000,
  /** One dial of all addresses of a peer. */
  dialTimeoutMs: 5_000,
  /** How long a call that has another way waits for a dial. The shortest deadlines of calls are a few seconds. */
  promptDialMs: 1_000,
  /**
   * Dials of unwatched peers at once. A voter that starts has hundreds to dial: all at once, they time out before
   * their handshakes are done, and the other voters wait behind them.
   */
  unwatchedDialsMax: 16,
  /** How long a pull waits for a connection of its own. Followers give up a silent source after two seconds. */
  bulkConnectionWaitMs: 1_500,
  /** One connect probe. */
  probeTimeoutMs: 1_000,
  /** An address that still accepts connections after a peer closed is probed again, at intervals that double. */
  probeRetryMsMin: 3,
  probeRetryMsMax: 48,
  /** A peer that answers no frame for this long is probed, in case the network has failed. */
  silentPeerMs: 1_000,
  /** Between a connect probe without response, which takes a second, and the next one. */
  silentPeerPauseMs: 50,
  /** So many probes in a row fail when the network does; one may just have lost a packet. */
  silentPeerFailuresMin: 2,
  /** After its host has responded, a peer may be silent for this long until it is probed again. */
  silentPeerBackoffMs: 10_000,
  /** A node that is cut off itself probes so many peers at once. */
  silentPeersProbedMax: 16,
  /** Protocol negotiation on a new stream. */
  streamOpenTimeoutMs: 5_000,
  /** Pauses between dials of one peer. The shortest is also the first pause after a peer resets a stream. */
  dialBackoffMsMin: 50,
  dialBackoffMsMax: 2_000,
  streamBackoffMsMax: 500,
  /** The longest such pause behind NAT. A voter that has restarted takes a silent member for failed within seconds. */
  natBackoffMsMax: 400,
  /** A dial that fails after this time timed out; a refusal comes sooner. */
  dialTimedOutMs: 2_000,
  /** The longest pause between dials of a peer that accepts connections but is too busy to finish a handshake. */
  busyBackoffMsMax: 40_000,
  /**
   * The first pause after a refused connection, and before an unwatched peer is dialled again. A restarting agent
   * needs this long, and then dials us.
   */
  refusedBackoffMs: 400,
  /**
   * The mean delay before a newly added peer is dialled. Most nodes learn of it in the meantime, and the new peer dials
   * many of them first.
   */
  newPeerDelayMs: 600,
  /** After a connection that lasted this long, the backoff starts again. */
  stableConnectionMs: 2_000,
  /** Keepalives go both ways on each connection. After this many missed ones in a row it is closed. */
  keepaliveMs: 3_000,
  keepalivesMissedMax: 3,
  /**
   * How many keepalives in a row are left out while frames arrive from the peer. The peer may get nothing else from us,
   * and its timer may fire just before the next one arrives: so this is at least two below `keepalivesMissedMax`.
   */
  keepalivesSkippedMax: 1,
  /** Interval at which the addresses of connected peers are checked, if they are new or could not be reached. */
  addressCheckMs: 10_000,
  /** The handshake of such a check. With its connect probe it fits into the time of a join request. */
  addressHandshakeMs: 2_000,
  /** Interval of yamux pings, which only measure the round trip for its windows. */
  muxerPingMs: 300_000,
  /** A connection that neither end keeps is closed after it was idle for this many keepalive intervals. */
  pruneAfterKeepalives: 3,
  /** Frames move to another connection only when none was sent for this long: the earlier ones have arrived. */
  switchPauseMs: 60,
  /** Bytes handed to a stream or socket. More frames wait in our own queue, where they can be counted and dropped. */
  writeAheadBytes: 512 * 1024,
  /** Frames are joined into writes of about this size. */
  batchBytes: 256 * 1024,
  /** Bulk data read ahead of a slow reader. */
  readAheadBytes: 512 * 1024,
  /** A bulk reader that takes nothing for this long is disconnected. */
  stalledReaderMs: 60_000,
  /** How long the first broadcast of a node waits until a peer takes part. */
  broadcastPeerWaitMs: 1_000,
  /** One broadcast, with its topic and stamp. */
  broadcastBytesMax: 20 * 1024,
  /** Broadcasts of one node that others deliver and forward: twice what its agent allows, since they may bunch up. */
  broadcastsOfOrigin: { perSecond: 20, burst: 100 },
  /** The largest receive window of a stream. It limits bulk transfers to 20 MB/s at a round trip of 100 ms. */
  windowBytes: 2 * 1024 * 1024,
  /**
   * Bulk streams per connection. A relay has one for each member that follows the log through it. With the calls they
   * leave a quarter of the streams to other protocols.
   */
  pullsMax: 8,
  /** Calls of a peer in progress per connection. The other half of its streams is for everything else. */
  callsMax: 16,
  /** Tunnels to a peer, on a connection of their own. */
  tunnelsMax: 28,
  /** Tunnels to a peer that cannot be dialled: the streams that the other protocols leave of the shared connection. */
  sharedTunnelsMax: 2,
  /** Inbound streams per connection of each other protocol: one, and one that replaces it. */
  streamsPerProtocolMax: 2,
  streamsMax: 32,
  /** Beyond this libp2p closes connections without an error, also those of members. */
  connectionsMax: LIMITS.connectionsMax,
  /** Both ends dial at once, bulk transfers have their own connection, a restart overlaps. More is hostile. */
  connectionsPerPeerMax: 8
} as const
