/**
 * How a type of problem is declared and raised, and the steps of its remedy. The agent and each shipped role have a
 * table of declarations, from which the reference and the voters' catalogue are generated.
 *
 * Pure, and without imports, because a browser loads it too.
 */

/** `critical`: users are affected. `warning`: they will be. `info`: worth a notice, and the cluster is healthy. */
export type Severity = 'critical' | 'warning' | 'info'

/** The words of a command, beginning with its program. A word in capitals stands for a value that the user chooses. */
export type CommandWords = readonly string[]

/** A part of a remedy. */
export interface Step {
  /** Includes the command, so it can be shown alone. */
  readonly text: string
  readonly command?: CommandWords | undefined
}

/** A text that a POSIX shell reads as this one word, whatever it contains. Zsh expands a first `=`. */
export const shellWord = (word: string): string =>
  /^(?!=)[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

export const shellLine = (words: CommandWords): string => words.map(shellWord).join(' ')

const looksLikeOption = (word: string): boolean => word.startsWith('-') && word !== '-'

/** An option with its value. The parser takes a value that looks like an option only as a part of the same word. */
export function optionWords(option: string, value: string): readonly string[] {
  if (!looksLikeOption(value)) return [option, value]
  return [option.startsWith('--') ? `${option}=${value}` : option + value]
}

/**
 * The tag for a command of ours. Only the template divides words and names options, so a value can do neither. A list
 * gives a word for each item, and repeats the option that stands before it.
 *
 * The word after an option counts as its value, so write flags after the operands. If an operand looks like an option,
 * it goes behind `--` with the operands that follow it.
 */
export function hivemind(
  template: readonly string[],
  ...values: ReadonlyArray<string | number | readonly string[]>
): CommandWords {
  const left = [...values]
  const fill = (part: string): readonly string[] =>
    part === '\0' ? left.splice(0, 1).flat().map(String) : [part.replaceAll('\0', () => String(left.shift()))]
  const parts = template.join('\0').trim().split(/\s+/)
  const end = parts.includes('--') ? parts.indexOf('--') : parts.length
  const words = ['hivemind']
  const escaped: string[] = []
  for (const [at, part] of parts.slice(0, end).entries()) {
    const previous = parts[at - 1] ?? ''
    if (looksLikeOption(part)) words.push(...fill(part))
    else if (/^-[\w-]+$/.test(previous)) words.splice(-1, 1, ...fill(part).flatMap(one => optionWords(previous, one)))
    else {
      for (const operand of fill(part)) {
        if (escaped.length > 0 || looksLikeOption(operand)) escaped.push(operand)
        else words.push(operand)
      }
    }
  }
  escaped.push(...parts.slice(end + 1).flatMap(fill))
  return escaped.length === 0 ? words : [...words, '--', ...escaped]
}

/** A step whose text has the command between `before` and `after`. */
export const step = (before: string, command?: CommandWords, after = ''): Step =>
  command === undefined ? { text: before + after } : { text: before + shellLine(command) + after, command }

/** A step without final punctuation gets a full stop if the next one begins a sentence. */
export const remedyText = (steps: readonly Step[]): string =>
  steps
    .map(({ text }, at) => (/[^.,:;!?]$/.test(text) && /^\p{Lu}/u.test(steps[at + 1]?.text ?? '') ? `${text}.` : text))
    .join(' ')

const TAKERS = { operator: 'an operator', admin: 'an admin', root: 'root on the node' } as const

/** A step as an agent shows it to one caller. */
export interface ShownStep extends Step {
  /** Who can take it, if the caller cannot. */
  readonly needs?: keyof typeof TAKERS | undefined
}

export const needsText = (needs: keyof typeof TAKERS): string => `needs ${TAKERS[needs]}`

/** An effect often ends by quoting its cause. Shown below that cause, it does without the clauses that both end in. */
export function withoutQuote(effect: string, cause: string): string {
  const own = effect.split(': ')
  const said = cause.split(': ')
  while (own.length > 1 && own.at(-1) === said.pop()) own.pop()
  const rest = own.join(': ')
  // A name that only introduced the quote goes with it.
  return rest === effect ? effect : rest.replace(/[:;] \S+$/, '')
}

/** What holds for all problems of a type. */
export interface ProblemTraits {
  /**
   * `outage`: a node or role does not work at all. `aside`: it concerns a copy, or a date to come, and so is never why
   * something else fails. Any other problem impairs its object.
   */
  readonly impact?: 'outage' | 'aside' | undefined
  /** While it lasts, other problems of its node, role or cluster may last without being listed. */
  readonly hidesOthers?: boolean | undefined
  /** It is about security or backups, so only an admin may mute it. */
  readonly adminOnly?: boolean | undefined
}

/** Its type and object identify it: equal ones of several nodes are shown as one. */
export interface ProblemFields extends ProblemTraits {
  /** A word for alert rules, such as `no-instance`. */
  readonly type: string
  /** What it is about, such as `route/shop`. It becomes a label of a metric, so it must not name a user. */
  readonly object: string
  readonly severity: Severity
  /** What is wrong, and why. It should stay the same while the problem lasts. */
  readonly cause: string
  /** What to do, with the command if there is one. If there are steps, their texts take its place. */
  readonly remedy: string
  readonly steps?: readonly Step[] | undefined
  /** How long it must last to be listed; by default ten seconds. */
  readonly afterMs?: number | undefined
  /**
   * Objects whose problem would explain this one, which is then shown under it; the first eight count. Name a node, as
   * `node/NAME`, only if its absence is the reason: while that node is drained, this problem sends no notices.
   */
  readonly dependsOn?: readonly string[] | undefined
  /** Settings may cause it on purpose, as when they withdraw a permission, so it stops no update of the role. */
  readonly followsSettings?: boolean | undefined
}

/** The declaration of a type. The parameter of `cause` gives the type of the arguments. */
export interface ProblemType<Args = never, Kind extends string = string>
  extends ProblemTraits,
    Pick<ProblemFields, 'afterMs' | 'followsSettings'> {
  /** The kinds of its objects: `route` for `route/shop`. */
  readonly about: readonly Kind[]
  /**
   * Whom the voters believe besides each other: a node about itself and its roles, or nobody. Only the agent's types
   * have this, because a role's problems always come from its holders.
   */
  readonly reporter?: 'own-node' | 'voter'
  /** For a reference page, in Markdown: what it means, and what helps in general. */
  readonly meaning: string
  readonly advice?: string
  /** If the severity varies, `rule` tells the reference how. */
  readonly severity: Severity | { readonly rule: string; readonly of: (args: NoInfer<Args>) => Severity }
  readonly cause: (args: Args) => string
  readonly remedy: (args: NoInfer<Args>) => readonly Step[]
}

export type ProblemTypes = Readonly<Record<string, ProblemType>>

export const defineProblem = <Args, const Kind extends string>(
  type: ProblemType<Args, Kind>
): NoInfer<ProblemType<Args, Kind>> => type

/** What only the place that raises a problem knows. It overrides the declaration. */
interface Circumstances extends Pick<ProblemFields, 'dependsOn' | 'afterMs' | 'followsSettings'> {
  readonly since?: number | undefined
}

export interface RaisedProblem extends ProblemFields {
  readonly since?: number
  readonly steps: readonly Step[]
}

export type ProblemFactory<Types extends ProblemTypes, Result = RaisedProblem> = <Type extends keyof Types & string>(
  type: Type,
  object: `${Types[Type]['about'][number]}${'' | `/${string}`}`,
  args: Parameters<Types[Type]['cause']>[0],
  circumstances?: Circumstances
) => Result

/** A team's role runs without a check of its types. */
function declarationOf(types: ProblemTypes, type: string): ProblemType<unknown> {
  if (!Object.hasOwn(types, type))
    throw new TypeError(`the problem type ${type} is not declared; expected one of: ${Object.keys(types).join(', ')}`)
  const declared = types[type] as ProblemType<unknown>
  for (const field of ['cause', 'remedy'] as const) {
    if (typeof declared[field] !== 'function')
      throw new TypeError(`the ${field} of the problem type ${type} must be a function`)
  }
  if (typeof declared.severity !== 'string' && typeof declared.severity?.of !== 'function')
    throw new TypeError(`the severity of the problem type ${type} must be critical, warning, info or { rule, of }`)
  return declared
}

/** @returns the function that makes the problems of these types, and of no others */
export const problemFactory =
  <Types extends ProblemTypes>(types: Types): ProblemFactory<Types> =>
  (type, object, args, circumstances = {}) => {
    const { about, reporter, meaning, advice, severity, cause, remedy, ...traits } = declarationOf(types, type)
    const given = Object.fromEntries(Object.entries(circumstances).filter(([, value]) => value !== undefined))
    const steps = remedy(args)
    if (!Array.isArray(steps) || steps.some(one => typeof one?.text !== 'string'))
      throw new TypeError(`the remedy of the problem type ${type} must return steps, as in [step('Do it.')]`)
    return {
      type,
      object,
      severity: typeof severity === 'string' ? severity : severity.of(args),
      cause: cause(args),
      remedy: remedyText(steps),
      steps,
      ...traits,
      ...given
    }
  }

/** Stands for the end of a list that is cut. Roles, agents and voters each limit theirs. */
export const MORE_PROBLEMS = defineProblem({
  about: ['cluster', 'node', 'role'],
  reporter: 'own-node',
  hidesOthers: true,
  severity: { rule: 'that of the worst one left out', of: ({ severity }) => severity },
  meaning:
    'The list is cut, at 100 problems of a role on one node, at most 200 of a node, ' +
    '100 of the type `service-down`, and 1,000 of the cluster.',
  advice: 'Repair the listed ones.',
  cause: ({ owner, count }: { owner: string; count: number; severity: Severity }) =>
    `${owner} has ${count} more problems than are listed`,
  remedy: () => [step('Repair the listed ones.'), step('The lists of the roles show all.')]
})
