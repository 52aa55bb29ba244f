/** Limits of message fields. Limits that a user may run into are in `LIMITS` of base. */
export const BOUNDS = {
  /** A PeerId of an Ed25519 key has 52 characters; those of other keys have up to twice as many. */
  idBytesMax: 128,
  clusterBytesMax: 128,
  /** Generated ids: transactions, requests, tokens, causes, traces. */
  nameBytesMax: 128,
  actorBytesMax: 256,
  versionBytesMax: 64,
  /** Errors; longer texts are truncated when they are sent. */
  errorMessageBytesMax: 4 * 1024,
  errorHintBytesMax: 1024,
  /** There are several learners only while a cluster is rebuilt. */
  learnersMax: 64,
  /** Peers in the digest of an approval: every voter and learner, and the node that forwarded the request. */
  digestPeersMax: 80,
  /** Members that one observer suspects: several times as many as it probes. */
  accusationsMax: 64,
  /** A reply to a join request: the largest digest, with eight long addresses for each of a few voters. */
  joinReplyBytesMax: 64 * 1024,
  /** Nesting of an envelope's body, so that recursion is safe. A client's payload may have 64 levels of them. */
  bodyDepthMax: 72,
  /** Fields in one frame. The largest valid frame has about 50,000; one of empty fields could have 2,000,000. */
  fieldsMax: 64 * 1024,
  /** A feed frame: 256 KiB of facts, up to 1 MiB of one more origin, and the fields around them. */
  feedFrameBytesMax: 2 * 1024 * 1024,
  /** A broadcast: its value, topic and stamp. */
  broadcastFrameBytesMax: 18 * 1024,
  nonceBytes: 16,
  hashBytes: 32,
  signatureBytes: 64
} as const
