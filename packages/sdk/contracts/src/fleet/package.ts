/** The package that new machines install: the role `package-server` serves it, and `fleet` names its URLs. Pure. */
import { ipFamily, withPort } from '@hivemind/base'
import * as z from 'zod'
import { defineKind } from '../kind.ts'
import { defineTopic } from '../topic.ts'

/** Name of the one resource of the kind. It is in the log, so that no single node can replace what others install. */
export const PACKAGE_NAME = 'hivemind'
export const PACKAGE_BYTES_MAX = 1_000_000_000

const sha256 = z
  .string()
  .length(64)
  .regex(/^[0-9a-f]*$/)

export const PACKAGE = defineKind('package', {
  sha256: sha256.describe('SHA-256 of the file.'),
  bytes: z.int().min(1).max(PACKAGE_BYTES_MAX).describe('Size of the file.')
})

const served = z.object({
  sha256,
  port: z.int().min(1).max(65_535),
  address: z
    .string()
    .refine(text => ipFamily(text) !== 0)
    .optional()
})

/** Each node publishes the package that it serves. */
export const SERVED_PACKAGE = defineTopic('hivemind-package', served)

/** @param addresses - IP addresses of the node that serves it */
export const packageUrls = (
  { sha256, port, address }: z.output<typeof served>,
  addresses: readonly string[]
): string[] => (address === undefined ? addresses : [address]).map(host => `http://${withPort(host, port)}/${sha256}`)
