/** What `vm exec` and `app exec` take, and what they ask of the hypervisor of a container. Pure. */
import * as z from 'zod'

export const execOptions = {
  command: z.array(z.string().max(4_096).regex(/^[^\0]*$/, 'expected no NUL character')).min(1).max(256)
    .describe('Program and its arguments, after "--".'),
  user: z.string().regex(/^(root|\d{1,10}(:\d{1,10})?)$/, 'expected root, UID or UID:GID').optional()
    .describe('Run it as root, UID or UID:GID; by default as the program of the container.')
}

/** Names of users are not looked up: the files of a running container can change while they are read. */
export function execRequestOf ({ command, user }: z.output<z.ZodObject<typeof execOptions>>): object {
  const [uid = 0, gid = uid] = user === 'root' ? [] : user?.split(':').map(Number) ?? []
  return { command, ...user !== undefined && { user: { uid, gid } } }
}
