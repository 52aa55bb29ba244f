/** What the console does only for agents and roles of earlier releases. Pure. */

/** A problem of release 0.1.4 has no steps, so its commands are found in its remedy, where they end at punctuation. */
export const commandsInText = (remedy: string): ReadonlyArray<readonly string[]> =>
  [...remedy.matchAll(/\bhivemind .+?(?=\)|[,;.](?: |$)| and hivemind |$)/g)].map(([line]) => line.split(' '))

/** Roles and agents of 0.1.4 say only in their message what is wrong with a value. */
export const issueInMessage = (message: string): string | undefined =>
  /^\S+ \S+: \S+: (expected .+)$/.exec(message)?.[1]
