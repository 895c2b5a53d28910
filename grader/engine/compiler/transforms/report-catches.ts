import type MagicString from "magic-string";
import { type ESTree, walk } from "../ast.ts";

/**
 * Makes each `try` set `__hasCaught`, a variable of the module loader's, before its `catch` or `finally` sees an
 * exception. A call wouldn't do, because it could overflow the stack and so go unnoticed. Lines are preserved.
 */
export function reportCatches(code: MagicString, tree: ESTree.Program): void {
  walk(tree, (node) => {
    if (node.type !== "TryStatement") return;
    code.appendLeft(node.block.start + 1, "try{");
    code.prependRight(node.block.end - 1, "}catch(__error){__hasCaught=true;throw __error}");
  });
}
