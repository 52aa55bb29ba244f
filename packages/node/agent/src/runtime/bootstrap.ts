/**
 * Bootstrap: creates the kernel from a data directory and its settings. The node starts a new cluster, joins one, or
 * returns as a member.
 */
import { randomBytes } from 'node:crypto'
import { decodeJoinToken, tokenProof } from '@hivemind/api/internal'
import { clusterId, HivemindError, nodeId, prng, index as toIndex, wallMs } from '@hivemind/base'
import { CREATED_BY } from '@hivemind/control'
import { bootstrapEntries, type JoinPlan, type StartedKernel, startKernel, type Tools } from '@hivemind/kernel'
import { type Identity, signBytes, verifySignature } from '@hivemind/net'
import type { Entry } from '@hivemind/raft'
import type { Wal } from '@hivemind/wal'
import {
  advertisedAddressBytes,
  decodeWithoutPayload,
  digestBytes,
  encodeEnvelope,
  signedContentsBytes
} from '@hivemind/wire'
import { accountActor } from '../audit/actors.ts'
import { readFailureAges } from '../membership/failure-age-file.ts'
import { verifyRequest } from '../membership/token-signature.ts'
import type { Settings } from '../settings.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { readQuarantine, readRejoin } from '../storage/rejoin.ts'
import type { Storage } from '../storage/startup-recovery.ts'
import { VERSION } from '../version.ts'

export interface BootstrappedNode {
  readonly started: StartedKernel
  /** First entries of a new cluster, to be written before the node sends anything; empty otherwise. */
  readonly founding: readonly Entry[]
}

/**
 * @param advertise - the addresses at which peers reach this node
 * @throws {HivemindError} when the durable state cannot be used
 */
export function bootstrap(
  directory: DataDirectory,
  settings: Settings,
  storage: Storage,
  advertise: readonly string[],
  tracing: boolean
): BootstrappedNode {
  const { identity, wal, snapshot, repair } = storage
  const tools = kernelTools(identity)
  const now = wallMs(Date.now())
  const seed = prng(randomBytes(4).readUInt32LE())
  let { entries, commit } = storage
  let founding: readonly Entry[] = []
  const plan = joinPlan(directory, settings, advertise)
  if (settings.start.type === 'init' && plan === null && wal.last().index === 0 && !directory.wasMember()) {
    const founder = { id: identity.id, name: settings.name, addresses: advertise, version: VERSION }
    const cluster = clusterId(randomBytes(8).toString('hex'))
    const actor = `${accountActor()}@${founder.name}`
    const reason = `${CREATED_BY} ${VERSION}`
    founding = bootstrapEntries(tools, { prng: seed }, cluster, settings.start.cluster, founder, now, actor, reason)
    entries = founding
    commit = toIndex(entries.length) // A single voter commits an entry by writing it.
  }
  const started = startKernel({
    self: identity.id,
    name: settings.name,
    version: VERSION,
    listen: advertise,
    seed,
    now,
    tools,
    hard: wal.restored.hard,
    snapshot,
    entries,
    commit,
    repair,
    knownPeers: directory.readPeers(),
    failureAges: readFailureAges(directory.path),
    quarantined: readQuarantine(directory),
    plan,
    leaseReads: settings.leaseReads,
    tracing,
    boot: directory.nextBoot()
  })
  if ('code' in started) throw new HivemindError(started)
  return { started, founding }
}

/** How the node joins: as its settings say, or again as a known member. Null when it does not have to join. */
function joinPlan(
  directory: DataDirectory,
  { start, name }: Pick<Settings, 'start' | 'name'>,
  listen: readonly string[]
): JoinPlan | null {
  const rejoin = readRejoin(directory)
  // A join that stopped because a peer sent wrong history is repeated with its token, which names the voters.
  const repeatsJoin = rejoin !== null && rejoin.avoid.length > 0 && start.type === 'join'
  if (rejoin !== null && !repeatsJoin)
    return { addresses: rejoin.peers, name, listen, version: VERSION, voter: false, token: null, avoid: rejoin.avoid }
  if (start.type !== 'join') return null
  const text = directory.readToken(start.tokenFile)
  const token = text === null ? null : decodeJoinToken(text)
  return {
    addresses: rejoin?.peers ?? start.peers,
    avoid: rejoin?.avoid ?? [],
    name,
    listen,
    version: VERSION,
    voter: start.voter,
    ...(start.replaces ? { replaces: true } : {}),
    ...(start.cluster !== undefined && { cluster: clusterId(start.cluster) }),
    token:
      token === null
        ? null
        : {
            id: token.id,
            secretHash: tokenProof(token.secret),
            cluster: token.cluster,
            voters: token.voters.map(nodeId)
          }
  }
}

/**
 * Write the first entries of a new cluster, and that this directory belongs to a member. This follows listening: when
 * the address is in use no cluster is created, and the directory can be used again.
 */
export async function persistMembership(
  directory: DataDirectory,
  wal: Wal,
  { started: { kernel }, founding }: BootstrappedNode
): Promise<void> {
  const { cluster, members } = kernel.control
  if (founding.length > 0)
    await wal.append({ hard: null, truncateFrom: null, entries: founding, commit: toIndex(founding.length) })
  if (members.has(kernel.self) && cluster !== null) directory.becomeMember(cluster.id, kernel.self)
}

/** Encoding and signatures for the kernel, which is pure and imports neither `wire` nor `net`. */
export const kernelTools = (identity: Identity): Tools => ({
  encodeEnvelope,
  decodeEnvelope: decodeWithoutPayload,
  signDigest: digest => ({ digest, signer: identity.id, signature: signBytes(identity, digestBytes(digest)) }),
  verifyDigest: ({ digest, signer, signature }) => verifySignature(signer, digestBytes(digest), signature),
  signAddresses: advertised => ({ advertised, signature: signBytes(identity, advertisedAddressBytes(advertised)) }),
  verifyAddresses: ({ advertised, signature }) =>
    verifySignature(advertised.member, advertisedAddressBytes(advertised), signature),
  verifyRequest,
  feed: {
    sign: (scope, contents) => signBytes(identity, signedContentsBytes(scope, contents)),
    verify: (scope, { contents, signature }) =>
      verifySignature(contents.origin, signedContentsBytes(scope, contents), signature)
  }
})
