/**
 * The orders `run`, `trigger` and `cancel`, and the container for `cp`. Each only writes the record of a run, which
 * `../rollout/runs/` executes.
 */

import { randomBytes } from 'node:crypto'
import { posix } from 'node:path'
import {
  APPLICATION_LIMITS,
  COPY_ENTRYPOINT,
  isAtOrBelow,
  isOpenRun,
  mountPathsOf,
  type OrderedRun,
  type RunStatus
} from '@hivemind/contracts'
import { notFound } from '@hivemind/role'
import { type OneOff, RUN, type Run, runName } from '../kinds.ts'
import { someOf } from '../lists.ts'
import { nextRunNumber } from '../rollout/runs/history.ts'
import { runStatus } from '../rollout/runs/status.ts'
import { isDown } from '../rollout/services/lifecycle.ts'
import { findApplication, findService, type ServiceVersion, servicesOf } from '../state/applications.ts'
import { sha256 } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import { isHeldBack, presentRelease } from '../state/stops.ts'
import { expectRunSupport } from '../stored.ts'
import { baseChange, commitOrder, type OrderContext } from './order.ts'

interface Target {
  readonly name: string
  readonly service: string
}

export interface RunRequest extends Target {
  readonly command: readonly string[]
  readonly entrypoint?: string | undefined
  readonly detach: boolean
  readonly writeVolumes: boolean
  readonly copy?: Run['copy']
}

function findServing({ name, service }: Target, snapshot: Snapshot) {
  const application = findApplication(name, snapshot.applications)
  const release = presentRelease(application.app)
  expectRunSupport(snapshot.view)
  if (release === 0) throw new Error(`no release of ${name} is serving yet: hivemind app show ${name}`)
  const services = servicesOf(application, release)
  return { application, release, services, version: findService(service, services, name) }
}

/**
 * A second database on the files of the first destroys them. So a volume that a replica writes is read-only, and the
 * command of such a replica is never started a second time. A job's own command gets its volumes as the file says.
 */
function oneOffOf(request: RunRequest, version: ServiceVersion, services: readonly ServiceVersion[]): OneOff {
  const { name, service, command, entrypoint, writeVolumes } = request
  const { revision, spec } = version
  const hasProgram = command.length > 0 || Boolean(entrypoint)
  const written = services.flatMap(one => (one.spec.job ? [] : one.spec.volumes)).filter(({ readOnly }) => !readOnly)
  const shared = spec.volumes.filter(volume => !volume.readOnly && written.some(one => one.name === volume.name))
  if (!hasProgram && !spec.job && shared[0] !== undefined) {
    throw new Error(
      `${service} writes to the volume ${shared[0].name}, so its default command must not run twice. Give another ` +
        `command: hivemind app run ${name} ${service} -- COMMAND`
    )
  }
  const program = {
    ...(hasProgram && { command: [...command] }),
    ...(entrypoint !== undefined && { entrypoint: entrypoint === '' ? [] : [entrypoint] })
  }
  const container = { ...spec.container, ...program, healthCheck: undefined }
  expectStorable({ ...spec, container, routes: [], ports: [], dependsOn: [] }, service)
  return { revision, program, readOnly: hasProgram && !writeVolumes ? shared.map(({ path }) => path) : [] }
}

/** The guest of a run has both the command of that run and the entry point of its service. */
function expectStorable(spec: ServiceVersion['spec'], service: string): void {
  const { specBytesMax } = APPLICATION_LIMITS
  if (Buffer.byteLength(JSON.stringify(spec)) > specBytesMax)
    throw new Error(`with this command, ${service} exceeds ${specBytesMax} bytes; send a long script on stdin`)
}

export async function orderRun(request: RunRequest, context: OrderContext, now: number): Promise<OrderedRun> {
  const { name: app, service, command, entrypoint, detach, copy } = request
  const base = baseChange('run', app, context, now)
  const {
    snapshot,
    caller: { author }
  } = base
  const { release, services, version } = findServing(request, snapshot)
  const isJob = version.spec.schedule !== undefined && command.length === 0 && entrypoint === undefined
  const key = detach ? undefined : randomBytes(32).toString('hex')
  const runs = snapshot.runsOf(app)
  const run: Run = {
    app,
    service,
    number: nextRunNumber(runs.filter(one => one.service === service)),
    release,
    author,
    at: now,
    state: 'waiting',
    note: '',
    ...(!isJob && { oneOff: oneOffOf(request, version, services) }),
    ...(key && { attachHash: sha256(key) }),
    ...(copy && { copy })
  }
  await commitOrder(
    { ...base, run: { record: run, service: version } },
    async () => await context.resources.create(RUN.name, runName(run), { definition: run })
  )
  return { ...runStatus(run), readOnly: run.oneOff?.readOnly ?? [], ...(key && { key }) }
}

