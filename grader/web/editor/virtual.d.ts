declare module "virtual:picture" {
  export const parts: { readonly script: string; readonly style: string };
}
