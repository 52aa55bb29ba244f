/** Enabled roles, their holders, and their state on this node. */
import * as z from 'zod'
import { roleName, settings, source } from '../requests/roles.ts'
import { problem, written } from './envelope.ts'
import { count, index, milliseconds, nodeId, time } from './primitive.ts'

const words = z.array(z.string())

export const roleHere = z.object({
  state: z.enum(['starting', 'working', 'ready', 'failing', 'waiting', 'suspended', 'stopping', 'refused']),
  pid: z.int().nullable(),
  asleep: z.boolean().optional().meta({ description: 'It has nothing to do, and has no process until it has.' }),
  fence: index.nullable(),
  crashes: count.meta({ description: 'Consecutive exits of its process within a minute of their start.' }),
  lastEnd: z.string(),
  againMs: milliseconds.nullable().meta({
    description: 'Time until the next start; null if it is running or should not run.'
  }),
  reconciledIndex: index.meta({ description: 'Applied index of the last state that the role has reconciled.' }),
  reconcilingMs: milliseconds.default(0).meta({
    description: 'How long the role has been working on the present state; 0 if it has finished.'
  }),
  problem: z.string(),
  report: z.string().meta({ description: 'Status text of the role.' }),
  rssBytes: count,
  revision: count.optional().meta({ description: 'The revision of the role that its process runs.' }),
  missingPackages: words.default([]).meta({ description: 'System packages that it needs and the node lacks.' }),
  missingSecrets: words.default([]).meta({ description: 'Secrets that it asked for and did not get.' }),
  words: words.meta({ description: 'The latest lines of output.' })
}).meta({ id: 'RoleHere' })
export type RoleHere = z.output<typeof roleHere>

export const roleUpdate = z.object({
  version: z.string(),
  source,
  revision: z.int().min(1).meta({ description: 'The new revision.' }),
  done: count.meta({ description: 'Holders with the new version.' }),
  left: count.meta({ description: 'Reachable holders that do not have it yet.' }),
  turn: z.string().nullable().meta({ description: 'Name of the member that is updating.' }),
  failed: z.object({ member: z.string(), problem: z.string() }).nullable()
    .meta({ description: 'Where the update failed. It is stopped until it is resumed or aborted.' })
}).meta({ id: 'RoleUpdate' })
export type RoleUpdate = z.output<typeof roleUpdate>