export interface CopyOrder extends Target {
  readonly path: string
  /** The name that a copy into the service gets in a folder; absent for a copy out of it. */
  readonly arrivesAs?: string | undefined
  /** Tells the sources of copies apart. */
  readonly source?: string | undefined
  /** Only for messages. */
  readonly sourcePath?: string | undefined
  readonly isFolder?: boolean | undefined
  readonly deletes?: boolean | undefined
}

/** Order the idle container through which `app cp` reaches the volumes of a stopped service. */
export async function orderCopy(request: CopyOrder, context: OrderContext, now: number): Promise<OrderedRun> {
  const { name, service, arrivesAs, source, sourcePath, deletes } = request
  const snapshot = new Snapshot(context.view)
  const {
    application: { app },
    version
  } = findServing(request, snapshot)
  const isIdle = isHeldBack(app, version)
  if (!isIdle || snapshot.replicasOf(name).some(one => one.service === service && !one.isRun && !isDown(one)))
    throw new Error(`${service} has not stopped: hivemind app stop ${name} ${service}`)
  const path = posix.resolve('/', request.path, arrivesAs ?? '')
  const volumes = arrivesAs === undefined ? [] : volumesForCopy(path, version)
  refuseNesting(request, version)
  const program = { command: [], entrypoint: COPY_ENTRYPOINT, detach: false, writeVolumes: arrivesAs !== undefined }
  const copy = {
    path,
    volumes,
    ...(source && { source }),
    ...(sourcePath && { sourcePath }),
    ...(deletes && { deletes })
  }
  return await orderRun({ name, service, ...program, copy }, context, now)
}

/** A database whose files lie one folder too deep would start empty, and look healthy. */
function refuseNesting({ path, arrivesAs = '.', isFolder }: CopyOrder, { name, spec }: ServiceVersion): void {
  const folder = posix.resolve('/', path)
  if (!isFolder || arrivesAs === '.' || !spec.volumes.some(one => one.path === folder)) return
  const nested = posix.join(folder, arrivesAs)
  throw new Error(
    `this would put the files into ${nested}. To fill the volume at ${folder}, end the source with "/."; to create ` +
      `that subfolder, include it in the destination: ${name}:${nested}`
  )
}

/**
 * @returns all volumes that the service writes, since a link may lead from one into another
 * @throws unless the path is in one of them
 */
function volumesForCopy(path: string, { name, spec }: ServiceVersion): string[] {
  const written = spec.volumes.filter(({ readOnly }) => !readOnly)
  const [mount] = mountPathsOf(spec)
    .filter(one => isAtOrBelow(path, one))
    .sort((one, other) => other.length - one.length)
  if (written.some(one => one.path === mount)) return written.map(one => one.name)
  const advice = spec.files.some(one => one.path === mount)
    ? `${mount} is a copy from the project; mount a named volume there, and apply the file again`
    : `${name} writes to ${someOf(written.map(one => one.path)) || 'none'}`
  throw new Error(`${path} is not in a writable volume, and a stopped service keeps files only in volumes: ${advice}`)
}

/** An operator may trigger a job: it runs only what the file says, so it reveals no secrets. */
export async function triggerJob(target: Target, context: OrderContext, now: number): Promise<RunStatus> {
  const { name, service } = target
  if (findServing(target, new Snapshot(context.view)).version.spec.schedule === undefined)
    throw new Error(`${service} has no schedule; hivemind app jobs ${name} lists the services that have one`)
  return await orderRun({ ...target, command: [], detach: true, writeVolumes: false }, context, now)
}

/** A run that has ended stays as it is. */
export async function cancelRun(
  { name, service, run: number }: Target & { readonly run: number },
  context: OrderContext,
  now: number
): Promise<RunStatus> {
  const run = new Snapshot(context.view).runsOf(name).find(one => one.service === service && one.number === number)
  if (run === undefined) throw notFound(`${service} has no run ${number}; hivemind app runs ${name} shows all`)
  if (!isOpenRun(run)) return runStatus(run)
  const ending = { state: 'cancelled', note: `${context.caller.author} has cancelled it` }
  await commitOrder(
    baseChange('cancel', name, context, now),
    async () => await context.resources.change(run.row, ({ definition }) => ({ definition: { ending, ...definition } }))
  )
  return { ...runStatus(run), note: `it stops: ${ending.note}` }
}
