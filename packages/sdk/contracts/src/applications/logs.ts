/** How the logs of an application are asked for, and what the nodes answer. Pure. */
import * as z from 'zod'

/** Tags of a replica that stay with its log. */
export const LOG_TAGS = { release: 'hivemind-release', appId: 'hivemind-app-id' } as const

const name = z.string().max(200)

/** The replicas that a request means. The deployer works it out, because only it knows the releases. */
const logSelection = z.strictObject({
  app: name,
  /** The ID of the application's resource, because a removed application may have had the same name. */
  appId: name.optional(),
  /** An empty list means all services. */
  services: z.array(name).max(256).default([]),
  /** It lacks `revisions` if the history no longer has the release. */
  release: z.strictObject({ number: z.int().min(1), revisions: z.array(name).max(256).optional() }).optional()
})

/** The input of a hypervisor's ask `app-logs`. */
export const logRequest = logSelection
  .extend({
    replica: name.optional(),
    /** Whether to include replicas that were removed. */
    former: z.boolean().default(false),
    /** Lines from `since` on, and before `until`. */
    since: z.iso.datetime().optional(),
    until: z.iso.datetime().optional(),
    /** Only this many of the last lines, for each replica. */
    tail: z.int().min(0).optional(),
    follow: z.boolean().default(false)
  })
  .refine(({ follow, until }) => !follow || until === undefined, 'expected either follow or until')
export type LogRequest = z.output<typeof logRequest>

/** The answer to the deployer's ask `app-logs`. Release 0.1.8 answers null if no hypervisor keeps logs. */
export interface LogPlaces {
  readonly selection: z.output<typeof logSelection>
  /** All hypervisors, since a node without replicas of these services may still have the logs of earlier ones. */
  readonly nodes: ReadonlyArray<{
    readonly on: string
    readonly name: string
    readonly reachable: boolean
    readonly hasReplicas: boolean
  }>
}

export interface LogLine {
  readonly service: string
  readonly replica: string
  /** The release during which the replica was made. */
  readonly release?: number
  /** In the form of `logTime`. */
  readonly time: string
  readonly text: string
  /** Set if the line was too long, and goes on in the replica's next one. */
  readonly partial?: true
}

/** With `follow`, this row separates the old lines from the new ones. It has the time of the node. */
export interface CaughtUp {
  readonly caughtUpAt: string
}
