/** Surveys and members for tables. `a` is at 10.0.0.1, `b` at 10.0.0.2, and so on. */
import type { Member } from '../src/cluster.ts'
import type { Surveyed } from '../src/machine/machine.ts'
import { parseSurvey, type Survey } from '../src/machine/survey.ts'

export const SOURCE = { version: '0.1.3', architecture: 'amd64', origin: 'new.deb' }
export const ARM_SOURCE = { ...SOURCE, architecture: 'arm64', origin: 'arm.deb' }

const addressOf = (name: string): string => `10.0.0.${name.charCodeAt(0) - 96}`

export const empty = (name: string, change: Partial<Survey> = {}): Surveyed => ({
  destination: name,
  survey: {
    ...parseSurvey('', 0, 0),
    identity: name,
    hostName: name,
    system: 'debian 13',
    architecture: 'amd64',
    hasSystemd: true,
    memoryBytes: 2 ** 31,
    freeDiskBytes: 2 ** 34,
    addresses: [addressOf(name)],
    ...change
  }
})

export const installed = (name: string, change: Partial<Survey> = {}): Surveyed =>
  empty(name, { agent: { cluster: 'ours', node: name }, version: '0.1.3', packages: new Set(['hivemind']), ...change })

export const member = (name: string, change: Partial<Member> = {}): Member => ({
  id: name,
  name,
  addresses: [`${addressOf(name)}:7400`],
  version: '0.1.3',
  wanted: 'voter',
  condition: 'alive',
  ...change
})
