/** The accepted differences from Docker. `npm run fix` writes this list into docs/reference/compose.md. */
import { readFileSync } from 'node:fs'
import type { Observations } from './observations.ts'

/** The texts are Markdown, with links from that page. */
export interface Difference {
  readonly what: string
  readonly why: string
  /** Our answer, if the suite observes the difference. */
  readonly observed?: Observations
}

export const DIFFERENCES: readonly Difference[] = [
  {
    what: 'In an update, new replicas start before the old ones stop.',
    why: `That way no request is lost, and a broken release is [rolled back](../how-to/releases.md#automatic-rollback).
      A service that writes to a volume or a host path stops first, as under Docker, unless that is
      [concurrent](../how-to/releases.md#services-with-volumes).`
  },
  {
    what: '`app restart` does not keep the files outside volumes.',
    why: 'It replaces the replicas as an update does, so that the service stays available. It is refused if it would delete [data](#data-outside-volumes).',
    observed: { 'update: the command restart keeps files outside volumes': 'no' }
  },
  {
    what: 'An unchanged file does not run its jobs again.',
    why: `Applying the same file changes nothing, so a script can safely repeat the command. A
      [job](../how-to/releases.md#database-migrations) runs when it or a service that depends on it has changed.`,
    observed: { 'update: an unchanged file runs a job again': 'no' }
  },
  {
    what: 'A service without `restart` is restarted when it fails.',
    why: `A cluster runs unattended, and should recover from a crash. Write \`restart: "no"\` for the default of Docker.
      For a [healthy server](../concepts/healing.md#a-replica-crashes), exit code 0 is a failure too, unless you write
      \`restart: on-failure\`.`,
    observed: { 'exit codes: a failure without restart': 'restarted' }
  },
  {
    what: 'A replica that was healthy and has become unhealthy is restarted, and then replaced.',
    why: `Docker only marks it, and a hung service would need a manual restart. \`restart: "no"\` turns
      [healing](../concepts/healing.md) off. Healing needs a quorum.`
  },
  {
    what: 'The first health check runs before `interval` if an exposed port accepts connections.',
    why: 'A rollout would otherwise wait for a whole interval, by default 30 seconds, for each service that is ready.',
    observed: { 'health: the first check waits for interval, with EXPOSE': 'no' }
  },
  {
    what: 'A container without `pids_limit` may have 16,384 processes and threads.',
    why: 'One service must not use up the processes of a node that others share. An admin can allow more.',
    observed: { 'limits: processes by default': '16384' }
  },
  {
    what: 'What a service writes to a mounted folder of the project does not reach the project.',
    why: 'The project is on your machine, so each replica gets a [copy](#data-outside-volumes).',
    observed: { 'mounts: a write reaches the project': 'no' }
  },
  {
    what: 'Mounted files of the project belong to root, and all users can read them.',
    why: `Owners and modes differ between checkouts, and the same commit should make the same release. Use \`secrets\`
      with \`uid\` and \`mode\` for a private file.`,
    observed: { 'mounts: owner and mode of a file of the project': '0:0 644' }
  },
  {
    what: 'A port on 127.0.0.1 is not published.',
    why: `A cluster has no single machine that this address could mean. Services reach each other's
      [ports](#ports) anyway.`,
    observed: { 'ports: on 127.0.0.1': 'closed' }
  },
  {
    what: 'In an image that buildah 1.28 builds, `SHELL` does not apply to `CMD`.',
    why: `This is a difference of the builder, whose image hivemind runs as it is. Write \`CMD\` as a list, or use
      \`apply --builder docker\`.`,
    observed: { 'image: ENTRYPOINT, and CMD with SHELL': '[/probes/built.sh][/bin/sh][-c][in shell form]' }
  },
  {
    what: 'A passing health check does not count while an entry point runs a temporary server.',
    why: 'A migration would otherwise start before its database ' + '[accepts connections](#health-checks).'
  },
  {
    what:
      '[Addresses change](../how-to/releases.md#how-a-zero-downtime-rollout-works) with each update, ' +
      'unless the service stops first.',
    why: 'Old and new replicas run at the same time. Docker promises no address either, but often reuses one.'
  },
  {
    what: 'Short names of other machines [do not resolve](../how-to/guest-networks.md#the-resolver-of-a-replica).',
    why: 'The name of a service that is down should not lead to another machine. Write the whole name.'
  },
  {
    what: 'Published ports admit only private networks, unless the service is [`public`](#x-hivemind).',
    why: 'A file that was written for a laptop should not open its database to the internet.'
  },
  {
    what: 'Networks have a [smaller MTU](../how-to/guest-networks.md#encryption) than their node.',
    why: 'Their packets travel between the nodes in a tunnel.'
  },
  {
    what: 'A container cannot open `AF_ALG` sockets, or any with [`socketcall(2)`](../how-to/containers.md#limits-of-containers).',
    why: 'Few programs need them, and they expose more of the kernel that all services of a node share.'
  },
  {
    what: 'In commands, underscores in service names become hyphens, and names over 40 characters are shortened.',
    why: 'The name becomes part of host names. Other services also find the service under its name in the file.'
  },
  {
    what: 'Unquoted shell operators in a command are refused.',
    why: 'No shell reads the command, so they would be passed on as arguments. Use `sh -c`.'
  },
  {
    what: 'Continuation lines of quoted or bracketed YAML values must be indented more than their key.',
    why: 'YAML 1.2 requires that, and the parser of Docker Compose is more lenient.'
  },
  {
    what: 'Values such as `2020-01-01` or `1_000` stay as written.',
    why: 'In YAML 1.2 they are text, and neither a date nor a number.'
  },
  {
    what: 'Parent folders are not searched for the file.',
    why: 'A command in the wrong folder should not deploy another application.'
  }
]

/** Our answers where they are not those of Docker. */
export const DIFFERING: Observations = Object.fromEntries(
  DIFFERENCES.flatMap(({ observed = {} }) => Object.entries(observed))
)

export const RECORDED = JSON.parse(readFileSync(new URL('recorded.json', import.meta.url), 'utf8')) as {
  readonly engine: string
  readonly observations: Observations
}
