/** Limits and times for both sides of the API, with their reasons. */

export const API_LIMITS = {
  /** Events in one request: enough to amortise a round trip, few enough that an error affects few callers. */
  batchEventsMax: 512,
  /** Bytes of events that a client puts into one request. */
  batchBytesMax: 1024 * 1024,
  /** Body of a request: the largest event or a full batch, with JSON escapes. */
  bodyBytesMax: 4 * 1024 * 1024,
  /** JSON values in a request: 256 services, the most of an application, can have over 500 settings each. */
  bodyValuesMax: 150_000,
  /** The same for an append. A value takes two bytes at least, so the largest event or a full batch always fits. */
  appendValuesMax: 600_000,
  /** Bodies that an agent reads at the same time. */
  bodyBytesPendingMax: 128 * 1024 * 1024,
  /** Concurrent streams of an agent. Each one needs a socket and a page of entries. */
  streamsMax: 1_024,
  /** Nesting of a payload. Deeper ones could overflow the stack of a recursive reader. */
  payloadDepthMax: 64,
  /** Concurrent append requests of a client: two hide a round trip, four a slow disk or a lost response. */
  appendsInFlightMax: 4,
  /** Maximum distance between the oldest and newest pending event of a client, below what a session remembers. */
  sequenceWindow: 2_048,
  /** Response that a client reads into memory. */
  answerBytesMax: 64 * 1024 * 1024,
  /** Line of NDJSON RPC: the body of a request and its header. */
  callLineBytesMax: 4 * 1024 * 1024 + 64 * 1024,
  /** Calls of a client before it switches to NDJSON RPC, so that short commands do not open a second connection. */
  callsBeforeLines: 8,
  /** Message of a client on the WebSocket of a tunnel. The first one has the ask, with a command and its variables. */
  tunnelMessageBytesMax: 256 * 1024,
  /** Row of a stream: an entry as JSON with escapes. */
  rowBytesMax: 16 * 1024 * 1024
} as const

export const API_TIMES = {
  /** Default deadline of a call. */
  deadlineMs: 10_000,
  /** Time that a client waits after its deadline, so that the timeout error of the agent can arrive. */
  graceMs: 250,
  /** Time in which a request, or a line of NDJSON RPC, must arrive. */
  requestMs: 30_000,
  /** The longest wait for nodes and roles to follow a change. */
  convergenceMs: 10_000,
  /** Keepalive interval of an idle stream. */
  heartbeatMs: 5_000,
  /** Idle timeout after which a client reconnects a stream. */
  silenceMs: 15_000,
  /** Time to collect events for the next batch while another one is in flight. */
  gatherMs: 25,
  /** First and maximum retry delay. */
  backoffMs: 25,
  backoffMsMax: 500
} as const

/** Request header: time in milliseconds that the client will wait. */
export const DEADLINE_HEADER = 'hivemind-deadline-ms'
/**
 * Header of requests: the caller wants no more rights than a viewer. An agent that obeys repeats it in its response.
 */
export const READ_ONLY_HEADER = 'hivemind-read-only'
/** Header of requests and responses: ID of a call in the logs of both sides. */
export const REQUEST_ID_HEADER = 'x-request-id'
/** Path and protocol name for upgrading an HTTP connection to NDJSON RPC. */
export const CALLS_PATH = '/v1/calls'
export const CALLS_PROTOCOL = 'hivemind-calls'
/** Path of the WebSocket that carries a tunnel. */
export const TUNNEL_PATH = '/v1/tunnel'
