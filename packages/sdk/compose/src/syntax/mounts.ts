/** The short syntax of `volumes`: `[SOURCE:]TARGET[:OPTIONS]`. Pure. */

export interface Mount {
  readonly type: 'bind' | 'volume'
  /** Empty for a volume without a name. */
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
  /** Those besides `ro` and `rw`. */
  readonly options: readonly string[]
}

/** @throws {SyntaxError} */
export function parseMount (text: string): Mount {
  if (/^[A-Za-z]:(\\|\/.*:\/)|^\\\\/.test(text))
    throw new SyntaxError('this is a path of Windows; expected one in the project, such as ./data')
  const parts = text.split(':')
  if (parts.length > 3 || parts.includes(''))
    throw new SyntaxError('expected SOURCE:PATH or SOURCE:PATH:ro, such as data:/srv, with no empty part')
  const [source = '', target = '', list] = parts.length === 1 ? ['', text] : parts
  const options = list?.split(',') ?? []
  return {
    type: /^[./~]/.test(source) ? 'bind' : 'volume', source, target, readOnly: options.includes('ro'),
    options: options.filter(option => option !== 'ro' && option !== 'rw')
  }
}
