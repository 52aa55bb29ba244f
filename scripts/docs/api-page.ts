/** Makes docs/reference/api.md from the paths, permissions and contract of the API. Pure. */
import type { RouteName } from '@hivemind/api'
import { contract, problem, type RouteContract } from '@hivemind/api/contract'
import { API_LIMITS, API_TIMES, isOpenToDeployers, PATHS, permissionOf } from '@hivemind/api/internal'
import { code, page, table } from './markdown.ts'

const INTRODUCTION = `# HTTP API

<!-- Made by \`npm run docs -- --fix\` from packages/sdk/api/src and scripts/docs/api-page.ts; edit there. -->

Every agent serves this API, and the command line and the web console use it. \`GET /v1/openapi.json\` returns an
OpenAPI 3.1 document with the parameters, bodies and responses of all [routes](#routes).

## The client for TypeScript

No registry has \`@hivemind/api\`, so install the [tarball of a release](../how-to/install.md) with
\`npm install ./hivemind-api-VERSION.tgz\`. It has its types, and the [examples](../../examples/README.md) use it.

\`\`\`ts
import { connect } from '@hivemind/api'

const client = connect({ addr: 'unix:///var/lib/hivemind/agent.sock' })
await client.log.append({ type: 'deploy.done', payload: { version: 42 } })
\`\`\`

## Authentication

On a node, use the Unix socket in the data directory. It needs no token: anyone who opens it is an admin on that node.
A node that does not vote can change only what concerns itself, unless the call has a token that permits more.

\`\`\`sh
curl --unix-socket /var/lib/hivemind/agent.sock http://agent/v1/status
\`\`\`

From another machine, use the [HTTPS port](ports.md) and an [access token](../how-to/access.md).
The certificate that an agent
makes for itself has the name \`hivemind\`.

\`\`\`sh
hivemind agent https on
hivemind agent https --pem > hivemind.pem
hivemind access-token create reader --permission viewer > token
curl --cacert hivemind.pem --connect-to hivemind:7443:10.0.0.1:7443 \\
  -H "Authorization: Bearer $(cat token)" https://hivemind:7443/v1/status
\`\`\`

A [producer's token](security.md#producers) can only call \`POST /v1/log\`. A request with a type that the token does not
name gets \`HIVE_API_FORBIDDEN\`, and appends nothing. The \`meta\` of its responses is always the same.

Networks that you name with \`hivemind agent https on --monitors NETWORKS\` need no token for \`/metrics\`, \`/healthz\`
and the routes under \`/v1/prometheus\`.

## Requests and responses

Send bodies as \`application/json\`, up to ${API_LIMITS.bodyBytesMax / 2 ** 20} MiB and
${API_LIMITS.bodyValuesMax.toLocaleString('en')} JSON values. Each object, list and scalar counts as one value.
An append to the log may have ${API_LIMITS.appendValuesMax.toLocaleString('en')}, within the
[limits of each event](../how-to/events.md#limits).
A larger request gets \`HIVE_API_TOO_LARGE\`, and a token that exceeds its
[budget of pending calls](security.md#work-in-progress-and-rates) gets \`HIVE_BUSY\`.

A JSON response has \`apiVersion\`,
\`kind\`, the result in \`item\` or \`items\`, and \`meta\`. \`meta.stale\` is true if the data may be out of date, and
\`meta.ageMs\` says how old it is. The agent then has no recent contact with a leader, or it is
[behind](../concepts/cluster.md#a-node-that-is-behind), which \`meta.behind\` tells. Health checks, the routes for Prometheus and the OpenAPI
document have formats of their own.

| request header | meaning |
|---|---|
| \`hivemind-deadline-ms\` | How many milliseconds the client will wait for the response. |
| \`hivemind-read-only\` | Limits the call to what a viewer may do. |
| \`x-request-id\` | Identifies the call in the agent's log. The response has this header too. |`

const ERRORS = `## Errors

An error is a document of the type \`application/problem+json\` (RFC 9457).
[errors.md](../errors.md) lists every code with
its HTTP status.`

/** For the fields whose schema has no description. */
const ERROR_FIELDS: Readonly<Record<string, string>> = {
  status: 'The HTTP status.',
  code: 'A stable name such as `HIVE_NOT_FOUND`. Programs should test this field.',
  changed: '`no` if nothing was changed, or `unknown` if the write may have happened.',
  retry: '`yes` if the same request can succeed later, otherwise `no`.',
  requestId: 'Identifies the call in the log of the agent.'
}

const STREAMS = `## Streams

These routes can stream their response. An agent serves up to ${API_LIMITS.streamsMax.toLocaleString('en')} streams at a
time.`

const EVENTS = `Server-sent events (\`text/event-stream\`) carry JSON in \`data\`. Even an idle stream sends data every
${API_TIMES.heartbeatMs / 1_000} seconds.

An agent keeps at most 32 MiB for clients that have stopped reading a stream of \`/v1/log/follow\` or a large answer.
Beyond that, it closes the connection that has stalled longest. Reconnect with \`Last-Event-ID\`, as \`EventSource\`
and \`@hivemind/api\` do, and no entry is lost. A page of \`GET /v1/log\` or of a search ends after about 8 MiB, and
says where to continue.

\`GET /v1/tunnel\` is the WebSocket of a [tunnel](../../packages/sdk/system/src/tunnel/README.md).
It has the permission of the ask that it
carries, and is closed to web pages.

A program that makes many calls can upgrade a connection with \`GET /v1/calls\` and \`Upgrade: hivemind-calls\`. It then
sends one call on each line, named by its \`operationId\` in the OpenAPI document, and gets the answers in any order. A
failed call has \`problem\` in place of \`answer\`. Streams and \`/metrics\` are not available this way.

\`\`\`text
> {"id":1,"call":"log-append","deadlineMs":5000,"body":{"events":[{"type":"x","payload":1}]}}
< {"id":1,"status":200,"answer":{"kind":"AppendResultList",…}}
\`\`\``

