/** The stamp of a frame: receivers ignore frames of another cluster, recovery or epoch (proto/stamp.proto). */
import type { Stamp } from '@hivemind/kernel'
import { cluster, count, epochField } from '../fields.ts'
import type { hivemind } from '../generated/messages.js'

/** @throws {HivemindError} HIVE_WIRE_RANGE */
export const toStamp = (raw: hivemind.Stamp.$Properties): Stamp => ({
  cluster: cluster(raw.cluster, 'stamp cluster'),
  lineage: count(raw.lineage, 'stamp lineage'),
  epoch: epochField(raw.epoch, 'stamp epoch')
})
