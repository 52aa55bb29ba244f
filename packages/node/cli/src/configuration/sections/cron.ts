/**
 * The section `cron` of a configuration file.
 *
 * The log has no entry that changes a job, so a changed job is removed and added again. A job has no tags either, so a
 * separate resource records which configuration created it. That record has the log index at which the job was added,
 * so that it does not claim a later job of the same name.
 */
import type { CronJob } from '@hivemind/api'
import { HivemindError, LIMITS, lossId, NAMES } from '@hivemind/base'

import { errorOf } from '@hivemind/command'
import {
  type Change,
  isSame,
  nameOf,
  type Outcome,
  oneByOne,
  pickFields,
  type Section,
  type Session,
  SOURCE_TAG,
  type Spec,
  sourceTags
} from '@hivemind/command/configuration'
import { tryAccepting } from '@hivemind/command/input'
import { dryRunOf } from '@hivemind/command/output'
import * as z from 'zod'
import { jsonObject, nodesField, requireNodes } from './fields.ts'

const RECORD_KIND = 'hivemind-source'
/** The name for the dry run of a changed job. Under its own name, it would be refused because it exists. */
const DRY_RUN_NAME = 'hivemind-trial'

const schema = z
  .strictObject({
    schedule: z.string().min(1).max(128),
    zone: z.string().min(1).max(64).default('UTC'),
    role: z.string().regex(NAMES.role.pattern, 'expected the name of a role'),
    action: z.string().regex(NAMES.role.pattern, 'expected the name of an action'),
    input: jsonObject.default({}),
    nodes: nodesField,
    selector: z.string().max(1_024).default(''),
    any: z.boolean().default(false),
    queue: z.string().max(63).default(''),
    hold: z.boolean().default(false),
    tries: z.int().min(1).max(LIMITS.taskTriesMax).default(1),
    catchUp: z.enum(['skip', 'last', 'all']).default('last'),
    overlap: z.boolean().default(false),
    jitterSeconds: z.number().min(0).max(3_600).multipleOf(0.001).default(0),
    paused: z.boolean().default(false)
  })
  .refine(({ any, nodes }) => !any || nodes.length === 0, 'expected any or nodes, not both')

const DEFAULTS: Spec = z.object(schema.shape).omit({ schedule: true, role: true, action: true }).parse({})
const specOf = (fields: Spec): Spec => pickFields(fields, Object.keys(schema.shape), DEFAULTS)
const recordName = (job: string): string => `cron.${job}`

export const cron: Section = {
  path: ['cron'],
  noun: 'cron job',
  kind: RECORD_KIND,
  schema,
  keyOf: nameOf(NAMES.word),
  specOf,
  list({ jobs, resources }) {
    const records = new Map(resources.get(RECORD_KIND)?.map(row => [row.name, row]))
    return jobs.map(job => {
      const row = records.get(recordName(job.name))
      const source = row?.definition['addedIndex'] === job.addedIndex ? row.tags[SOURCE_TAG] : undefined
      return { key: job.name, spec: specOf(fieldsOf(job)), version: job.addedIndex, source, row }
    })
  },
  roleOf: ({ role }) => (role === undefined ? undefined : String(role)),
  dependsOn: [],
  checksWithoutRole: true,
  perform: oneByOne(async (change, session) => await (session.isDryRun ? check : write)(change, session))
}

function fieldsOf({ schedule, zone, task, catchUp, overlaps, jitterMs, paused }: CronJob): Spec {
  const { members, holds, triesMax, ...rest } = task
  return {
    ...(rest as Spec),
    schedule,
    zone,
    nodes: members.toSorted(),
    hold: holds,
    tries: triesMax,
    catchUp,
    overlap: overlaps,
    jitterSeconds: jitterMs / 1_000,
    paused
  }
}

async function add(name: string, spec: Spec, { client, reason, isDryRun }: Session, accept?: string[]) {
  const { schedule, zone, catchUp, overlap, jitterSeconds, nodes, hold, paused: _paused, ...task } = schema.parse(spec)
  const body = {
    name,
    schedule,
    zone,
    catchUp,
    overlaps: overlap,
    jitterMs: Math.round(jitterSeconds * 1_000),
    task: { ...task, members: nodes, holds: hold },
    reason,
    ...(accept && { accept }),
    ...dryRunOf(isDryRun)
  }
  return (await client.call('cron-add', { body })).item
}

const isReplaced = ({ wanted, present }: Change): boolean =>
  !isSame({ ...wanted?.spec, paused: false }, { ...present?.spec, paused: false })

async function check(change: Change, session: Session): Promise<Outcome> {
  const { key, wanted, present } = change
  if (wanted === undefined) return {}
  requireNodes(wanted.spec, session.cluster)
  const name = present === undefined ? key : DRY_RUN_NAME
  const { losses } = await tryAccepting(async accept => await add(name, wanted.spec, session, accept))
  const notes = present !== undefined && isReplaced(change) ? ['the job is recreated, and loses its history'] : []
  return { notes, losses }
}

async function write(change: Change, session: Session): Promise<Outcome> {
  const { key: name, wanted, present } = change
  const { client, reason } = session
  const isNew = isReplaced(change)
  if (present !== undefined) {
    const { item } = await client.call('cron-show', { params: { name } })
    if (item.addedIndex !== present.version)
      throw new HivemindError(errorOf('HIVE_CLI_OUTDATED', 'it was replaced after the plan was made'))
    if (isNew) await client.call('cron-remove', { params: { name }, query: { reason } })
    // The plan has checked the input. Without the former job, the cluster takes a password that it had for a new one.
    if (isNew && wanted !== undefined)
      session.context.accepted.add(lossId({ kind: 'reveals', name: `${wanted.spec['role']}/${wanted.spec['action']}` }))
  }
  if (wanted === undefined) {
    await client.call('resource-remove', { params: { name: `${RECORD_KIND}/${recordName(name)}` }, query: { reason } })
    return {}
  }
  const added = isNew
    ? await add(name, wanted.spec, session).catch(error => {
        throw afterRemoval(error, change)
      })
    : null
  const paused = wanted.spec['paused'] === true
  if (paused || !isNew) await client.call('cron-pause', { params: { name }, body: { paused, reason } })
  const source = present === undefined ? session.source : present.source
  if (added !== null && added.unchanged !== true && source !== undefined)
    await record(name, added.index, { ...session, source })
  return {}
}

const afterRemoval = (error: unknown, { present }: Change): unknown =>
  present === undefined || !(error instanceof HivemindError)
    ? error
    : new HivemindError(
        errorOf('HIVE_CLI_PARTLY_APPLIED', `the job was removed, but could not be added again: ${error.message}`)
      )

async function record(job: string, addedIndex: number, session: Session): Promise<void> {
  const { client, cluster, reason } = session
  const name = recordName(job)
  const body = { definition: { addedIndex }, tags: sourceTags(session), reason }
  const before = cluster.resources.get(RECORD_KIND)?.find(row => row.name === name)
  if (before === undefined) await client.call('resource-create', { body: { kind: RECORD_KIND, name, ...body } })
  else await client.call('resource-change', { params: { name: before.id }, body })
}
