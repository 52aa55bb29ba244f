/**
 * The people who own `billing`. They run the command line from a script, and have an admin's access to their database.
 * They ignore all warnings and accept no loss, but they follow the remedies of their problems.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ClusterProblem, Role } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import pg from 'pg'
import { type Site, until } from '../../../rig/index.ts'
import type { Deployment } from '../examples/deployment.ts'
import { NODES } from '../site.ts'
import { asksForRelease, exactSeekIn, replayAdviceIn, schemaToOpenIn, seekAfter } from './advice.ts'
import { FIRST_RELEASE, OTHER_ROLES, type Release, sourceOf } from './release.ts'

interface Answer {
  readonly code: number | null
  readonly text: string
}

type Edits = Partial<Omit<Release, 'version'>>

const EXAMPLE = join(import.meta.dirname, '../../../../examples/metering/billing/index.ts')
/** A fault can make a command fail, and the team then tries again. */
const TRIES_MAX = 20
const RETRY_MS = 1_000
const RAISED_BY_SQL = 'P0001'
/** The class of PostgreSQL's errors for a server that is stopping or starting. */
const SERVER_AWAY = '57P'

/** The problems of a consumer that waits for an admin. */
export const STOPS = ['consumer-stopped', 'consumer-replaced']

export class Team {
  /** The node on which it types. */
  terminal: string = NODES[0]
  /** The role in which its consumer works. */
  role = FIRST_RELEASE.role
  /** Where its tables are. */
  schema = 'public'
  /** What it has typed and read, for the evidence of a violation. */
  readonly transcript: string[] = []
  readonly #site: Site
  readonly #examples: Deployment
  /** The versions that have run, the oldest first. */
  readonly #releases: Release[] = [FIRST_RELEASE]
  #versions = 0
  /** The advice that it has followed since its last change. A problem stays listed for some time after its end. */
  readonly #followed = new Set<string>()

  constructor(site: Site, examples: Deployment) {
    this.#site = site
    this.#examples = examples
  }

  get running(): Release {
    return this.#releases.at(-1) ?? FIRST_RELEASE
  }

  /** The names that its consumer has had, in the order of their last use. */
  get consumerNames(): string[] {
    const names = this.#releases.flatMap(({ consumer }) => consumer ?? [])
    return names.filter((name, at) => names.lastIndexOf(name) === at)
  }

  get consumer(): string {
    return this.consumerNames.at(-1) ?? ''
  }

