/** What the runner of a role reports to the agent, or to the test harness. */
export type RunnerEvent =
  | { readonly type: 'reconciled', readonly index: number, readonly ready: boolean }
  /** `at`: the line of the role's code that threw. */
  | { readonly type: 'failed', readonly message: string, readonly tries: number, readonly at?: string }
  | { readonly type: 'health', readonly problem: string | null }
  /** Something that runs at times has failed, or succeeded after that. */
  | { readonly type: 'ran', readonly name: string, readonly problem: string | null, readonly at?: string }
  | { readonly type: 'report', readonly text: string }
  | {
      readonly type: 'log'
      readonly level: 'debug' | 'info' | 'warn' | 'error'
      readonly message: string
      readonly fields: Readonly<Record<string, unknown>>
    }
