/** The steps of a mixed run: their text form, and how a seed draws them. Pure. */
import { draw, prng, type RandomSource } from '@hivemind/base'

export const NODES = ['a', 'b', 'c'] as const
/** These break one direction of one link, so even two of them leave a majority that is connected. */
const ONE_WAY_FAULTS = ['inbound', 'outbound'] as const
export const FAULT_NAMES = [
  'kill',
  'freeze',
  'power',
  'partition',
  ...ONE_WAY_FAULTS,
  'udp',
  'mtu',
  'flush',
  'full',
  'ahead',
  'behind',
  'repository'
] as const
export type FaultName = (typeof FAULT_NAMES)[number]

/** @param fault - its name, with or without its node */
export const isOneWay = (fault: string): boolean => ONE_WAY_FAULTS.some(name => fault.startsWith(name))

/** For each shipped role that is updated, a number that changes nothing for the clients. */
export const SETTINGS: Readonly<Record<string, string>> = {
  dns: 'responsesPerSecond',
  nginx: 'accessLogMiB',
  'ssh-proxy': 'connectionsMax',
  hypervisor: 'imageMaxMiB'
}

const SERVICES = ['db', 'web']
/** What is typed during a rollout. */
const SECOND_COMMANDS = ['apply good', 'rollback', 'scale 1', 'scale 3', 'variable web', 'restart web', 'backup']
/** These may rightly make that rollout fail, which sends a notice. */
const UPSETTING_COMMANDS = ['pause db', 'pause web', 'variable db']

/** Besides its name, a node can be given by what it does at that moment. */
const NODE = `${NODES.join('|')}|db|holder|leader`
/** The operand of each command, as a pattern. */
const OPERANDS = {
  apply: 'good|broken|renamed|misnamed|hosts|paths|moved',
  rollback: '',
  scale: '[1-9]',
  restart: SERVICES.join('|'),
  pause: SERVICES.join('|'),
  variable: SERVICES.join('|'),
  during: `(good|broken) (${[...SECOND_COMMANDS, ...UPSETTING_COMMANDS].join('|')})`,
  configure: Object.keys(SETTINGS).join('|'),
  'restart-agent': NODE,
  backup: '',
  restore: '',
  promote: '',
  drain: NODE,
  undrain: '',
  replace: NODE,
  'update-role': '',
  migrate: '',
  fetch: '',
  damage: '',
  salvage: ''
} as const
export type CommandName = keyof typeof OPERANDS

export type Step = { readonly text: string } & (
  | { readonly type: 'command'; readonly name: CommandName; readonly operand: string; readonly isDetached: boolean }
  | { readonly type: 'fault' | 'heal'; readonly name: FaultName; readonly node: string }
  | { readonly type: 'wait'; readonly seconds: number }
  | { readonly type: 'settle' | 'notices' | 'close' }
)

const fits = (pattern: string, text: string): boolean => new RegExp(`^(${pattern})$`).test(text)
const isCommand = (word: string): word is CommandName => Object.hasOwn(OPERANDS, word)

function parseStep(text: string): Step {
  const isDetached = text.endsWith(' &')
  const [verb = '', ...words] = text.split(' ')
  const operand = words.slice(0, isDetached ? -1 : undefined).join(' ')
  if (isCommand(verb) && fits(OPERANDS[verb], operand))
    return { text, type: 'command', name: verb, operand, isDetached }
  if (text === 'settle' || text === 'notices' || text === 'close') return { text, type: text }
  if (fits('wait \\d{1,5}', text)) return { text, type: 'wait', seconds: Number(operand) }
  const name = FAULT_NAMES.find(one => one === words[0])
  const node = words.slice(1).join(' ')
  if ((verb === 'fault' || verb === 'heal') && name !== undefined && fits(name === 'repository' ? '' : NODE, node))
    return { text, type: verb, name, node }
  throw new Error(`"${text}" is no step; test/torture/README.md lists them`)
}

