/**
 * The people who own `billing`. They have the command line and an admin's access to their database. They do what the
 * product prints, and know nothing else about it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ClusterProblem, Role } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import pg from 'pg'
import { type Site, until } from '../../../rig/index.ts'
import type { Deployment } from '../examples/deployment.ts'
import type { NamedEntries } from '../examples/excuses.ts'
import type { ExampleLaws } from '../examples/laws.ts'
import { NODES } from '../site.ts'
import { leftEntriesIn, namedEntriesIn, replayAdviceIn, schemaToOpenIn, seeksIn } from './advice.ts'
import { FIRST_RELEASE, type Release, sourceOf } from './release.ts'

interface Answer {
  readonly code: number | null
  readonly text: string
}

const EXAMPLE = join(import.meta.dirname, '../../../../examples/metering/billing/index.ts')
/** A fault can make a command fail, and the team then tries again. */
const TRIES_MAX = 20
const RETRY_MS = 1_000
const RAISED_BY_SQL = 'P0001'
/** The class of PostgreSQL's errors for a server that is stopping or starting. */
const SERVER_AWAY = '57P'

export class Team {
  /** The node on which it types. */
  terminal: string = NODES[0]
  /** Where its tables are. */
  schema = 'public'
  /** What it has typed and read, for the evidence of a violation. */
  readonly transcript: string[] = []
  /** All that the product has named so far, without repetitions. */
  readonly named: NamedEntries[] = []
  readonly #site: Site
  readonly #examples: Deployment
  readonly #laws: ExampleLaws
  readonly #releases: Release[] = [FIRST_RELEASE]
  /** The advice that it has followed since its last change. A problem stays listed for some time after its end. */
  readonly #followed = new Set<string>()

  constructor(site: Site, examples: Deployment, laws: ExampleLaws) {
    this.#site = site
    this.#examples = examples
    this.#laws = laws
  }

  get running(): Release {
    return this.#releases.at(-1) ?? FIRST_RELEASE
  }

  /** The names that its consumer has had, the oldest first. */
  get consumerNames(): string[] {
    return [...new Set(this.#releases.map(({ consumer }) => consumer))]
  }

  async release(edits: Partial<Omit<Release, 'version'>>): Promise<void> {
    const next = { ...this.running, ...edits, version: `1.0.${this.#releases.length}` }
    const folder = this.#examples.folderOf('metering', 'billing')
    writeFileSync(join(folder, 'index.ts'), sourceOf(readFileSync(EXAMPLE, 'utf8'), next))
    await this.#update(folder, next)
  }

  async rollBack(): Promise<void> {
    await this.#update('--rollback', this.#releases.at(-2) ?? FIRST_RELEASE)
  }

  async replayFrom(entry: number): Promise<void> {
    const words = ['role', 'seek', 'billing', this.running.consumer, '--to', String(entry), '--yes']
    const text = await this.#persist(async () => {
      const answer = await this.#type(words)
      if (answer.code === EXIT.ok) throw new Error(`role seek went back over billed entries: ${answer.text}`)
      return answer.code === EXIT.conflict && answer.text
    })
    const { sql, undoFrom } = replayAdviceIn(text)
    await this.administer(`${sql}\nDELETE FROM ${this.schema}.charges WHERE usage >= ${undoFrom};\nCOMMIT`)
    this.#laws.noteReplay(entry)
  }

  /** Run SQL in one transaction, and again if the connection breaks. So it must be safe to repeat. */
  async administer(sql: string): Promise<void> {
    let mayBeDone = false
    this.#followed.delete('access')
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

  /** Read the problems of `billing`, and follow the advice that leaves nothing to decide. @returns their types */
  async attend(): Promise<string[]> {
    const { stdout } = await this.#site.node(this.terminal).try('problems -o json')
    const { items = [] } = JSON.parse(stdout || '{}') as { items?: ClusterProblem[] }
    const problems = items.filter(({ object }) => object === `role/billing/${this.running.consumer}`)
    for (const { type, cause, remedy } of problems) {
      this.#read(`${type}: ${cause}\n${remedy}`)
      const schema = schemaToOpenIn(cause, remedy)
      if (type === 'consumer-replaced') await this.#seekAsTold(`${cause}\n${remedy}`)
      else if (schema !== undefined) await this.#open(schema)
      else if (type === 'consumer-stopped') throw new Error(`billing has stopped for good: ${cause}`)
    }
    return problems.map(({ type }) => type)
  }

  async #update(argument: string, next: Release): Promise<void> {
    for (const advice of this.#followed) if (advice.startsWith('role seek')) this.#followed.delete(advice)
    const text = await this.#persist(async () => {
      const answer = await this.#type(['role', 'update', 'billing', argument])
      if (answer.code === EXIT.ok) return answer.text
      // The update may have begun nevertheless, and a second rollback would undo the first.
      if ((await this.#settledRole()).version !== next.version) return false
      return (await this.#type(['role', 'show', 'billing'])).text
    })
    this.#releases.push(next)
    await this.#seekAsTold(text)
  }

  async #settledRole(): Promise<Role> {
    return await until('the update of billing to end', async () => {
      await pause(RETRY_MS)
      const { item } = await this.#site.node(this.terminal).json<{ item: Role }>('role show billing')
      if (item.update !== null) throw new Error(JSON.stringify(item.update))
      return item
    })
  }

  /** If the command fails without better advice, the problem stays, and the team gets to read it again. */
  async #seekAsTold(advice: string): Promise<void> {
    const seeks = seeksIn(advice).slice((await this.#hasMadeUp(advice)) ? 1 : 0)
    // The problem and the command differ in whether they name the node.
    const keyOf = (command: string): string => command.replace(/ --node .*/, '')
    const command = seeks.find(one => !this.#followed.has(keyOf(one)))
    if (command === undefined) return
    const { code, text } = await this.#type([...command.split(' '), '--yes'])
    if (code === EXIT.ok || code === EXIT.partial) this.#followed.add(keyOf(command))
    else if (!seeksIn(text).includes(command)) await this.#seekAsTold(text)
  }

  /** A replay may have billed the events that a consumer had left. */
  async #hasMadeUp(advice: string): Promise<boolean> {
    const [first, last] = leftEntriesIn(advice) ?? []
    if (first === undefined || last === undefined) return false
    const { charges } = await until('the charges', () => this.#examples.books())
    return charges.some(({ usage }) => first <= usage && usage <= last)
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
    for (const named of namedEntriesIn(text)) {
      // A replay shortens a range that was named before.
      if (this.named.some(({ as, first, last }) => as === named.as && first === named.first && last >= named.last))
        continue
      this.named.push(named)
      this.#laws.excuse(named)
    }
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
