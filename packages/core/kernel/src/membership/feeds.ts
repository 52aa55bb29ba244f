/**
 * Feeds of facts that members publish: host facts, and one feed for each topic of their roles.
 *
 * Pure. Voters and learners are the replicas of host facts. The replicas of a topic are they, and the holders of roles
 * that watch it.
 */
import { fingerprint, LIMITS, type NodeId, prng } from '@hivemind/base'
import { fenceOf, type Role } from '@hivemind/control'
import { type Feed, type Input as FeedInput, type FeedMessage, type Publication, start, step } from '@hivemind/feed'
import { membersOf } from '@hivemind/raft'
import { appliedConfiguration } from '../consensus/applied-configuration.ts'
import { type Effects, note } from '../effect.ts'
import type { Kernel } from '../state.ts'
import { countRefusedFrame } from './peer-authorization.ts'

/** The topic of host facts: name, operating system, processors, memory, disks and networks. */
export const HOST_FACTS = 'host'

/** A publisher keeps a connection to so many replicas of its topic. Facts that reach one replica reach all. */
const TOPIC_REPLICAS = 3

export const noTopics = (): Pick<Kernel, 'topics' | 'topicPeers' | 'topicsRevision'> => ({
  topics: new Map(),
  topicPeers: new Set(),
  topicsRevision: 0
})

export function stepFeed(kernel: Kernel, one: Feed, input: FeedInput, effects: Effects): void {
  const { topic } = one
  for (const effect of step(one, input)) {
    switch (effect.type) {
      case 'send':
        effects.push({
          type: 'send',
          lane: 'early',
          to: effect.to,
          framed: { protocol: 'feed', topic, message: effect.message }
        })
        break
      case 'unheard':
        countRefusedFrame(kernel, `feed-${effect.reason}`)
        break
      case 'refused': {
        const { code, message } = effect.error
        effects.push(note('warn', 'facts of this node cannot be published', { topic, code, reason: message }))
        break
      }
      case 'outbid': {
        const fields = { topic, boot: effect.boot }
        const message = 'a later start of this node has published facts; its data may be a copy or a restored backup'
        effects.push(note('warn', message, fields))
        break
      }
      case 'changed':
        if (topic !== HOST_FACTS) kernel.topicsRevision++
    }
  }
}

export function stepAllFeeds(kernel: Kernel, input: FeedInput, effects: Effects): void {
  stepFeed(kernel, kernel.feed, input, effects)
  for (const one of kernel.topics.values()) stepFeed(kernel, one, input, effects)
}

/** A message of an unknown topic is ignored: this node may not have applied the entry yet that involves it. */
export function handleFeedMessage(
  kernel: Kernel,
  from: NodeId,
  topic: string,
  message: FeedMessage,
  effects: Effects
): void {
  const one = topic === kernel.feed.topic ? kernel.feed : kernel.topics.get(topic)
  if (one === undefined) return countRefusedFrame(kernel, 'feed-topic')
  stepFeed(kernel, one, { type: 'message', from, message }, effects)
}

/** Publish facts of this node. Ignored while the log does not have it as a publisher of the topic. */
export function publish(kernel: Kernel, topic: string, facts: readonly Publication[], effects: Effects): void {
  const one = topic === kernel.feed.topic ? kernel.feed : kernel.topics.get(topic)
  if (one === undefined) return countRefusedFrame(kernel, 'feed-topic')
  stepFeed(kernel, one, { type: 'publish', facts, at: kernel.now }, effects)
}

/** Members or roles changed: tell the feeds their members and replicas. */
export function updateFeedMembers(kernel: Kernel, effects: Effects): void {
  const { cluster, members } = kernel.control
  if (cluster === null || !members.has(kernel.self)) return
  const replicas = new Set(membersOf(appliedConfiguration(kernel.control)))
  stepFeed(
    kernel,
    kernel.feed,
    { type: 'members', cluster: cluster.id, members: new Set(members.keys()), replicas },
    effects
  )
  for (const [topic, { publishers, replicas, bytesMax }] of topicNodes(kernel)) {
    const one = kernel.topics.get(topic)
    if (one === undefined) continue
    const members = new Set([...replicas, ...publishers])
    stepFeed(kernel, one, { type: 'members', cluster: cluster.id, members, replicas, bytesMax }, effects)
  }
}

interface TopicNodes {
  readonly publishers: ReadonlySet<NodeId>
  readonly replicas: ReadonlySet<NodeId>
  readonly bytesMax: number
}

/**
 * All topics of enabled roles. Topics of disabled ones have no publishers and replicas any more. Voters are replicas as
 * well, so that facts survive the only node that watches them.
 */
function topicNodes({ control, topics }: Kernel): ReadonlyMap<string, TopicNodes> {
  const roles = [...control.roles.values()]
  const named = new Set(roles.flatMap(({ watches, publishes }) => [...(watches.feeds ?? []), ...(publishes ?? [])]))
  const voters = membersOf(appliedConfiguration(control))
  const holdersOf = (matches: (role: Role) => boolean): ReadonlySet<NodeId> => {
    const matching = roles.filter(matches)
    return new Set(
      [...control.members.keys()].filter(id => matching.some(role => fenceOf(control, role.id, id) !== null))
    )
  }
  return new Map(
    [...new Set([...topics.keys(), ...named])].map(topic => [
      topic,
      {
        publishers: holdersOf(({ publishes }) => publishes?.includes(topic) === true),
        replicas: new Set([
          ...holdersOf(({ watches }) => watches.feeds?.includes(topic) === true),
          ...(named.has(topic) ? voters : [])
        ]),
        bytesMax: Math.max(LIMITS.feedBytesMax, ...roles.map(({ feedKiB }) => (feedKiB?.[topic] ?? 0) * 1_024))
      }
    ])
  )
}

/**
 * Roles or members changed: start the feeds that this node publishes or replicates, and choose the replicas that it
 * keeps a connection to. A feed is kept until the process ends, so that its sequence numbers keep rising.
 *
 * @returns whether these replicas changed
 */
export function updateTopics(kernel: Kernel): boolean {
  const { self, boot, topics, tools, topicPeers } = kernel
  const chosen = new Set<NodeId>()
  for (const [topic, { publishers, replicas }] of topicNodes(kernel)) {
    if (!publishers.has(self) && !replicas.has(self)) continue
    if (!topics.has(topic)) {
      const seed = prng(kernel.prng ^ fingerprint(topic).low)
      const feed = start({ self, topic, boot, seed, tools: tools.feed })
      for (const peer of kernel.open) feed.open.add(peer)
      topics.set(topic, feed)
    }
    const others = [...replicas].filter(id => id !== self)
    for (const id of replicas.has(self) ? others : chooseReplicas(self, others)) chosen.add(id)
  }
  kernel.topicPeers = chosen
  return chosen.size !== topicPeers.size || [...chosen].some(id => !topicPeers.has(id))
}

/** By rendezvous hash: each publisher has others, and keeps them when replicas are added or removed. */
const chooseReplicas = (self: NodeId, replicas: readonly NodeId[]): readonly NodeId[] =>
  replicas
    .map(id => ({ id, weight: fingerprint([self, id]).low }))
    .sort((one, other) => other.weight - one.weight)
    .slice(0, TOPIC_REPLICAS)
    .map(({ id }) => id)
