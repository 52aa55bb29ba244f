/** What `role dev` prints: how to reach its cluster, each load, and the log of the role. With JSON, a line for each. */

import {
  announcementLine,
  type ErrorDetails,
  lossId,
  lossRefusal,
  relayedWarnings,
  shellWord,
  warningLine
} from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { formatDuration, printable, type Result } from '@hivemind/command/output'
import { roleMessageLines } from '@hivemind/command/roles'
import { programIn, suggestionsText } from '../cluster/status.ts'
import type { Notice } from './dev-agent.ts'
import type { Loaded } from './reloader.ts'
import { warningOf } from './warning-types.ts'

/** The name under which the agent logs the process that reads a manifest. The role's own process prints the same. */
const MANIFEST_READER = 'described'
/** Matches what is escaped or quoted too, to pass over it. An apostrophe within a word begins no quotation. */
const COMMAND = /\\.|"(?:[^"\\\n]|\\.)*"|(?<!\w)'[^'\n]*'|(?<=^|[\s`(])hivemind(?= [a-z])/g

/** Node's inspector asks for no password, and loopback is open to all accounts. */
function inspectorWarning(): string {
  const isRoot = process.geteuid?.() === 0
  return warningLine(
    warningOf(
      'open-debugger',
      'the debugger needs no password, so while this runs, every account on this machine can run code ' +
        (isRoot
          ? 'as root. role dev needs no root; run it as an ordinary account.'
          : 'with the rights of your account.')
    )
  )
}

export class Display {
  readonly #context: Context
  /** The program with the option that selects this cluster. A variable would yield to the user's context. */
  #program = 'hivemind'
  /** The load that has not reconciled yet, or has failed since. */
  #awaited: { readonly loaded: Loaded; readonly sinceMs: number | null } | null = null
  #loaded: Loaded | null = null
  /** The last revision of each role that has reconciled, which the agent may tell before it answers the load. */
  readonly #reconciled = new Map<string, number>()
  readonly #reports = new Map<string, string>()
  readonly #prepared = new Map<string, boolean>()

  constructor(context: Context) {
    this.#context = context
  }

  started(dataDir: string, inspectorPort: number | null): void {
    const program = `${programIn(this.#context.io.env)} --data-dir ${shellWord(dataDir)}`
    const inspector = inspectorPort === null ? null : `127.0.0.1:${inspectorPort}`
    this.#program = program
    if (inspector !== null) this.#context.progress.print(inspectorWarning())
    const text = [
      '',
      suggestionsText([
        [`${program} role list`, 'this option sends any command to this cluster'],
        [`${program} ui --write`, 'see and change it in a browser']
      ]),
      '',
      ...(inspector === null ? [] : [`Attach a debugger to ${inspector}. Hangs and stalls are not detected.`]),
      'Each save reloads the role. Ctrl-C deletes the cluster.\n'
    ]
    this.#show({ kind: 'RoleDevStarted', item: { dataDir, inspector }, text: () => text.join('\n') })
  }

  saved(files: readonly string[]): void {
    const more = files.length > 1 ? ` and ${files.length - 1} more` : ''
    this.#context.progress.hint(`${printable(files[0] ?? '')}${more} changed`)
  }

  loaded(loaded: Loaded, sinceMs: number): void {
    for (const key of loaded.unknown)
      this.#context.progress.warn(
        warningOf('setting-unknown', `${loaded.name} has no setting ${printable(key)}, so its value is not used`)
      )
    for (const warning of relayedWarnings(loaded.warnings))
      this.#context.progress.print(printable(this.#forThisCluster(announcementLine(warning))))
    this.#loaded = loaded
    this.#awaited = { loaded, sinceMs }
    this.#reports.clear()
    this.#showIfReconciled()
  }

  /** The role was disabled, so its revisions count from 1 again. */
  withdrawn(reason: string): void {
    this.#context.progress.warn(
      warningOf(
        'reload',
        `${printable(reason)}. A real cluster would refuse this as an update; here ` +
          'the role is enabled from scratch, and its consumers of that type skip all earlier events.'
      )
    )
    this.#loaded = null
    this.#awaited = null
    this.#reconciled.clear()
  }

  /** The commands in a text must not reach the user's real cluster. */
  #forThisCluster(text: string): string {
    return text.replace(COMMAND, found => (found === 'hivemind' ? this.#program : found))
  }

  refused(error: ErrorDetails): void {
    const { progress } = this.#context
    const message = this.#forThisCluster(error.message)
    const hint = this.#forThisCluster(this.#hintOf(error))
    progress.error({ ...error, message, hint })
    progress.hint(`waiting for the next save${this.#loaded === null ? '' : '; the previous code keeps running'}`)
  }

  #hintOf({ code, hint, losses }: ErrorDetails): string {
    if (losses !== undefined)
      return lossRefusal(losses, `If you mean this, start again with: --accept ${losses.map(lossId).join(',')}`).hint
    if (code === 'HIVE_ROLE_LOAD') return 'Correct the code.'
    if (code === 'HIVE_KIND_IN_USE') return `Start role dev again for an empty cluster, or keep the resources: ${hint}`
    if (code !== 'HIVE_ROLE_CONFIG') return hint
    return this.#loaded === null
      ? 'Correct the code, or start again with --set KEY=VALUE.'
      : `Correct the code, or run: hivemind role update ${this.#loaded.name} --set KEY=VALUE`
  }

  notice(notice: Notice): void {
    const { role } = notice
    switch (notice.type) {
      case 'message': {
        if (role === MANIFEST_READER) return
        const message = { ...notice.message, text: this.#forThisCluster(notice.message.text) }
        const text = roleMessageLines(message)
          .map(line => printable(`${role}: ${line}`))
          .join('\n')
        return this.#show({ kind: 'RoleMessage', item: { role, ...message }, text: () => text })
      }
      case 'report':
        return this.#showReport(role, this.#forThisCluster(notice.text))
      case 'failed':
        this.#reconciled.delete(role)
        this.#prepared.delete(role)
        if (role === this.#loaded?.name) this.#awaited = { loaded: this.#loaded, sinceMs: null }
        return
      case 'reconciled':
        this.#reconciled.set(role, notice.revision)
        this.#showIfReconciled()
        return this.#showPreparation(role, notice.isPrepared)
    }
  }

  /** The only node of this cluster counts as prepared, so nothing else shows what a new node would do. */
  #showPreparation(role: string, isPrepared: boolean | undefined): void {
    if (isPrepared === undefined || this.#prepared.get(role) === isPrepared) return
    this.#prepared.set(role, isPrepared)
    const text = isPrepared ? 'is ready, so a new node would serve' : 'is not ready, so a new node would wait'
    this.#show({ kind: 'RolePrepared', item: { role, isPrepared }, text: () => printable(`${role} ${text}`) })
  }

  #showReport(role: string, report: string): void {
    if (this.#reports.get(role) === report) return
    this.#reports.set(role, report)
    this.#show({ kind: 'RoleReport', item: { role, report }, text: () => printable(`${role}: report: ${report}`) })
  }

  #showIfReconciled(): void {
    if (this.#awaited === null) return
    const {
      loaded: { name, version, revision },
      sinceMs
    } = this.#awaited
    if ((this.#reconciled.get(name) ?? 0) < revision) return
    this.#awaited = null
    const after = sinceMs === null ? '' : ` after ${formatDuration(performance.now() - sinceMs)}`
    this.#context.progress.done(`${name} ${version} has reconciled${after}`)
  }

  #show(result: Result): void {
    const { output } = this.#context
    if (output.form === 'table') output.show(result)
    else output.redraw(result)
  }
}
