/** Each function gives the path of a script, which is made anew if one of its sources has changed. */
export declare function bundleProgram(
  name: "worker" | "cluster-node" | "compiler" | "book-server",
): Promise<string>;
export declare function bundleCli(): Promise<string>;
export declare function bundleSandboxProgram(name: "sandbox" | "probes"): Promise<string>;
export declare function bundleViewer(): Promise<string>;
export declare function bundleSuites(root: string, slug: string): Promise<string>;
export declare function bundleTask(file: string): Promise<string>;
export declare function bundleProtocol(root: string, slug: string): Promise<string>;
export declare function bundleRubric(root: string, slug: string): Promise<string>;
/** The script itself, for a text that is no file. */
export declare function bundleText(text: string): Promise<string>;
