/** The commands that run from a built program. */
export declare const builtCommands: readonly string[];
/** Each function gives the path of a script, which is made anew if one of its sources has changed. */
export declare function builtProgram(name: "cli" | "fork" | "member" | "reader" | "site"): Promise<string>;
export declare function builtForSandbox(name: "sandbox" | "probes"): Promise<string>;
export declare function builtPicture(): Promise<string>;
export declare function builtSuites(root: string, slug: string): Promise<string>;
export declare function builtTasks(): Promise<string>;
export declare function builtProtocol(root: string, slug: string): Promise<string>;
export declare function builtRubric(root: string, slug: string): Promise<string>;
/** The script itself, for a text that is no file. */
export declare function builtText(text: string): Promise<string>;