/** Each line has one step, and `#` begins a comment. @throws at the first line that is no step */
export const parseSteps = (text: string): readonly Step[] =>
  text
    .split('\n')
    .map(line => line.replace(/#.*/, '').trim().replace(/\s+/g, ' '))
    .filter(line => line !== '')
    .map(parseStep)

export const pick = <Item>(chance: RandomSource, items: readonly Item[]): Item =>
  items[draw(chance, items.length)] as Item

function drawCommand(chance: RandomSource, isCalm: boolean): string {
  const ordinary = [
    'apply good',
    'rollback',
    `scale ${1 + draw(chance, 3)}`,
    'backup',
    `drain ${pick(chance, NODES)}`,
    `apply ${pick(chance, ['hosts', 'paths', 'moved'])}`,
    `restart ${pick(chance, SERVICES)}`,
    `variable ${pick(chance, SERVICES)}`,
    `configure ${pick(chance, Object.keys(SETTINGS))}`
  ]
  const others = [
    'apply broken',
    'apply renamed',
    'apply misnamed',
    'restore',
    'promote',
    'update-role',
    'migrate',
    'fetch',
    'damage',
    'salvage'
  ]
  return pick(chance, isCalm ? ordinary : [...ordinary, ...others])
}

/** Only the first step of a round has several parts, because a fault could keep it from starting what it stopped. */
function drawFirstCommand(chance: RandomSource, isCalm: boolean): string {
  if (draw(chance, 3) > 0) return drawCommand(chance, isCalm)
  const release = isCalm ? 'good' : pick(chance, ['good', 'broken'])
  const second = pick(chance, [...SECOND_COMMANDS, ...(isCalm ? [] : UPSETTING_COMMANDS)])
  return pick(chance, [
    `pause ${pick(chance, SERVICES)}`,
    `restart-agent ${pick(chance, NODES)}`,
    `during ${release} ${second}`
  ])
}

/** Most problems take 15 seconds to appear, and the operator should see them. */
const SETTLE = ['wait 15', 'settle']

const withEnding = (lines: readonly string[]): readonly string[] => [
  ...lines,
  ...SETTLE,
  ...(lines.some(line => line.startsWith('drain')) ? ['undrain'] : [])
]

function drawFaultyRound(chance: RandomSource, names: readonly FaultName[]): readonly string[] {
  const drawFault = (): string => {
    const name = pick(chance, names)
    if (isOneWay(name) && draw(chance, 2) === 0) return `${name} holder`
    return name === 'repository' ? name : `${name} ${pick(chance, NODES)}`
  }
  const faults = [...new Set(Array.from({ length: 1 + draw(chance, 2) }, drawFault))]
  const lines = [
    draw(chance, 8) === 0 ? `replace ${pick(chance, NODES)}` : drawFirstCommand(chance, false),
    ...(draw(chance, 2) === 0 ? [`${drawCommand(chance, false)} &`, `wait ${draw(chance, 5)}`] : []),
    ...faults.flatMap(fault => [`fault ${fault}`, `wait ${draw(chance, 15)}`]),
    `${drawCommand(chance, false)} &`,
    // Only the long wait lets a client fail for as long as the first law allows.
    `wait ${pick(chance, [5, 20, 60, 60])}`,
    ...(draw(chance, 2) === 0 ? faults : faults.toReversed()).flatMap((fault, at) => [
      ...(at > 0 ? [`wait ${draw(chance, 40)}`] : []),
      `heal ${fault}`
    ])
  ]
  // A second drained node would leave no place for the standby.
  const firstDrain = lines.findIndex(line => line.startsWith('drain'))
  return lines.filter((line, at) => at === firstDrain || !line.startsWith('drain'))
}

/** Rounds without end, each of which leaves a sound cluster. Without faults, they have only ordinary commands. */
export function* drawRounds(seed: number, faults: readonly FaultName[]): Generator<readonly Step[]> {
  const chance = { prng: prng(seed) }
  const isCalm = faults.length === 0
  yield parseSteps('close')
  if (isCalm) yield parseSteps('notices')
  for (;;) yield withEnding(isCalm ? [drawFirstCommand(chance, true)] : drawFaultyRound(chance, faults)).map(parseStep)
}
