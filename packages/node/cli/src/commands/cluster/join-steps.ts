/** Shows the progress of a join, step by step. */
import type { Joining, JoinTokenText } from '@hivemind/api'
import { capabilities, missingText } from '@hivemind/command/health'
import { bar, formatCount, formatDuration, type Progress } from '@hivemind/command/output'

const STEPS = ['reach', 'cluster', 'approval', 'catch-up', 'requires', 'ready'] as const
type Step = (typeof STEPS)[number]

/** Prints each step once, even if several were completed between two polls. */
export class JoinSteps {
  readonly #talk: Progress
  readonly #token: JoinTokenText | null
  readonly #began = performance.now()
  #told = 0
  #request = ''
  #showedId = false
  #lacks: Joining['lacks'] = []

  constructor (progress: Progress, token: JoinTokenText | null) {
    this.#talk = progress
    this.#token = token
  }

  /** The current step, for an error message. */
  get current (): Step { return STEPS[this.#told] ?? 'ready' }

  /** Capabilities that the roles of this node are waiting for. */
  get lacks (): Joining['lacks'] { return this.#lacks }

  /** @param id the node ID of this node, for the operator who approves it */
  update (joining: Joining, id: string): void {
    if (joining.request !== '') this.#request = joining.request
    const lacked = this.#lacks
    this.#lacks = joining.lacks
    if (lacked.length > 0 && joining.lacks.length === 0) this.#talk.done(`${capabilities(lacked)} available`)
    if (joining.step === 'refused') {
      this.#talk.failed(`${this.current}: ${joining.refusal?.detail ?? 'refused'}`)
      return
    }
    const now = STEPS.indexOf(joining.step)
    while (this.#told < now) this.#tell(STEPS[this.#told++] ?? 'ready', joining)
    if (joining.step === 'approval' && this.#token === null && this.#request !== '') this.#showId(id)
    if (joining.step === 'ready') this.#talk.done(`ready in ${formatDuration(performance.now() - this.#began)}`)
    else this.#talk.step(this.#doing(joining.step, joining))
  }

  /** Only the ID is proved to the cluster, so the operator compares it before approving the request. */
  #showId (id: string): void {
    if (this.#showedId) return
    this.#showedId = true
    this.#talk.print(`node ID ${id}`)
    this.#talk.hint(`compare it on a node of the cluster: hivemind join-request show ${this.#request}; then approve it: ` +
      `hivemind join-request approve ${this.#request}`)
  }

  #tell (step: Step, joining: Joining): void {
    if (step === 'reach') this.#talk.done(`reached ${joining.peer}`)
    if (step === 'cluster') {
      this.#talk.done(`found cluster ${joining.clusterName}`)
      if (this.#token !== null) this.#talk.done(showToken(this.#token))
    }
    if (step === 'approval') this.#talk.done(`approved${this.#request === '' ? '' : `, request ${this.#request}`}`)
    if (step === 'catch-up') this.#talk.done(`caught up to index ${joining.targetIndex}`)
  }

  #doing (step: Step, joining: Joining): string {
    if (step === 'reach') return `reaching ${joining.peer}`
    if (step === 'cluster') return `asking ${joining.peer} for its cluster`
    if (step === 'approval') return `waiting for approval${this.#request === '' ? '' : ` of request ${this.#request}`}`
    if (step === 'requires') return `joined; waiting for ${missingText(joining.lacks)}`
    const { appliedIndex, targetIndex } = joining
    return `${bar(this.#talk.style, targetIndex === 0 ? 0 : appliedIndex / targetIndex)} catching up ` +
      `${formatCount(appliedIndex)}/${formatCount(targetIndex)}`
  }
}

/** The control plane decides whether a token has expired, because the clock of this node may be wrong. */
function showToken ({ id, expiresAt }: JoinTokenText): string {
  const left = expiresAt - Date.now()
  const shown = formatDuration(Math.abs(left))
  return `token ${id}, ${left > 0 ? `expires in ${shown}` : `expired ${shown} ago by the clock of this node`}`
}
