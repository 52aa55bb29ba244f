/**
 * Measures messages as encoded by `packages/core/wire`, including headers of the layers below, and the memory of a
 * member.
 *
 * Pure.
 */
import { serialize } from 'node:v8'
import { clusterId, epoch } from '@hivemind/base'
import type { SwimFrameMessage } from '@hivemind/kernel'
import type { Swim } from '@hivemind/swim'
import { encodeFrame } from '@hivemind/wire'
import type { Body } from './simulation.ts'

/** Length prefix of each frame (`packages/core/net`). */
const HEADER_BYTES = 4

/** Headers of a frame that is sent alone: yamux 12, TLS 1.3 record 22, TCP with time stamps and IPv4 52. */
export const ENVELOPE_BYTES = 86

const STAMP = { cluster: clusterId('0123456789abcdef'), lineage: 0, epoch: epoch(1) }

/** @returns bytes of the frame with its length prefix; 0 for an event of a connection */
export function bytesOf(body: Body): number {
  switch (body.type) {
    case 'opened':
    case 'closed':
    case 'gone':
      return 0
    case 'swim':
      return framed(body.message)
    case 'report':
      return framed(body)
  }
}

const framed = (message: SwimFrameMessage): number =>
  encodeFrame(STAMP, { protocol: 'swim', message }).length + HEADER_BYTES

/** Serialized size of a member's SWIM state. The member list itself belongs to the log. */
export const rememberedBytes = (swim: Swim): number => serialize(swim).length
