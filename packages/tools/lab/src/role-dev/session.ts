/** `hivemind role dev`: runs a role in a cluster of its own, reloads it at each save, and deletes the cluster. */

import type { ChildProcess } from 'node:child_process'
import type { Role } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, dial, socketAddr } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { inDemoDirectory } from '../harness/directory.ts'
import { startDevAgent } from './dev-agent.ts'
import { Display } from './display.ts'
import { Reloader } from './reloader.ts'
import { EchoFilter, Saves } from './saves.ts'
import { takeSlot } from './slot.ts'
import { warningOf } from './warning-types.ts'

export interface RoleDevOptions {
  /** The real path of the role's directory. */
  readonly path: string
  readonly config: Role['config']
  readonly inspects: boolean
  readonly spawnAgent: (dataDir: string, inspectorPort: number | null) => ChildProcess
}

/** Runs until Ctrl-C. @throws {HivemindError} HIVE_CLI_AGENT_DIED, HIVE_CLI_LAB_RUNS */
export async function developRole(context: Context, options: RoleDevOptions): Promise<ExitCode> {
  const { name, inspectorPort, release } = await takeSlot(options.inspects)
  context.closing.push(release)
  const display = new Display(context)
  return await inDemoDirectory(context, name, undefined, async dir => {
    const { dataDir, ended } = await startDevAgent(
      context,
      dir,
      dataDir => options.spawnAgent(dataDir, inspectorPort),
      notice => display.notice(notice)
    )
    const client = await dial(socketAddr(dataDir), context.globals.timeout)
    context.closing.push(() => client.close())
    const saves = new Saves(options.path)
    context.closing.push(() => saves.close())
    display.started(dataDir, inspectorPort)
    const stop = AbortSignal.any([context.io.stop, ended])
    const reloader = new Reloader(client, options.path, options.config, context.accepted, reason =>
      display.withdrawn(reason)
    )
    await reloadAtSaves({ context, display, saves, reloader }, stop)
    if (!context.io.stop.aborted) ended.throwIfAborted()
    return EXIT.ok
  })
}

interface Session {
  readonly context: Context
  readonly display: Display
  readonly saves: Saves
  readonly reloader: Reloader
}

/** One load runs at a time. The saves that come meanwhile cause one more. */
async function reloadAtSaves(session: Session, stop: AbortSignal): Promise<void> {
  const { context, display, saves } = session
  const echoes = new EchoFilter(file =>
    context.progress.warn(
      warningOf('reload', `${printable(file)} changes after each reload, so it is ignored until it stops changing`)
    )
  )
  const stopped = new Promise<void>(resolve => stop.addEventListener('abort', () => resolve()))
  while (!stop.aborted) {
    await Promise.race([load(session, stop), stopped])
    const loadedMs = performance.now()
    let files: readonly string[] = []
    while (files.length === 0 && !stop.aborted)
      files = echoes.filter(await saves.next(stop), performance.now(), loadedMs)
    if (files.length > 0) display.saved(files)
  }
}

async function load({ display, reloader }: Session, stop: AbortSignal): Promise<void> {
  const sinceMs = performance.now()
  try {
    display.loaded(await reloader.load(), sinceMs)
  } catch (error) {
    if (stop.aborted) return
    if (!(error instanceof HivemindError)) throw error
    display.refused(error.details)
  }
}
