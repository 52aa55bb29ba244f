/** The usual spelling of unique keys such as `mac-02:42:0a:00:00:01`. Pure. */

/** Families whose values are names, which DNS compares without case (RFC 4343). */
const NAME_FAMILIES: ReadonlySet<string> = new Set(['name', 'host', 'hostname', 'dns', 'domain', 'fqdn'])
const MAC = /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/i
const MAC_FORMS = /^(?:[0-9a-f]{2}-){5}[0-9a-f]{2}$|^(?:[0-9a-f]{4}\.){2}[0-9a-f]{4}$|^[0-9a-f]{12}$/i
const IPV6 = /^([0-9a-f:.]{2,45})(\/\d{1,3})?$/i

/** A key with its value as most tools write it: MAC addresses, IPv6 addresses (RFC 5952) and names. */
export function usualKey(key: string): string {
  const dash = key.indexOf('-')
  const family = key.slice(0, dash)
  const value = key.slice(dash + 1)
  return `${family}-${usualValue(family, value)}`
}

function usualValue(family: string, value: string): string {
  if (MAC.test(value)) return value.toLowerCase()
  if (family === 'mac' && MAC_FORMS.test(value))
    return value
      .toLowerCase()
      .replace(/[^0-9a-f]/g, '')
      .replace(/(..)(?=.)/g, '$1:')
  const [, address, prefix = ''] = IPV6.exec(value) ?? []
  if (address !== undefined && URL.canParse(`http://[${address}]`))
    return new URL(`http://[${address}]`).hostname.slice(1, -1) + prefix
  return NAME_FAMILIES.has(family) ? value.toLowerCase().replace(/([^.])\.$/, '$1') : value
}
