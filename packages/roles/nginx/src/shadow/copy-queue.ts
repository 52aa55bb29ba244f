/**
 * Schedules the copies of a shadow on one balancer. Reads run in parallel. A write runs alone, after all requests that
 * ended before it, so that a clone goes through the same states as the old instances.
 *
 * A read whose answer differs becomes a suspect, and is sent to the candidate several more times. That tells a lasting
 * difference from a random one, and from the effect of a write that was still on its way.
 */
import { NO_ANSWER_FIELD } from '@hivemind/contracts'
import type { TappedRequest } from '../taps/tap-queue.ts'
import type { Examiner, Reading } from './examiner.ts'
import { excuseRaces, type Finding } from './finding.ts'
import type { Tally } from './tally.ts'

const READS_AT_ONCE = 8
/** A read is dropped when so much waits, and a write when four times as much does. */
const WAITING_MAX = 1_000
const WAITING_BYTES_MAX = 8 * 1_024 * 1_024
const WRITES_FACTOR = 4
/**
 * How often a suspect is repeated. A field that has one of two values at random is confirmed wrongly once in 64 times.
 */
const REPEATS = 6
const REPEAT_MS = 200
const SUSPECTS_MAX = 50

interface Suspect {
  readonly finding: Reading
  /** When the request of the client ended. */
  readonly endMs: number
  /** The fields that have differed each time so far. */
  readonly lasting: readonly string[]
  readonly repeats: number
  readonly dueMs: number
  /** Whether one of its fields is not known as noise. The verdict of the shadow waits for such a suspect. */
  readonly isNew: boolean
}

function sizeOf({ body = '', answer, headers, target, variables }: TappedRequest): number {
  const texts = [body, answer?.body ?? '', target, ...Object.entries(headers).flat(2), ...Object.values(variables)]
  return texts.reduce((sum, { length }) => sum + length, 1_024)
}

/** Whether a client sent a request after the answer to another, which may have changed its session or its cookies. */
function follows(later: TappedRequest, { headers, answer, endMs }: TappedRequest): boolean {
  const sent = String(later.headers['cookie'] ?? '')
  const isSent = (line: string): boolean => sent.includes(line.replace(/;.*/s, ''))
  return (
    sent !== '' &&
    later.endMs >= endMs &&
    ((sent === String(headers['cookie']) && later.startMs >= endMs) || [answer?.cookies ?? []].flat().some(isSent))
  )
}

export class CopyQueue {
  readonly #examiner: Examiner
  readonly #tally: Tally
  #waiting: TappedRequest[] = []
  #bytes = 0
  #suspects: Suspect[] = []
  #reading = 0
  #isWriting = false
  readonly #reads = new Set<TappedRequest>()
  #isOpen = false
  /** Whether the candidate has its own data. */
  isIsolated = false

  constructor(examiner: Examiner, tally: Tally) {
    this.#examiner = examiner
    this.#tally = tally
  }

  /** Copies that have not been sent yet. */
  get length(): number {
    return this.#waiting.length
  }

  add(request: TappedRequest): void {
    const { isRead, body } = request
    const factor = isRead ? 1 : WRITES_FACTOR
    const hasRoom = this.#bytes < factor * WAITING_BYTES_MAX && (!isRead || this.#waiting.length < WAITING_MAX)
    if (body === undefined || !hasRoom) this.#tally.counts[isRead ? 'dropped' : 'lostWrites']++
    else {
      this.#waiting.push(request)
      this.#bytes += sizeOf(request)
    }
  }

  /** Forget the requests that do not pass a test. */
  keep(isKept: (request: TappedRequest) => boolean): void {
    this.#waiting = this.#waiting.filter(isKept)
    this.#bytes = this.#waiting.reduce((sum, request) => sum + sizeOf(request), 0)
  }

