/** The route for `hivemind why`, which explains what is wrong with an object and how the object reached its state. */
import * as z from 'zod'
import { list } from '../../schemas/envelope.ts'
import { index, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { clusterProblem, endedProblem } from './problems.ts'

const story = z
  .object({
    steps: z
      .array(
        z.object({
          text: z.string().meta({ description: 'A human-readable sentence. Its wording may change.' }),
          index: index.meta({ description: 'The log entry that it describes.' }),
          at: time
        })
      )
      .meta({ description: 'A change to the object, followed by its causes.' }),
    origin: z.object({
      type: z.enum(['person', 'measurement', 'unknown']).meta({ description: 'A token counts as a person.' }),
      name: z.string().meta({ description: 'The actor of the last step without its node: `person:ann`, `role:fleet`.' })
    })
  })
  .meta({ id: 'Story' })
export type Story = z.output<typeof story>

const cause = clusterProblem
  .pick({ object: true, severity: true, cause: true, remedy: true, steps: true })
  .extend({
    type: z
      .string()
      .meta({ description: 'The problem type; or missing, halted or silent for a state that is not a problem.' }),
    since: time.optional(),
    nodes: clusterProblem.shape.nodes.optional(),
    nodeCount: clusterProblem.shape.nodeCount.optional(),
    path: z.array(z.string()).meta({ description: 'The chain of dependencies from the queried object to this cause.' })
  })
  .meta({ id: 'Cause' })
export type Cause = z.output<typeof cause>

const explanation = z
  .object({
    object: z.string().meta({ description: 'KIND/NAME, or node/NAME.' }),
    exists: z.boolean(),
    causes: z
      .array(cause)
      .optional()
      .meta({ description: 'Current problems of the object and its dependencies, root cause first.' }),
    leads: z.array(story).optional().meta({ description: 'Changes to its dependencies just before the first cause.' }),
    ended: z.array(endedProblem).optional().meta({
      description: 'The last five problems of the object and its dependencies that ended within the last day.'
    }),
    stories: z.array(story).meta({ description: 'Its latest changes, the newest first, and then its creation.' }),
    notes: z.array(z.string()).meta({ description: 'Notes about missing information.' })
  })
  .meta({ id: 'Explanation' })
export type Explanation = z.output<typeof explanation>

export const routes = {
  why: {
    about: 'Explain what is wrong with each object of that name and how it reached its state, even if it was removed.',
    method: 'GET',
    path: '/v1/why',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({
      object: z.string().min(1).max(256).meta({ description: 'NAME, KIND/NAME, node/NAME, or an ID.' }),
      zone: z.string().max(64).optional().meta({ description: 'IANA time zone of the sentences. The default is UTC.' })
    }),
    response: list('ExplanationList', explanation),
    errors: [...LEADER_ERRORS, 'HIVE_LOG_COMPACTED', 'HIVE_NOT_FOUND', 'HIVE_API_NOT_KNOWN']
  }
} as const satisfies Routes
