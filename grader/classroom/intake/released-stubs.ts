/*
 * Recognizes the stubs of earlier releases, which students still have after their instructor updates the course. If those
 * counted as edited files, reading an export again would turn every stored submission into a new one, and so regrade it.
 */
import { createHash } from "node:crypto";

/** Returns the fingerprint of a chapter's file, whose text has LF line endings. */
export function hashStub(chapter: string, name: string, text: string): string {
  return createHash("sha256").update(`${chapter}/${name}\n${text}`).digest("hex").slice(0, 12);
}

/** The fingerprints of each release's stubs. One that several releases share needs to be listed only once. */
export const stubsByRelease: { readonly [release: string]: string } = {
  "1.3": `
    d24a43501cd3 4796388cb9c0 3e7f2a36e0f9 1bc5ba21a210 aad53b1573a6 60f21a627a0e f402ee273e33 6958e340820a
    5320c8312711 7016a4f13e2d cd8f59123171 446193d4c5d3 c01bed0f1057 d79e04299a48 0c6c6486aa92 616fb3be6f01
    dd00d668fe3e 3529e9fcece4 a213eedafa21 e2a08b4ea4e8 5a8cb7142897 a5201c215977 77bed2b03bb4 21282f0021e9
    1c661b690f85 d9ef70672b5c b359570de8c6 6ce650d10e59 4ecd6715bfb9 1fcf0f87b769 7af7b4384d18 35a7e1000c0e
    a808e8506485 6e948a551712 ae9e0c3b1741 66c41eedbe3d 5c090d8ae0bc 36c6b787523b 51c9cd77b655 01fc8f3d9732
    bead1f9fd2f7 cb1c151c9937 ad080486007a 0729211ab8f8 e9a9805a0732 c8e1cfcf85e6 69e4cfc90816 9f8ca0f5994e
    f614df501067 9bdae00595c9 7a6d36104623 e344fcee42be 1410e399976f 0a9caf044240 6fad7ed9c96c a3d613d4c594
    3d4383e19730 44009da847e7 ea4da738273b 72bc6bfd1213 d8a8efd7b60d 5d862add62af bb77fe6a65c3 433ff4901b98
    c47797a88ffa a27f00024f5f 18cd56ec6b29 1cba38ace0da 5489d592d1ee cce58d36da06 98e0389a829f fd6cf6bd6cdf
    797ff954305d 6f474ef0ad1d 4652e538a623 f6862fe6f8e6 21ec8975f353 a34bf07d6ee5 134a28767f19 6a11e22419d0
    73296787720f 2513e336400a e1d209bf6773 3721d0b3f609 e30f12c4ffb6 71c2a3b4b387 b22b36aee6db b38361571eed
    c1a41c3d2962 c7d8852cf952 07361168bf01 92401aea6343 3e4434fb3dcc 62be6e5a0800 3dcafc908097 6f8062756db7
    e7070174620a 38b21c111623 2cb99696693d 4163b6cc98e3 c2715f6c9172 2abd87469c0e 74f5486ba867 8d141acca0ca
    e02b35ed0462 1c57cd888569 bb79ad17af22 e0d9217be2fd 021eda8f139e f1258ca014c6 e6b360d1fbdd c3866e9e8151
    811fd2d76273 7e8729ad5e93 0f9894412d51 c4a22997ae5c 8925a5970c22 fbfbab7fcd05 ad347356f96c 710dffcc0f69
    df12e41a3af5 5ac6520bb22c bce2050c2ff4 2c4bbf24026c 6712f8dbd8f5 e1878cf31485 48a387351a3b 991e770d6592
    8cd41e08bb85 df97b4e6a414 54eda80a904d 9ea23c758bd7 522e1105ed2c d754370dfe8d fb256a033ef7 692862327dea
    683604ab7fb5 b49035537124 dc74b34fb241 715c3068ddf4 3ede3472b8c4 c8dd772c1dce eebdde8ddc06 70fa688ed365
    b322776f2ab5 bd94e9430104 f834e79971bc aa420881e0ab 5e1c6a41210a 1612fa786083 6934e6599c83 f1cc8c98bf1c
    6ada05128554 dbd2739cc325 bf015659a0f5 a3f028d52bd3 4f3dee19e901 38ef4ea4c405 dbc9ef97f624
  `,
  "2.0": `
    f8f92fda5600 bf999a261441 01f9040e5f8b a73f22107788 d92c0a7a8017 7236c4f64cb0 f6618bac048b 6731c5e3b237
    ad299d1bdb78 cb428cd41519 10702ba19bd6 b500f4739241 0589af9b1eb3 6748b670a57f 0ba3996b73ea a21aff0c0091
    bac9f7bcc369 447d143f4b31 3b07a53d7315 f978b68c0406 9b682624aa0a 55aa78417049 40d32d02f5cd c841b287d560
    2191b56c2e6d 5f230eb8c706 cabc6aea6d81 a21f65a85849 08ae04691620 f96fe69ffb17 a7b540073b52 782f9fda5a59
    b0a6a13162ef cb462bd2dc89 3fe01a9d6e06 8f35fb8bfbc0 8a73c0b6c3f7 87a0105db9d0 8f19d5f5b0fa f1092e3b5329
    b47fb071c804 052ea913baba 10d8195993b7 256f9e2fd5ac e169b9450b75 3deb033fd3fc 0cbfb3307a8f b9dbe5af6c6b
    e2e3a7475c75 adac559763e5 0a456b99ebbd c74a56ab49cc 90b3b245ee97 af4c0e22087b f57dc3d0250e 46cd0642da15
    80dd3f266d11 3473a7d8c97a 745b1044ceab 5d945bf2e6f4 1d98e9622855 2724bac905f0 b7172c4751f1 5ecc877ea1b2
    311fd20435c9 c1be7536e9a1 962c4bdce047 11c2cd69ee33 24417ee7aee8 e1f0030aef3c 70b892f78c18 b5dd12732e8d
    a19a0dcd161b 58c795b9b7e7 5ca68dc07c9f ea55d4c63dc0 fbc856862db6 9c63fc5b32d5 cef88f9a7e1f 7fd3825d51dd
    f0952e91266f 753b6ec7caeb f26c7b93c3cd 424347e07aec f3f926603b8a 0688707dfb8c 35d65750d01a c5df21d27ce9
    902deb99c2e0 c3c1ba1b00b1 5daa3e4f0bbb 334b35163678 3d8e1733353c 4615a3e832a9`,
  "2.1": `
    889676aaee2f 689feb115f57 9778933036cd 035fa3ae2aa9 fffde5cbb4b5 68097fb6e6af 243a1ce42dc5 17c1041a60bb
    55ef0c9976a8 d2deb7918756 8b010ed7d7de c823929564d6 04b5077b9450 196fb3eb4abc 8c3c186bc2a8 4d5860076ff1
    7627c28874df 16ab6d19d182 6088193d2e40 212f092fa985`,
};

/** The fingerprints of the stubs of all releases. */
export const releasedStubs: readonly string[] = Object.values(stubsByRelease).join(" ").match(/\w+/g) ?? [];
