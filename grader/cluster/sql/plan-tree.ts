/*
 * Reads a plan in the form that `debug_print_plan` prints. EXPLAIN calls tables and columns by the query's aliases, which
 * can be any names at all. This form has their numbers in the catalog instead.
 */

/** A node of the plan or of an expression, such as `{VAR :varno 1 :varattno 2}`. */
export interface PlanNode {
  readonly type: string;
  /** A node's fields include those of the types that it extends, without their prefixes. */
  readonly fields: Map<string, PlanValue>;
  readonly text: string;
}

type PlanValue = PlanNode | string | PlanValue[];

/** Returns all the nodes of a plan. The root is the last. */
export function parsePlan(printed: string): PlanNode[] {
  // PostgreSQL breaks a line at a space, unless one word fills it.
  const text = printed.replace(/^(\S{78})\n(?=[^:])/gm, "$1");
  const tokens = text.matchAll(/[(){}]|(?:\\[\s\S]|[^\s(){}\\])+/g);
  const nodes: PlanNode[] = [];
  const next = () => tokens.next().value!;
  const readValue = ({ 0: token, index: start }: RegExpExecArray): PlanValue => {
    if (token === "(") {
      const items = [];
      for (let item = next(); item[0] !== ")"; item = next()) items.push(readValue(item));
      return items;
    }
    if (token !== "{") return token;
    const [type] = next();
    const fields = new Map<string, PlanValue>();
    let name = next();
    // The tokens without a name are the bytes of a constant.
    for (; name[0] !== "}"; name = next())
      if (name[0].startsWith(":")) fields.set(name[0].replace(/.*[:.]/, ""), readValue(next()));
    const node = { type, fields, text: text.slice(start, name.index + 1) };
    nodes.push(node);
    return node;
  };
  readValue(next());
  return nodes;
}

/** Returns the nodes in a field that holds a list, which may be missing or empty. */
export function listChildren({ fields }: PlanNode, name: string): PlanNode[] {
  const list = fields.get(name);
  return Array.isArray(list) ? (list as PlanNode[]) : [];
}
