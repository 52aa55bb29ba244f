/** `hivemind agent reset`. */
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand, errorOf } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { newArchive, runningPid, waitingPid } from '@hivemind/command/local-agent'
import { yesOption } from '@hivemind/command/output'

/**
 * What makes a data directory that of one member. Without `agent.json` no agent starts, and with `member.json` no new
 * one is made, so an interrupted reset leaves nothing that could be used.
 */
const MEMBER_FILES = [
  'agent.json', 'wal', 'db', 'identity.key', 'secrets.key', 'role-code', 'roles/.outcomes', 'roles/.worked', 'boots',
  'join-token', 'join-tags.json', 'rejoin.json', 'peers.json', 'failures.json', 'repair.json', 'quarantine.json',
  'problems', 'problem-history.json', 'https.json', 'https-certificate.pem', 'https-key.pem', 'last-error.json',
  'member.json'
] as const

export const agentReset = defineCommand({
  name: 'agent reset',
  about: 'Make the data directory of a stopped agent ready for a new node, and keep the disks of guests.',
  details: 'Identity, settings and log move to archive/ in the data directory; nothing is deleted. What roles have ' +
    'stored stays, and guests go on. Then use hivemind join, init or backup restore. The cluster is not told: if ' +
    'the node is still a member, join with --replace NAME.',
  examples: ['hivemind agent reset', 'hivemind agent reset --data-dir ./b --yes'],
  operands: [],
  isLocal: true,
  options: { yes: yesOption },
  async run ({ options }, context) {
    const { dataDir } = context.location
    expectStopped(dataDir)
    const names = MEMBER_FILES.filter(name => existsSync(join(dataDir, name)))
    const archive = names.length === 0 ? null : join(dataDir, newArchive())
    if (archive !== null) {
      await confirm(context, options.yes, 'reset', `give up the identity and the log in ${dataDir}`)
      expectStopped(dataDir)
      mkdirSync(join(archive, 'roles'), { recursive: true, mode: 0o700 })
      for (const name of names) renameSync(join(dataDir, name), join(archive, name))
    }
    context.output.show({
      kind: 'AgentReset', item: { dataDir, archive },
      text: () => archive === null ? `${dataDir} belongs to no node` : `moved identity, settings and log to ${archive}`
    })
    return EXIT.ok
  }
})

function expectStopped (dataDir: string): void {
  const pid = runningPid(dataDir)
  if (pid === null || pid === waitingPid(dataDir)) return
  throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `an agent is running in ${dataDir}, pid ${pid}`, {
    hint: `Stop it first: hivemind agent stop --data-dir ${dataDir}`
  }))
}
