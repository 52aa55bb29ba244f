/**
 * Text tests: a file is a list of cases, each a command, `----`, the expected output, and a blank line.
 *
 * REWRITE=1 writes the actual output instead of comparing; read the difference before committing it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { type NodeId, nodeId, prng, ticks } from '@hivemind/base'
import {
  type Effect,
  hasFailed,
  type Input,
  REFUTATIONS_MAX,
  type Status,
  type Swim,
  type SwimMessage,
  start,
  step,
  type Update
} from '../src/index.ts'

export interface Case {
  /** Comment lines above the command. */
  readonly notes: string
  readonly command: string
  readonly expected: string
}

const RULE = '----'

export function parse(text: string): Case[] {
  return text
    .split(/\n{2,}/)
    .filter(block => block.trim() !== '')
    .map(block => {
      const rows = block.trimEnd().split('\n')
      const rule = rows.indexOf(RULE)
      const head = rule < 0 ? rows : rows.slice(0, rule)
      return {
        notes: head.filter(row => row.startsWith('#')).join('\n'),
        command: head
          .filter(row => !row.startsWith('#'))
          .join(' ')
          .trim(),
        expected: rule < 0 ? '' : rows.slice(rule + 1).join('\n')
      }
    })
}

/**
 * Run a file's cases on one member.
 *
 * @param compare - told (found, expected, command) of every case
 */
export function replay(path: string, compare: (found: string, expected: string, command: string) => void): void {
  const member = new Member()
  const seen = parse(readFileSync(path, 'utf8')).map(({ notes, command, expected }) => {
    if (command === '') return notes
    const found = member.run(command)
    if (process.env['REWRITE'] !== '1') compare(found, expected, command)
    return [notes, command, RULE, found].filter(row => row !== '').join('\n')
  })
  if (process.env['REWRITE'] === '1') writeFileSync(path, `${seen.join('\n\n')}\n`)
}

/** A SWIM node that is driven by text commands. It is called a, and this is its third start. */
class Member {
  #swim: Swim = start({ self: nodeId('a'), seed: prng(1), boot: 3 })

  run(line: string): string {
    const all = line.split(/\s+/)
    const reports = all.filter(status => !status.includes('='))
    const settings = Object.fromEntries(all.filter(status => status.includes('=')).map(status => status.split('=')))
    const [command = '', name = '', number = '0'] = reports
    const id = nodeId(name)
    switch (command) {
      case 'tick':
        return this.#tick(Number(reports[1] ?? 1))
      case 'watch':
        return this.#watch(reports.slice(1).map(nodeId), settings)
      case 'ping':
      case 'ack':
        return this.#hear(id, { type: command, sequence: Number(number), ...piggybackOf(settings) })
      case 'ping-request':
      case 'ping-answer':
        return this.#hear(id, indirectMessage(command, reports, settings))
      case 'heard':
      case 'closed':
      case 'opened':
      case 'gone':
        return this.#say({ type: command, peer: id })
      case 'ready':
        return this.#say({ type: command, peer: id })
      case 'stalled':
        return this.#say({ type: 'stalled', ticks: Number(name) })
      case 'failed':
        return this.#say({ type: 'failed', incarnation: incarnationOf(name) })
      case 'leave':
      case 'stop':
        return this.#say({ type: command })
      case 'show':
        return this.#show()
      default:
        throw new Error(`no command ${command}`)
    }
  }

  #tick(count: number): string {
    const rows = Array.from({ length: count }, () => this.#say({ type: 'tick' }))
    return rows.filter(row => row !== '').join('\n')
  }

