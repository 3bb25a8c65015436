// The parts of the API's replies that several pages use. /api/openapi.json has all fields.

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {string} name
 * @property {string} address with the gossip port
 * @property {"alive" | "suspect" | "dead" | "left"} state
 * @property {number} since_seconds
 * @property {boolean} serving
 * @property {boolean} draining
 * @property {boolean} self
 * @property {boolean} [finishing]
 * @property {string} [release]
 * @property {number} [release_number]
 */

/**
 * @typedef {{
 *   node: {id: string, name: string, version: string, uptime_seconds: number, signal: string, draining: boolean},
 *   cluster: {members: Member[]} & Record<string, any>,
 *   floating: {address: string, holder_id?: string, holder_name?: string, holder_address?: string}[],
 *   health: {serving: boolean, reasons: string[]},
 *   warnings: string[],
 * } & Record<string, any>} Status
 */

export {};