const LOG = `## Following the log

\`GET /v1/log/follow\` streams the entries on the disk of this agent, in order. A reader that stores its place should
ask for *positions*. A position is opaque text that names an entry together with its history.

| query | meaning |
|---|---|
| \`positions=true\` | Event IDs are positions instead of indexes, and each entry has a \`position\`. |
| \`after=POSITION\` | Continue after this position. It implies \`positions=true\`. |
| \`from=INDEX\` | Begin at this index. Without \`from\` or \`after\`, the stream has only new entries. |
| \`type=A,B\` | Send only entries of these types. |

The header \`Last-Event-ID\` takes an index or a position, and has priority over \`from\` and \`after\`.

| event | data | meaning |
|---|---|---|
| \`start\` | \`next\`, \`position\` | The first index, and with positions the position before it. |
| \`entry\` | the entry | It has taken effect, unless it has an \`outcome\`. |
| \`progress\` | \`index\`, \`position\` | The filter has dropped the entries up to here. Store this position too. |
| \`status\` | \`stale\`, \`ageMs\`, \`behind\` | While \`stale\` is true, the node is cut off, full or behind, so entries may be late. |

\`progress\` comes at most once a second. \`status\` comes within five seconds of a change, is repeated while the node
is cut off, and follows \`start\` in a stream with positions.
If the entry before \`from\` does not exist yet, \`start\` has no position, and a \`progress\` brings it later.
In \`@hivemind/api\`, \`log.follow\` has the options \`after\`,
\`types\`, \`onProgress\` and \`onStatus\`, and reconnects with its last position.

The log also contains entries that changed nothing. Streams, pages and searches mark them. An export does not, so that
it is the same on every node.

| \`outcome\` | meaning |
|---|---|
| \`refused\` | The entry was refused when it was applied, like the event of a role's former holder. Skip it. |
| \`repeated\` | The command was sent again, and an earlier entry has had its effect. Skip it. |
| \`unknown\` | This node has no record of it, and has got none from a voter. Releases before 0.1.6 kept none. |

A node remembers up to 80,000 separate ranges of such entries. Beyond that, the oldest entries become \`unknown\`.

A reader that cannot continue gets the status 410:

- \`HIVE_LOG_COMPACTED\`: this node has dropped the entries. Ask a node that keeps more, or read the present state and
  follow from there.
- \`HIVE_LOG_HISTORY_LOST\`: a restore or a recovery has dropped entries that the reader has seen. With an index, the
  agent can tell this only while the new log is shorter. With a position, it can tell while it has that index.

A position beyond the end of this node's log needs a quorum, because the node may just be behind.

## Appending exactly once

\`POST /v1/log\` takes a \`session\` and a \`sequence\` beside its \`events\`. Choose a random session when your program
starts, and number its events from 1;
\`sequence\` is the number of the request's first event. If a response is lost, send the
same request again to any node. It returns the first results, and appends nothing twice.

\`\`\`json
{"session":"8f1c52d07a9e","sequence":1,"events":[{"type":"shop.ordered","payload":{"cents":950}}]}
\`\`\`

Each event has its own result, \`appended\` or \`refused\`. The status is 200 if all were appended, and 422 if only some
were. If all were refused, it is the status of the first error. A number that was
used for another type or payload gets \`HIVE_SESSION_REUSED\`, if the node still has that entry. One that is too old for
the session to remember gets \`HIVE_SESSION_FORGOTTEN\`. If the node no longer has the entry, the result is \`appended\`
with \`"unverified":true\`. That is a success only if you have sent the event before.

After either error, choose a new session for the events that you have not sent yet, because
[somebody else may have used yours](security.md#sessions-of-appends). Keep the old session for any event whose outcome
is unknown. \`@hivemind/api\` and \`hivemind log append\` do this for you.

A request has at most ${API_LIMITS.batchEventsMax} events. While [the voters' disks are nearly
full](../how-to/disk-space.md#the-voters-are-nearly-full), it fails as a whole with the status 507.`

const ROUTES = `## Routes

The table shows the lowest [permission](../how-to/access.md) for each route.
An admin may do all that an operator may, and an
operator all that a viewer may. Some calls need more because of their content, such as a write to a
[field that only admins set](kinds.md), or a [command of a role](cli.md) that is for admins.`

function permissionText(route: RouteName): string {
  const needed = permissionOf(route)
  if (route === 'log-append') return `${needed} or producer`
  return needed !== 'none' && isOpenToDeployers(route) ? `${needed} or deployer` : needed
}

export function apiPage(): string {
  const routes = (Object.keys(PATHS) as RouteName[]).map(name => ({
    ...PATHS[name],
    ...(contract[name] as RouteContract),
    permission: permissionText(name)
  }))
  const fields = Object.entries(problem.shape).map(([name, { description }]) => [
    code(name),
    description ?? ERROR_FIELDS[name] ?? ''
  ])
  const streams = routes.flatMap(({ method, path, stream }) =>
    stream === undefined
      ? []
      : [[code(`${method} ${path}`), code(stream.media), stream.when === 'always' ? 'always' : 'if `Accept` names it']]
  )
  return page(
    INTRODUCTION,
    ERRORS,
    table(['field', 'meaning'], fields),
    STREAMS,
    table(['route', 'media type', 'when'], streams),
    EVENTS,
    LOG,
    ROUTES,
    table(
      ['method', 'path', 'permission', 'summary'],
      routes.map(({ method, path, permission, about }) => [method, code(path), permission, about])
    )
  )
}
