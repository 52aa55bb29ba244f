/**
 * The file that `route record` writes and `route replay` reads: one request on each line, as JSON, about in the order
 * of their times. Readers ignore fields that they do not know. Pure.
 */
import * as z from 'zod'

/** The limit for a body before it is encoded in Base64. */
export const RECORDED_BODY_BYTES_MAX = 262_144

/** RFC 9110, 5.6.2. */
const TOKEN = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/

/** In the path and in values of headers, each character stands for one byte (Latin-1), as Node has them. */
export const recordedRequest = z.object({
  /** When it began, in milliseconds since 1970. */
  at: z.number().min(0).max(8.64e15),
  method: z.string().max(32).regex(TOKEN, 'expected a method such as GET'),
  /** Without a port. */
  host: z.string().max(253).optional(),
  /** With the query, whose values may have been emptied. */
  path: z
    .string()
    .max(8_192)
    .regex(/^\/[!-~\x80-\xff]*$/, 'expected a path such as /orders?page=2'),
  /** By their names in small letters. */
  headers: z
    .record(
      z.string().max(256).regex(TOKEN),
      z
        .string()
        .max(16_384)
        .regex(/^[\t -~\x80-\xff]*$/)
    )
    .optional(),
  body: z
    .base64()
    .max(Math.ceil(RECORDED_BODY_BYTES_MAX / 3) * 4)
    .optional(),
  /** It had a body that was not recorded, so it cannot be sent again. */
  lacksBody: z.boolean().optional(),
  /** What the client got, and after how many milliseconds. */
  status: z.int().min(0).max(999).optional(),
  ms: z.number().min(0).optional()
})
export type RecordedRequest = z.output<typeof recordedRequest>

/** What a balancer streams to `route record`. A first value with `dropped` tells that the recording has begun. */
export type RecordingValue = { readonly request: RecordedRequest } | { readonly dropped: number }
