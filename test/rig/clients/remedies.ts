/** Reads the commands in the remedy of a problem, as an operator would type them. Pure. */

export interface Additions {
  /** What stands for each placeholder. */
  readonly values?: Readonly<Record<string, string>>
  /** Options for the commands that contain a text: mostly `--dry-run`, where later cases need what it would remove. */
  readonly options?: Readonly<Record<string, string>>
}

/** A command ends at punctuation outside quotes, or where the next one begins. */
const COMMAND = /\bhivemind ((?: '[^']*'|.)+?)(?=\)|[,;.](?: |$)| and hivemind |$)/g

/** The commands of a remedy as they are typed, without the name of the program. */
export const commandsOf = (remedy: string, { values = {}, options = {} }: Additions = {}): readonly string[] =>
  [...remedy.matchAll(COMMAND)].map(([, command = '']) =>
    [
      command.replace(/\b[A-Z][A-Z_:=]*[A-Z]\b/g, placeholder => values[placeholder] ?? placeholder),
      ...Object.entries(options).flatMap(([text, option]) => (command.includes(text) ? [option] : []))
    ].join(' ')
  )