  /** Start the copies that are due. While `isOpen` is false, requests only wait in the queue. */
  run(isOpen: boolean): void {
    this.#isOpen = isOpen
    while (this.#isOpen && !this.#isWriting && this.#reading < READS_AT_ONCE) {
      const [next] = this.#waiting
      const [suspect] = this.#suspects
      if (suspect !== undefined && this.#isDue(suspect))
        void this.#whileReading(this.#repeat(this.#suspects.shift() ?? suspect))
      else if (next === undefined || this.#mustWait(next)) return
      else {
        this.#waiting.shift()
        this.#bytes -= sizeOf(next)
        void (next.isRead ? this.#whileReading(this.#read(next)) : this.#write(next))
      }
    }
  }

  /**
   * A suspect waits for the writes that overlapped its request. It cannot wait for later ones: a busy clone always has
   * some.
   */
  #isDue({ dueMs, endMs }: Suspect): boolean {
    return dueMs <= Date.now() && this.#waiting.every(({ isRead, startMs }) => isRead || startMs > endMs)
  }

  #mustWait(next: TappedRequest): boolean {
    return next.isRead ? this.isIsolated && [...this.#reads].some(read => follows(next, read)) : this.#reading > 0
  }

  async #whileReading(work: Promise<void>): Promise<void> {
    this.#reading++
    await work.catch(() => {
      this.#tally.counts.dropped++
    })
    this.#reading--
    this.run(this.#isOpen)
  }

  async #write(request: TappedRequest): Promise<void> {
    this.#isWriting = true
    const finding = await this.#examiner.write(request).catch(() => {
      this.#tally.counts.lostWrites++
    })
    if (finding != null) this.#conclude(finding, finding.confirmed)
    this.#isWriting = false
    this.run(this.#isOpen)
  }

  async #read(request: TappedRequest): Promise<void> {
    this.#reads.add(request)
    const finding = await this.#examiner.read(request).finally(() => this.#reads.delete(request))
    if (finding === 'dropped') this.#tally.counts.dropped++
    if (finding === 'skipped') this.#examiner.hasSkippedReads = true
    if (typeof finding === 'string') return
    const lasting = [...finding.odd.keys()].filter(
      field => field !== NO_ANSWER_FIELD && !this.#tally.isNoisy(field, finding.path)
    )
    if (lasting.length === 0 || this.#suspects.length >= SUSPECTS_MAX) return this.#conclude(finding, [])
    const isNew = lasting.some(field => !this.#tally.isNoisy(field))
    if (isNew) this.#tally.counts.checking++
    await this.#schedule({ finding, lasting, isNew, repeats: 0, endMs: request.endMs })
  }

  /**
   * Repeat a read at a clone at once, before the next write changes its data, unless the clone may lack that very
   * write.
   */
  async #schedule(suspect: Omit<Suspect, 'dueMs'>): Promise<void> {
    if (this.isIsolated && !suspect.finding.mayHaveRaced) await this.#repeat(suspect)
    else this.#suspects.push({ ...suspect, dueMs: Date.now() + REPEAT_MS })
  }

  async #repeat(suspect: Omit<Suspect, 'dueMs'>): Promise<void> {
    const { finding, isNew } = suspect
    const again = await finding.repeat().catch(() => null)
    // A value that chance or a later write has changed confirms nothing.
    const isSteady = (field: string): boolean => again?.get(field)?.candidate === finding.odd.get(field)?.candidate
    const lasting = suspect.lasting.filter(field =>
      finding.mayHaveRaced || this.#tally.isNoisy(field) ? isSteady(field) : again?.has(field)
    )
    const repeats = suspect.repeats + 1
    if (lasting.length > 0 && repeats < REPEATS) return await this.#schedule({ ...suspect, lasting, repeats })
    if (isNew) this.#tally.counts.checking--
    this.#conclude(finding, lasting)
  }

  #conclude(finding: Finding, confirmed: readonly string[]): void {
    this.#tally.add({ ...(finding.mayHaveRaced ? excuseRaces(finding, confirmed) : finding), confirmed })
  }
}
