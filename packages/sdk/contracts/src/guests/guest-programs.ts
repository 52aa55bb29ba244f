/** What `vm exec`, `app exec` and `app cp` take, and what they ask of the hypervisor of a container. Pure. */
import * as z from 'zod'

export const execOptions = {
  command: z
    .array(
      z
        .string()
        .max(4_096)
        .regex(/^[^\0]*$/, 'expected no NUL character')
    )
    .min(1)
    .max(256)
    .describe('Program and its arguments, after "--".'),
  user: z
    .string()
    .regex(/^(root|\d{1,10}(:\d{1,10})?)$/, 'expected root, UID or UID:GID')
    .optional()
    .describe('Run it as root, UID or UID:GID; by default as the user of the container.')
}

/** Names of users are not looked up: the files of a running container can change while they are read. */
export function idsOfUser(user: string): { readonly uid: number; readonly gid: number } {
  const [uid = 0, gid = uid] = user === 'root' ? [] : user.split(':').map(Number)
  return { uid, gid }
}

export const execRequestOf = ({ command, user }: z.output<z.ZodObject<typeof execOptions>>): object => ({
  command,
  ...(user !== undefined && { user: idsOfUser(user) })
})

/** The capability of hypervisors that know `exact` and `deletes` of a copy. */
export const EXACT_COPIES = 'hypervisor.exact-copies/1'

const id = z.int().min(0).max(4_294_967_294)
const copy = z.strictObject({
  vm: z.string().max(63),
  path: execOptions.command.element.min(1),
  user: z.strictObject({ uid: id, gid: id }).optional(),
  /** Keep the numeric owners. */
  archive: z.literal(true).optional(),
  /** The tar archive has hard links, any names, and remarks about holes and ACLs. */
  exact: z.literal(true).optional(),
  /** That of the run whose container was made for this copy, and ends with it. */
  key: z.string().max(64).optional()
})

export const copyRequest = z.discriminatedUnion('direction', [
  copy.extend({ direction: z.literal('out'), followsLink: z.boolean() }),
  // The copy gets `name` if `path` is a folder.
  copy
    .extend({
      direction: z.literal('in'),
      name: z
        .string()
        .max(255)
        .regex(/^(?!\.\.$)[^/\0]+$/, 'expected a file name'),
      /** Delete what the source lacks. */
      deletes: z.literal(true).optional()
    })
    .refine(
      ({ deletes, archive, exact, key }) => !deletes || (archive && exact && key !== undefined),
      'expected --archive and a stopped service for --delete'
    )
    .refine(({ deletes, name }) => !deletes || name === '.', 'expected a source that ends with "/." for --delete')
])
export type CopyRequest = z.output<typeof copyRequest>

/** The entry point of a container that is made only for a copy. No such file exists, and nothing runs. */
export const COPY_ENTRYPOINT = '/dev/.hivemind/copy'

/** How such a container ends. `untouched`: the copy has failed before its first file. */
export const COPY_EXIT = { complete: 0, broken: 1, untouched: 2 } as const

/** Whether a path is a folder or below it. Both are absolute and normalized. */
export const isAtOrBelow = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)
