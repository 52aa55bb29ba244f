/** What the console does only for agents and roles of earlier releases. Pure. */

/** A problem of release 0.1.4 has no steps, so its commands are found in its remedy, where they end at punctuation. */
export const commandsInText = (remedy: string): ReadonlyArray<readonly string[]> =>
  [...remedy.matchAll(/\bhivemind .+?(?=\)|[,;.](?: |$)| and hivemind |$)/g)].map(([line]) => line.split(' '))
