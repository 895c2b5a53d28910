/*
 * Recognizes a plain module, which only defines functions, classes and literal data. All of its state is then in properties
 * that can be reached from its top-level names, where a write can be noticed or prevented. A sandbox relies on this, so
 * whatever isn't listed here makes a module not plain.
 */
import {
  type AstNode,
  canHaveSource,
  type ESTree,
  getId,
  getName,
  getProperty,
  isClass,
  isFunction,
  listDeclarators,
  type OptionalNode,
  unwrapExport,
  walk,
} from "../ast.ts";
import type { ModuleImport } from "./rewrite-modules.ts";
import { isAssigned } from "./unbound-names.ts";

/** With these, code could behave differently once it is frozen, without any error. */
const reflectiveNames = /^(Reflect|isFrozen|isSealed|isExtensible|getOwnPropertyDescriptors?)$/;

/** The syntax of the function that TypeScript makes of an enum. */
const enumSyntax = /^((Block|Expression|Return)Statement|(Assignment|Member|Unary|Binary)Expression)$/;

/** Returns the code of an array of a JavaScript module's top-level values, or of `undefined` if it isn't plain. */
export function listDeclarations(tree: ESTree.Program, imports: readonly ModuleImport[]): string {
  const declarations = tree.body
    .flatMap((statement) => listDeclarators(unwrapExport(statement)))
    .filter((node) => !canHaveSource(node) && node.type !== "EmptyStatement");
  const names = [
    ...declarations.flatMap(
      (node) => getName(getId(node)) ?? (isClass(node) || isFunction(node) ? "__default" : []),
    ),
    ...imports.flatMap(({ names, isReexport }) => (isReexport ? [] : names.map(([, local]) => local))),
  ];
  const primitives = new Set(["undefined", "Infinity", "NaN"].filter((name) => !names.includes(name)));
  const isMemberOf = (owners: RegExp, node: AstNode) =>
    node.type === "MemberExpression" &&
    !node.computed &&
    owners.test(getName(node.object) ?? "") &&
    !names.includes(getName(node.object) as string);
  // An operator runs the methods of an operand that is an object.
  const isPrimitive = (node: OptionalNode): boolean => {
    if (node?.type === "Literal") return !("regex" in node);
    if (node?.type === "Identifier") return primitives.has(node.name);
    if (node?.type === "UnaryExpression") return isPrimitive(node.argument);
    if (node?.type === "BinaryExpression") return isPrimitive(node.left) && isPrimitive(node.right);
    if (node?.type === "TemplateLiteral") return node.expressions.every(isPrimitive);
    if (node?.type !== "CallExpression") return Boolean(node && isMemberOf(/^(Math|Number|Symbol)$/, node));
    return isMemberOf(/^Math$/, node.callee) && node.arguments.every(isPrimitive);
  };
  const isPlain = (node: OptionalNode): boolean => {
    if (!node || isPrimitive(node) || isFunction(node) || node.type === "Identifier") return true;
    if (isClass(node)) {
      const members = node.body.body;
      // A derived class can add its private fields to any object, even a frozen one, if its base class returns that.
      const hasPrivate = members.some((member) => "key" in member && member.key.type === "PrivateIdentifier");
      return (
        members.every(isPlain) && (!node.superClass || (node.superClass.type === "Identifier" && !hasPrivate))
      );
    }
    if (node.type === "Property" || node.type === "MethodDefinition" || node.type === "PropertyDefinition") {
      if (node.computed && !isPrimitive(node.key)) return false;
      // Freezing doesn't reach a private member, and an instance's field is evaluated later.
      if (node.type !== "Property" && !node.static) return true;
      return node.key.type !== "PrivateIdentifier" && isPlain(node.value);
    }
    if (node.type === "ObjectExpression") return node.properties.every(isPlain);
    if (node.type === "ArrayExpression") return node.elements.every(isPlain);
    if (node.type === "SpreadElement") return isPrimitive(node.argument);
    if (node.type !== "CallExpression" || !isMemberOf(/^Object$/, node.callee)) return false;
    return getName(getProperty(node.callee)) === "freeze" && node.arguments.every(isPlain);
  };
  let isPlainModule = new Set(names).size === names.length;
  isPlainModule &&= declarations.every((node) => {
    if (node.type !== "VariableDeclarator") return node.type.endsWith("Declaration") && isPlain(node);
    if (node.id.type !== "Identifier") return false;
    if (isPrimitive(node.init)) primitives.add(node.id.name);
    return node.init?.type === "CallExpression" && isEnum(node.id.name, node.init)
      ? true
      : isPlain(node.init);
  });
  const parents = new Map<AstNode, AstNode | undefined>();
  walk(tree, (node, parent) => {
    parents.set(node, parent);
    if (node.type !== "Identifier" || !parent) return;
    const isTopLevel = names.includes(node.name) || node.name === "console";
    if (reflectiveNames.test(node.name) || (isTopLevel && isAssigned(node, parent, parents.get(parent))))
      isPlainModule = false;
  });
  return isPlainModule ? `[${names}]` : "undefined";
}

/** Returns whether a call such as `function (E) { … }(E || {})` only fills an empty object, and so creates no closure. */
function isEnum(name: string, { callee, arguments: [argument, ...others] }: ESTree.CallExpression): boolean {
  if (callee.type !== "FunctionExpression" || callee.generator || !callee.body) return false;
  const allowedNames = [name, "__writeTarget", "__writeKey"];
  const hasFallback = argument?.type === "LogicalExpression" && getName(argument.left) === name;
  const target = hasFallback ? argument.right : argument;
  let isFilling = target?.type === "ObjectExpression" && target.properties.length + others.length === 0;
  isFilling &&= callee.params.length === 1 && getName(callee.params[0]) === name;
  walk(callee.body, (node) => {
    if (node.type === "Identifier") isFilling &&= allowedNames.includes(node.name);
    else if (node.type === "CallExpression") isFilling &&= getName(node.callee) === "__writeTarget";
    else isFilling &&= node.type === "Literal" ? !("regex" in node) : enumSyntax.test(node.type);
  });
  return isFilling;
}
