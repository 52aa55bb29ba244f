/** Counters of frames, streams and dials. */
import type { PeerCounters } from '../net.ts'

export const newCounters = (): PeerCounters => ({
  framesSent: 0,
  bytesSent: 0,
  framesReceived: 0,
  bytesReceived: 0,
  framesDropped: 0,
  streamsRefused: 0,
  framesRefused: 0,
  dialsFailed: 0
})
