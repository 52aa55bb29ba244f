/** What `route replay` and `route calibrate` send to the role `nginx`, and what it answers. Pure. */
import * as z from 'zod'
import { recordedRequest } from './recording.ts'

/** The methods that change nothing (RFC 9110, 9.2.1), except TRACE, which nginx refuses. */
export const SAFE_METHODS: readonly string[] = ['GET', 'HEAD', 'OPTIONS']

/** The most requests of a replay that the client sends to the node at a time. */
export const REPLAY_PART_REQUESTS_MAX = 2_000
/** The most recorded requests from which a calibration draws. */
export const CALIBRATION_REQUESTS_MAX = 1_000

const route = z.string().min(1).max(1_024)

export const replayInput = z.strictObject({
  route,
  allMethods: z.boolean().default(false),
  maxOpen: z.int().min(1).max(10_000).default(1_000)
})

/** Here `at` is when a request is due, in milliseconds after the start of the replay. */
export const replayPart = z.strictObject({
  id: z.uuid(),
  requests: z.array(recordedRequest).max(REPLAY_PART_REQUESTS_MAX),
  isLast: z.boolean()
})

/** Times are those until the first byte of the answer; null for fewer than three answers. */
export interface ReplaySummary {
  readonly route: string
  readonly seconds: number
  readonly sent: number
  readonly perSecond: number
  /** Numbers of answers by their status, and of requests without one by the cause, such as `timeout`. */
  readonly statuses: Readonly<Record<string, number>>
  /** Requests without an answer, or with a status of 500 or more. */
  readonly failed: number
  /** Requests that succeeded in the file, and now got a status from 400 to 499, or a redirect instead of an answer. */
  readonly refused: number
  /** Answers with another status than the file has. */
  readonly changed: number
  readonly medianMs: number | null
  readonly p90Ms: number | null
  readonly p99Ms: number | null
  readonly maxMs: number | null
  /** Numbers of requests that are not for this replay, by the reason. */
  readonly skipped: Readonly<Record<string, number>>
  /** Requests that were not sent, since too many were open. */
  readonly dropped: number
  /** By how much the sender has fallen behind the file. */
  readonly behindSeconds: number
}

/** A value of the streamed answer. The client sends one more part for each value that has `wantsPart`. */
export interface ReplayProgress {
  readonly id: string
  readonly wantsPart: boolean
  readonly isDone: boolean
  readonly summary: ReplaySummary
}

export const calibrationInput = z.strictObject({
  route,
  instance: z.string().min(1).max(300).optional(),
  /** If there are no requests, the test request of the route is sent. */
  requests: z.array(recordedRequest).max(CALIBRATION_REQUESTS_MAX).default([]),
  multiplier: z.number().min(1.1).max(1_000).default(2),
  stepMs: z.int().min(200).max(600_000).default(10_000),
  maxRate: z.int().min(1).max(100_000).default(10_000)
})

/** `slow` and `errors` mean that the instance has reached its limit, and `sender` that the load generator has. */
export type StepVerdict = 'carried' | 'slow' | 'errors' | 'sender'

export interface CalibrationStep {
  readonly perSecond: number
  readonly sent: number
  readonly failed: number
  readonly medianMs: number | null
  readonly verdict: StepVerdict
}

/** The last value of the streamed answer; texts before it say what happens. */
export interface Calibration {
  readonly route: string
  readonly instance: string
  readonly node: string
  /** Null after a dry run, as are the next two. */
  readonly baselineMs: number | null
  /** The highest load that the instance has carried; also null for none. */
  readonly carried: number | null
  readonly limit: Exclude<StepVerdict, 'carried'> | 'max-rate' | null
  readonly isSaved: boolean
  /** The capacity that the route had before. */
  readonly previous: number | null
  readonly steps: readonly CalibrationStep[]
  readonly notes: readonly string[]
}