  /** Whether the SQL of the running release fails. */
  get isBroken(): boolean {
    return this.running.sql === 'failing' || (this.running.sql === 'fragile' && existsSync(this.#trigger))
  }

  get #trigger(): string {
    return this.#site.path('bug-trigger')
  }

  /** Release a bug that shows only after the update. */
  async releaseLateBug(): Promise<void> {
    rmSync(this.#trigger, { force: true })
    await this.release({ sql: 'fragile' })
    writeFileSync(this.#trigger, '')
  }

  /** If the update stops at `failing` SQL, the team aborts it, and `running` stays as it was. */
  async release(edits: Edits): Promise<void> {
    const [folder, next] = this.#write(edits)
    await this.#update(folder, next)
  }

  /** Try a release that would leave events without a reader. @throws {Error} unless it is refused */
  async releaseInVain(edits: Edits): Promise<void> {
    const [folder, { role }] = this.#write(edits)
    await this.#persist(async () => {
      const { code, text } = await this.#type(['role', 'update', role, folder])
      if (code === EXIT.ok) throw new Error(`a release that skips events was not refused: ${text}`)
      return text.includes('--accept skips:')
    })
  }

  async rollBack(): Promise<void> {
    await this.#update('--rollback', this.#releases.at(-2) ?? FIRST_RELEASE)
  }

  /** @param meanwhile - runs while neither role is enabled */
  async renameRole(role: string, meanwhile: () => Promise<void>): Promise<void> {
    await this.#disable(this.role)
    await meanwhile()
    this.#releases.push(await this.#enable({ role }))
    this.role = role
  }

  async moveConsumerOut(): Promise<void> {
    const { role } = await this.#enable({ role: OTHER_ROLES.second, formerly: `${this.role}/${this.consumer}` })
    await this.release({ consumer: null })
    this.role = role
  }

  async moveConsumerBack(): Promise<void> {
    await this.rollBack()
    await this.#disable(this.role)
    this.role = this.running.role
  }

  /** Skip the event in this entry, if a problem says that it blocks the consumer. @returns whether it has */
  async skip(entry: number): Promise<boolean> {
    const problem = (await this.#problems()).find(({ cause }) => cause.includes(`fails at entry ${entry}:`))
    const command = seekAfter('Only if this event must never be applied', problem?.remedy ?? '')
    return command !== undefined && (await this.#type([...command.split(' '), '--yes'])).code === EXIT.ok
  }

  async replayFrom(entry: number): Promise<void> {
    const words = ['role', 'seek', this.role, this.consumer, '--to', String(entry), '--yes']
    const text = await this.#persist(async () => {
      const answer = await this.#type(words)
      if (answer.code === EXIT.ok) throw new Error(`role seek went back over billed entries: ${answer.text}`)
      return answer.code === EXIT.conflict && answer.text
    })
    const { sql, undoFrom } = replayAdviceIn(text)
    await this.administer(`${sql}\nDELETE FROM ${this.schema}.charges WHERE usage >= ${undoFrom};\nCOMMIT`)
  }

  /** Run SQL in one transaction, and again if the connection breaks. So it must be safe to repeat. */
  async administer(sql: string): Promise<void> {
    let mayBeDone = false
    this.#followed.clear()
    await this.#persist(async () => {
      this.#note(`psql: ${sql}`)
      try {
        await this.#examples.billing.query(sql)
        return true
      } catch (error) {
        this.#note(String(error))
        const code = error instanceof pg.DatabaseError ? (error.code ?? '') : SERVER_AWAY
        if (mayBeDone && code === RAISED_BY_SQL) return true
        if (!code.startsWith(SERVER_AWAY)) throw error
        mayBeDone = true
        return false
      }
    })
  }

  /** Read the problems of its consumer, and follow the advice that keeps every event. @returns their types */
  async attend(): Promise<string[]> {
    const problems = await this.#problems()
    for (const { type, cause, remedy } of problems) {
      if (type === 'consumer-failing') await this.#createTableAsTold()
      if (!STOPS.includes(type)) continue
      const schema = schemaToOpenIn(cause, remedy)
      const seek = exactSeekIn(remedy)
      if (schema !== undefined) await this.#open(schema)
      else if (asksForRelease(remedy)) await this.#releaseAllTypes()
      else if (seek !== undefined) await this.#seekAsTold(seek)
      else throw new Error(`billing has stopped without a way that keeps its events: ${cause}\n${remedy}`)
    }
    return problems.map(({ type }) => type)
  }

  /** After its table was dropped, an account that may not create tables needs the database's admin. */
  async #createTableAsTold(): Promise<void> {
    const { stdout } = await this.#site.node(this.terminal).try(`role show ${this.role} -o json`)
    const [, quoted] = /"[^"]*A database admin can run: ((?:[^"\\]|\\.)*)"/.exec(stdout) ?? []
    if (quoted === undefined) return
    const statements = JSON.parse(`"${quoted}"`) as string
    await this.administer(statements.replace('CREATE TABLE', 'CREATE TABLE IF NOT EXISTS'))
  }

  async #problems(): Promise<ClusterProblem[]> {
    const { stdout } = await this.#site.node(this.terminal).try('problems -o json')
    const { items = [] } = JSON.parse(stdout || '{}') as { items?: ClusterProblem[] }
    const problems = items.filter(({ object }) => object === `role/${this.role}/${this.consumer}`)
    for (const { type, cause, remedy } of problems) this.#read(`${type}: ${cause}\n${remedy}`)
    return problems
  }

  /** @returns the folder with the code */
  #write(edits: Edits): readonly [string, Release] {
    const next = { ...this.running, ...edits, version: `1.0.${++this.#versions}` }
    const folder = this.#examples.folderOf('metering', 'billing')
    writeFileSync(join(folder, 'index.ts'), sourceOf(readFileSync(EXAMPLE, 'utf8'), next, this.#trigger))
    return [folder, next]
  }

  async #enable(edits: Edits): Promise<Release> {
    const [folder, next] = this.#write(edits)
    const words = ['role', 'enable', folder, '--on', NODES.join(), '--set', `host=${this.#site.network.ip('db')}`]
    this.#followed.clear()
    await this.#persist(async () => (await this.#type(words)).code === EXIT.ok)
    return next
  }

  async #disable(role: string): Promise<void> {
    await this.#persist(async () => {
      const { code } = await this.#type(['role', 'disable', role, '--yes'])
      return code === EXIT.ok || code === EXIT.notFound
    })
  }

  async #update(argument: string, next: Release): Promise<void> {
    this.#followed.clear()
    await this.#persist(async () => {
      const { code } = await this.#type(['role', 'update', next.role, argument])
      // The update may have begun nevertheless, and a second rollback would undo the first.
      const outcome = code === EXIT.ok ? 'done' : await this.#settle(next)
      if (outcome === 'done') this.#releases.push(next)
      return outcome !== 'not begun'
    })
  }

  /** A fault can stop a sound release too, and the team then resumes it. */
  async #settle({ role, version, sql }: Release): Promise<'done' | 'aborted' | 'not begun'> {
    let isAborted = false
    return await until(`the update of ${role} to end`, async () => {
      await pause(RETRY_MS)
      const { item } = await this.#site.node(this.terminal).json<{ item: Role }>(`role show ${role}`)
      if (item.update === null) return item.version === version ? 'done' : isAborted ? 'aborted' : 'not begun'
      if (item.update.failed !== null) {
        isAborted = sql === 'failing'
        await this.#type(['role', 'update', role, isAborted ? '--abort' : '--resume'])
      }
      throw new Error(JSON.stringify(item.update))
    })
  }

  async #releaseAllTypes(): Promise<void> {
    const extras = Math.max(...this.#releases.map(release => release.extras))
    if (this.running.extras < extras) await this.release({ extras })
  }

  /** If the command fails, the problem stays, and the team gets to read it again. */
  async #seekAsTold(command: string): Promise<void> {
    if (this.#followed.has(command)) return
    const words = command.includes('INDEX') ? command.replace('INDEX', String(await this.#firstUnbilled())) : command
    const { code } = await this.#type([...words.split(' '), '--yes'])
    if (code === EXIT.ok) this.#followed.add(command)
  }

  async #firstUnbilled(): Promise<number> {
    const { charges } = await until('the charges', () => this.#examples.books())
    return (charges.at(-1)?.usage ?? 0) + 1
  }

  async #open(schema: string): Promise<void> {
    if (this.#followed.has('access')) return
    await this.administer(`GRANT USAGE ON SCHEMA ${schema} TO billing; ${putFirst(schema)}`)
    this.#followed.add('access')
  }

  async #type(words: readonly string[]): Promise<Answer> {
    this.#note(`${this.terminal}$ hivemind ${words.join(' ')}`)
    const { code, stdout, stderr } = await this.#site.node(this.terminal).try(words)
    const text = `${stdout}${stderr}`
    this.#read(`${text}exit code ${code}`)
    return { code, text }
  }

  #read(text: string): void {
    if (!this.transcript.at(-1)?.endsWith(text)) this.#note(text)
  }

  #note(text: string): void {
    this.transcript.push(`${new Date().toISOString()} ${text}`)
  }

  /** Unlike `until`, this ends at the first error. */
  async #persist<Result>(attempt: () => Promise<Result | false>): Promise<Result> {
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const result = await attempt()
      if (result !== false) return result
      await pause(RETRY_MS)
    }
    throw new Error(`the team gave up: ${this.transcript.slice(-2).join('\n')}`)
  }
}

export const putFirst = (schema: string): string => `ALTER ROLE billing SET search_path = ${schema}, "$user", public`