  /** All peers are indirect probers, unless `scouts=` names others. */
  #watch(peers: readonly NodeId[], { scouts, confirmers, arriving = '' }: Settings): string {
    return this.#say({
      type: 'watch',
      peers,
      indirectProbers:
        scouts === undefined
          ? peers
          : scouts
              .split(',')
              .filter(one => one !== '')
              .map(nodeId),
      confirmers: Number(confirmers ?? Math.max(0, peers.length - 1)),
      arriving: arriving.split(',').map(nodeId)
    })
  }

  #hear(from: NodeId, message: SwimMessage): string {
    return this.#say({ type: 'message', from, message })
  }

  #say(input: Input): string {
    return step(this.#swim, input)
      .map(effect => `${this.#swim.now}: ${shown(effect)}`)
      .join('\n')
  }

  #show(): string {
    const { peers: watched, waiting: timed, now, open, incarnation, health, indirectProbes: relays } = this.#swim
    const rows = [...watched.values()].map(one => {
      const {
        id,
        condition,
        reported: { status, incarnation },
        awaiting,
        missed,
        since,
        accusers
      } = one
      return (
        `${id} ${condition} for ${ticks(now - since)}, ${status} at ${shownIncarnation(incarnation)}, ` +
        `awaiting=${awaiting} missed=${missed} connected=${open.has(id)} timed=${timed.has(id)} ` +
        `accusers=${[...accusers].join(',') || '-'}${hasFailed(this.#swim, one) ? ' failed' : ''}`
      )
    })
    return [`a at ${shownIncarnation(incarnation)} health=${health} relays=${relays.length}`, ...rows].join('\n')
  }
}

type Settings = Readonly<Record<string, string>>

/** `3+2`: the second refutation of the third start. */
function incarnationOf(text: string): number {
  const [boot = '0', answers] = text.split('+')
  return answers === undefined ? Number(boot) : Number(boot) * REFUTATIONS_MAX + Number(answers)
}

const shownIncarnation = (incarnation: number): string =>
  incarnation < REFUTATIONS_MAX
    ? String(incarnation)
    : `${Math.floor(incarnation / REFUTATIONS_MAX)}+${incarnation % REFUTATIONS_MAX}`

/** `news=c:suspect:7:b`: b suspects c at incarnation 7. Several are separated by `/`. */
function piggybackOf({ at = '0', news }: Settings): Pick<SwimMessage, 'incarnation' | 'updates'> {
  const updates = (news ?? '')
    .split('/')
    .filter(one => one !== '')
    .map((one): Update => {
      const [subject = '', status, incarnation = '0', witness = ''] = one.split(':')
      return {
        subject: nodeId(subject),
        status: status as Exclude<Status, 'alive'>,
        incarnation: incarnationOf(incarnation),
        witness: nodeId(witness)
      }
    })
  return { incarnation: incarnationOf(at), updates }
}

function indirectMessage(
  type: 'ping-request' | 'ping-answer',
  [, , sequence = '0', target = '']: readonly string[],
  settings: Settings
): SwimMessage {
  const reports = { sequence: Number(sequence), target: nodeId(target), ...piggybackOf(settings) }
  return type === 'ping-request' ? { type, ...reports } : { type, ...reports, heard: settings['heard'] === 'yes' }
}

function shown(effect: Effect): string {
  switch (effect.type) {
    case 'send':
      return `-> ${effect.to} ${shownMessage(effect.message)}`
    case 'refuted':
      return `answers ${effect.by}, now at ${shownIncarnation(effect.incarnation)}`
    case 'condition': {
      const { missed, denied, silentTicks, connected } = effect.evidence
      return (
        `${effect.peer} is ${effect.condition} ` +
        `(missed ${missed}, denied ${denied}, silent ${silentTicks}, connected ${connected})`
      )
    }
  }
}

function shownMessage(message: SwimMessage): string {
  const target = 'target' in message ? ` ${message.target}` : ''
  const heard = 'heard' in message ? ` heard=${message.heard ? 'yes' : 'no'}` : ''
  const news = message.updates.map(
    ({ subject, status, incarnation, witness }) => `${subject}:${status}:${shownIncarnation(incarnation)}:${witness}`
  )
  return `${message.type} ${message.sequence}${target}${heard}${news.length === 0 ? '' : ` news=${news.join('/')}`}`
}