export const role = z.object({
  name: roleName,
  version: z.string(),
  source,
  holders: z.int().min(0).meta({ description: 'Number of holders; 0 for all members.' }),
  members: words.meta({ description: 'Members that may run it; empty for all, or for those with the tags of `selector`.' }),
  selector: z.string().nullable().default(null).meta({
    description: 'Tags of members that may run it, also of those that join later; null for none.'
  }),
  user: z.string().nullable().default(null).meta({
    description: 'Account to run as; null for the account of the agent.'
  }),
  performs: words,
  requires: words,
  observes: words.default([]).meta({ description: 'Resource kinds that it observes.' }),
  bootstrapRequires: words,
  unmet: words.meta({ description: 'Required capabilities that no reachable member provides.' }),
  degraded: z.enum(['continue', 'stop']),
  config: settings,
  actions: z.array(z.object({
    name: z.string(), about: z.string(), repeatable: z.boolean(),
    needs: z.literal('admin').optional().meta({ description: 'Absent if operators may run it.' })
  }))
    .meta({ description: 'Actions for tasks.' }),
  templates: z.array(z.object({
    name: z.string(), about: z.string(), multiplicity: count, opens: words, managed: z.boolean()
  })).meta({ description: 'Templates for processes.' }),
  code: z.object({
    bytes: count.meta({ description: 'Size of its archive on this node; 0 if it is not here.' }),
    storedBytes: count.meta({ description: 'Size of all archives on this node.' })
  }).nullable().default(null).meta({ description: 'Its code, if that is distributed in an archive.' }),
  kinds: z.array(z.object({
    name: z.string(), fields: words,
    alike: z.boolean().meta({ description: 'Whether the current schema matches this version of the role.' })
  })).default([]).meta({ description: 'Resource kinds that it defines.' }),
  revision: z.int().min(1),
  update: roleUpdate.nullable().default(null).meta({ description: 'The rolling update in progress, if any.' }),
  previous: z.object({ version: z.string(), source, config: settings }).nullable().default(null)
    .meta({ description: 'The version before, if its code is kept.' }),
  changedIndex: index,
  changedAt: time,
  holding: z.array(z.object({
    id: nodeId, name: z.string(), fence: index, reachable: z.boolean()
  })).meta({ description: 'Its holders, at most 100.' }),
  holdingCount: count.meta({ description: 'Number of reachable holders.' }),
  here: roleHere.nullable().meta({ description: 'Its state on this node; null if it does not run here.' })
}).meta({ id: 'Role' })
export type Role = z.output<typeof role>
export const described = z.object({
  name: roleName,
  version: z.string(),
  enabled: z.string().meta({ description: 'The enabled version.' }),
  fits: z.boolean().meta({ description: 'Whether this code can run in place of the enabled version.' }),
  differs: words.meta({ description: 'Fields of the manifest that differ from the enabled version.' }),
  undeclared: words.optional().meta({ description: 'Asks and actions that do not say who may use them.' })
}).meta({ id: 'RoleDescribed' })
export const roleWritten = written
  .extend({ role: z.object({
    name: z.string(), version: z.string(), revision: z.int().min(0),
    selector: z.string().optional().meta({
      description: 'The selector that it keeps. Absent when it was applied to the present members only.'
    }),
    config: settings.optional().meta({ description: 'Its settings with their defaults, when they were written.' }),
    companion: z.string().optional().meta({ description: 'A role that it needs, and that was enabled with it.' }),
    adopts: words.optional().meta({ description: 'Kinds whose schema was defined by an operator, and is now its own.' })
  }) })
  .meta({ id: 'RoleWritten' })
export const codeReceived = z.object({
  sha256: z.string(), bytes: count, received: count.meta({ description: 'Bytes that this agent has.' })
}).meta({ id: 'RoleCodeReceived' })
export const codeShared = z.object({
  sha256: z.string(),
  bytes: count,
  enough: z.boolean().meta({ description: 'Whether a majority of the voters has all of it.' }),
  copies: z.array(z.object({ name: z.string(), received: count, problem: z.string() }))
    .meta({ description: 'What each voter has.' })
}).meta({ id: 'RoleCodeShared' })
export type RoleCodeShared = z.output<typeof codeShared>
const lastWrite = written.optional().meta({ description: 'The last entry that the role has written for the request.' })
/** An answer, or a value of a streamed one; `problem` instead if there is none. */
export const roleAnswerRow = z.object({
  node: z.string().meta({ description: 'Name of the member that answers.' }),
  value: z.json().optional(),
  written: lastWrite,
  problem: problem.optional()
}).meta({ id: 'RoleAnswerRow' })
export type RoleAnswerRow = z.output<typeof roleAnswerRow>

export const roleAnswer = z.object({
  role: roleName,
  ask: z.string(),
  answer: z.json().meta({ description: 'The answer; a list of its values if it is streamed; null with `on=all`.' }),
  node: z.string().optional().meta({ description: 'Name of the member that answered.' }),
  written: lastWrite,
  fromLog: z.boolean().optional().meta({ description: 'True if no holder has answered: this is what the log says.' }),
  answers: z.array(roleAnswerRow).optional().meta({ description: 'The answers of all holders, with `on=all`.' })
}).meta({ id: 'RoleAnswer' })
export type RoleAnswer = z.output<typeof roleAnswer>

/** A role on one of its nodes. */
export const roleNode = z.object({
  node: z.string().meta({ description: 'Name of the member.' }),
  here: roleHere.nullable().meta({ description: 'Its state there; null if it does not run.' }),
  programs: z.array(z.object({ name: z.string(), lines: z.array(z.string()) })).optional()
    .meta({ description: 'The latest output of the programs that the role runs there.' }),
  problem: z.string().optional().meta({ description: 'Why the member did not answer.' })
}).meta({ id: 'RoleNode' })
export type RoleNode = z.output<typeof roleNode>

