/**
 * Goal: whatever a team releases and rolls back, each event is applied once, or its consumer waits with a problem.
 * Method: seeded histories of release-model.ts. The team ignores warnings, and never accepts a loss.
 */
import { join } from 'node:path'
import t from 'tap'
import { type Fault, mails, type Part, ReleaseModel, typeOf, type Work } from './release-model.ts'

const SEEDS = 25
/** Later seeds that have found faults. */
const KNOWN_SEEDS = [103, 220, 347, 379, 396, 505, 695]
const CHANGES = 10

const FIRST: readonly Part[] = [
  { name: 'books', works: ['book paid', 'invoice paid'] },
  { name: 'mail', works: ['mail paid'] }
]

type Change = keyof Team & ('rename' | 'breakOne' | 'renameRole' | 'move' | 'rollBack' | 'addType' | 'split' | 'merge')

class Team {
  readonly #model: ReleaseModel
  #role = 'shop'
  /** Undoes the last change. */
  #undo: (() => Promise<unknown>) | null = null
  #names = 0

  constructor(model: ReleaseModel) {
    this.#model = model
  }

  get #parts(): readonly Part[] {
    return this.#model.partsOf(this.#role).map(({ isBroken: _repaired, ...part }) => part)
  }

  #without(...parts: readonly Part[]): Part[] {
    return this.#parts.filter(({ name }) => !parts.some(part => part.name === name))
  }

  #newName(): string {
    return `c${++this.#names}`
  }

  #sometimesFormerly({ name }: Part): Pick<Part, 'formerly'> {
    return { formerly: this.#model.happens(60) ? `${this.#role}/${name}` : undefined }
  }

  async #release(parts: readonly Part[], isRollback = false): Promise<void> {
    const model = this.#model
    const before = model.partsOf(this.#role)
    if (await model.release(this.#role, parts, { isRollback, fails: model.happens(15) }))
      this.#undo = async () => await this.#release(before, true)
  }

  async rollBack(): Promise<void> {
    await this.#undo?.()
  }

  async repair(): Promise<void> {
    if (this.#model.partsOf(this.#role).some(({ isBroken }) => isBroken))
      await this.#model.release(this.#role, this.#parts)
  }

  async breakOne(part: Part): Promise<void> {
    await this.#release([...this.#without(part), { ...part, isBroken: true }])
  }

  async rename(part: Part): Promise<void> {
    const renamed = { name: this.#newName(), works: part.works, isBroken: this.#model.happens(20) }
    await this.#release([...this.#without(part), { ...renamed, ...this.#sometimesFormerly(part) }])
  }

  async renameRole(): Promise<void> {
    const former = this.#role
    const parts = this.#parts
    await this.#switchTo(
      this.#newName(),
      parts.map(part => ({ ...part, formerly: `${former}/${part.name}` }))
    )
  }

  async #switchTo(role: string, parts: readonly Part[]): Promise<void> {
    const [former, before] = [this.#role, this.#parts]
    // The reader of a type that was rolled back stays behind with the former role.
    if (!parts.some(({ works }) => works.includes('book refunded'))) this.#model.since.delete('book refunded')
    await this.#model.disable(former)
    await this.#model.release(role, parts)
    this.#role = role
    this.#undo = async () => await this.#switchTo(former, before)
  }

  /** The consumer goes to a role of its own, and comes back. */
  async move(part: Part): Promise<void> {
    const model = this.#model
    const [role, before] = [this.#newName(), this.#parts]
    if (!(await model.release(role, [{ ...part, formerly: `${this.#role}/${part.name}` }]))) return
    const hasMoved = await model.release(this.#role, this.#without(part))
    await model.run(model.pick([0, 5, 30]) ?? 0)
    const steps = [
      async () => await model.disable(role),
      async () => hasMoved && (await model.release(this.#role, before, { isRollback: true }))
    ]
    for (const step of model.happens(50) ? steps : steps.toReversed()) await step()
    this.#undo = null
  }

  async addType(part: Part): Promise<void> {
    const work: Work = 'book refunded'
    if (mails(part) || this.#parts.some(({ works }) => works.includes(work))) return
    const own = [...this.#parts, { name: this.#newName(), works: [work] }]
    await this.#release(
      this.#model.happens(70) ? [...this.#without(part), { ...part, works: [...part.works, work] }] : own
    )
  }

  async split(part: Part): Promise<void> {
    const work = this.#model.pick(part.works)
    if (work === undefined || part.works.length < 2) return
    const rest = {
      name: this.#model.happens(70) ? part.name : this.#newName(),
      works: part.works.filter(one => one !== work)
    }
    const sharesType = rest.name === part.name && rest.works.map(typeOf).includes(typeOf(work))
    // Without `formerly`, such a part looks like an independent consumer. Its split is exact only if nothing fails.
    const isSilent = sharesType && this.#model.isSteady(this.#role) && this.#model.happens(40)
    const formerly = sharesType && !isSilent ? `${this.#role}/${part.name}` : undefined
    const added = { name: this.#newName(), works: [work], formerly, isBroken: !isSilent && this.#model.happens(20) }
    await this.#release([...this.#without(part), rest, added])
  }

  async merge(part: Part): Promise<void> {
    const other = this.#model.pick(this.#without(part).filter(one => mails(one) === mails(part)))
    if (other === undefined) return
    const works = [...part.works, ...other.works]
    const merged = this.#model.happens(70)
      ? { name: part.name, works, ...this.#sometimesFormerly(other) }
      : { name: this.#newName(), works }
    await this.#release([...this.#without(part, other), merged])
  }

  async make(change: Change): Promise<void> {
    const part = this.#model.pick(this.#parts)
    if (part !== undefined) await this[change](part)
  }
}

const RENAMES: readonly Change[] = ['rename', 'breakOne', 'renameRole', 'move', 'rollBack', 'rollBack']
const ALL: readonly Change[] = [
  ...RENAMES,
  'addType',
  'addType',
  'split',
  'split',
  'merge',
  'merge',
  'rollBack',
  'rollBack'
]

const file = join(t.testdir(), 'store.db')

async function play(seed: number, changes: readonly Change[], faults: readonly Fault[]) {
  using model = new ReleaseModel(seed, file, faults)
  const team = new Team(model)
  await model.release('shop', FIRST)
  for (let made = 0; made < CHANGES; made++) {
    await model.run(model.pick([0, 3, 20, 40]) ?? 0)
    await team.make(model.pick(changes) ?? 'rename')
  }
  await team.repair()
  await model.heal()
  const { seeks, history } = model
  return { violations: model.violations(), waiting: model.waiting(), seeks, history }
}

t.test('renames, moves and their rollbacks apply each event once, and need no admin', async t => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { history, ...found } = await play(seed, RENAMES, ['process'])
    if (!t.strictSame(found, { violations: [], waiting: [], seeks: 0 }, `seed ${seed}`, { history })) break
  }
})

const FAULTS: ReadonlyArray<readonly Fault[]> = [['process'], ['process', 'agent'], ['process', 'agent', 'database']]

for (const faults of FAULTS) {
  t.test(
    `with any changes and faults of the ${faults.join(', ')}, an event is applied once or its consumer waits`,
    async t => {
      for (const seed of [...Array.from({ length: SEEDS }, (_, at) => at + 1), ...KNOWN_SEEDS]) {
        const { violations, history } = await play(seed, ALL, faults)
        if (!t.strictSame(violations, [], `seed ${seed}`, { history })) break
      }
    }
  )
}
