declare module "virtual:viewer-assets" {
  export const assets: { readonly script: string; readonly style: string };
}