export const roleFacts = z.object({
  topic: z.string(),
  node: z.string().meta({ description: 'Name of the member that publishes them.' }),
  at: time.nullable().meta({ description: 'When it published them, by its clock; null if it publishes none.' }),
  ageMs: milliseconds.nullable(),
  facts: z.record(z.string(), z.json()),
  problem: z.string().optional().meta({ description: 'Why the member did not answer.' })
}).meta({ id: 'RoleFacts' })
export type RoleFacts = z.output<typeof roleFacts>

const askRight = z.enum(['viewer', 'operator', 'admin', 'root'])
  .meta({ description: 'root: only root on the node that answers.' })
const askPermission = z.object({
  needs: askRight,
  ownNode: z.boolean().optional().meta({ description: 'Whether root on any node may send it to that node.' }),
  stricter: z.object({ needs: askRight, about: z.string() }).optional().meta({ description: 'Input that needs more.' }),
  scoped: z.object({ grant: z.string().optional() }).optional()
    .meta({ description: 'Present if a deployer may send it within its scope, with the grant that it needs.' })
})
export type AskPermission = z.output<typeof askPermission>

export const roleCommands = z.object({
  role: roleName,
  commands: z.array(z.object({
    name: z.string(), about: z.string(), details: z.string().optional(), examples: words,
    ask: z.string().meta({ description: 'The request that it sends to the role.' }),
    reads: z.boolean().meta({ description: 'Whether read access is enough.' }),
    permission: askPermission.optional().meta({ description: 'Who may use it; absent if its role does not say.' }),
    fields: z.array(z.object({
      name: z.string(), about: z.string(), kind: z.enum(['flag', 'text', 'number', 'list', 'file', 'path', 'json']),
      required: z.boolean(), choices: words.optional(), default: z.string().optional(),
      option: z.string().optional().meta({ description: 'Name of the option. By default it follows from `name`.' }),
      short: z.string().optional().meta({ description: 'One letter for the option.' }),
      pairs: z.boolean().optional().meta({ description: 'An object of texts, which can be given as KEY=VALUE.' }),
      numbers: z.boolean().optional().meta({ description: 'A list of numbers, which can be given with commas.' }),
      split: z.boolean().optional().meta({ description: 'False for a list that is not split at commas.' }),
      join: z.string().optional().meta({ description: 'What joins the values of a text that may be repeated.' })
    })).meta({ description: 'Options and arguments: the fields of its input.' }),
    arguments: words.meta({ description: 'Fields that are given without their names, in this order.' }),
    columns: words.meta({ description: 'Fields of the answer for a table; empty for JSON.' }),
    problems: z.string().optional().meta({ description: 'Field of the answer with a list of what was refused.' }),
    format: z.enum(['json', 'fields', 'lines']).optional()
      .meta({ description: 'How an answer without columns is shown.' }),
    notes: z.string().optional().meta({ description: 'Field of the answer with sentences to print below it.' }),
    confirm: z.string().optional().meta({ description: 'What it destroys; on a terminal the command asks first.' }),
    dryRun: z.boolean().optional().meta({ description: 'Whether its request can be tried without an effect.' }),
    fromLog: z.boolean().optional().meta({ description: 'Whether it works while no holder answers.' }),
    next: z.object({ role: roleName, ask: z.string(), reads: z.boolean() }).optional().meta({
      description: 'Request to another role, whose input is the answer. Its field `on` names the node to ask.'
    }),
    terminal: z.object({ input: z.string() }).optional().meta({
      description: 'The answer is a terminal: request for what the user types.'
    }),
    pipe: z.object({ input: z.string() }).optional().meta({
      description: 'The answer is a program: request for its stdin.'
    }),
    explain: z.object({ role: roleName, ask: z.string() }).optional().meta({
      description: 'Query whose lines say why it has failed. Its input is the field `explain` of a streamed value.'
    })
  })),
  problem: z.string().optional().meta({ description: 'Why its commands are unknown: it may be starting or moving.' })
}).meta({ id: 'RoleCommands' })
export type RoleCommands = z.output<typeof roleCommands>
