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
  "1.0": `
    1bc5ba21a210 f38910b406e4 5320c8312711 42ff0a36034e 68acd2f5e23c a5201c215977 6ce650d10e59 36c6b787523b
    0729211ab8f8 6fad7ed9c96c ea4da738273b 18cd56ec6b29 fd6cf6bd6cdf a34bf07d6ee5 3721d0b3f609 3e4434fb3dcc
    cd79d0f88842 c4f56dd687a4 e02b35ed0462 e6b360d1fbdd 74f8f1fe9975 54eda80a904d 683604ab7fb5 29b52334c54e
    75f0bb0a4560 2189b27a9464 defb4ae742f2 368691101c7b dd3d5658bf3b 3a8baf8e766d cc9abf34e07f 2038a11cda50
    9f5194ee66c2 c7f8b63036cb
  `,
  "1.1": `
    a8f222738357 4796388cb9c0 3e7f2a36e0f9 aad53b1573a6 60f21a627a0e f402ee273e33 e16d0aa57db9 e9f50340efa3
    cd8f59123171 fb86aef83931 c01bed0f1057 1d61b9b7fb0e b505d8324b6a 616fb3be6f01 dd00d668fe3e 3529e9fcece4
    a213eedafa21 94d5af650b4a 5a8cb7142897 77bed2b03bb4 68ec957d147b 1c661b690f85 ff40cd670908 b359570de8c6
    e140e4e3c831 1fcf0f87b769 6033fcaf3e58 c5b1dd9c20b6 30f616639940 1eb8d24be669 e731544a34b4 dfc159d55605
    4d17e6ea2ef9 134661515334 01fc8f3d9732 616e249cc528 a869f31d9ac0 ad080486007a e9a9805a0732 c8e1cfcf85e6
    7b1301d11522 9f8ca0f5994e 061a491fd887 abae189471c4 22494e59c1c7 95eecd547a38 4e2da89d96dd 0a9caf044240
    904c168398aa 3d4383e19730 44009da847e7 72bc6bfd1213 ac73e130c60c 48fc3711e48a bb77fe6a65c3 d04fb7b20d7b
    c9e60f92e118 a27f00024f5f 3caf3991dd54 5489d592d1ee 873fc1ffb103 821dc8003b6b d3d939d7ce72 6f474ef0ad1d
    6b7e5e4cc7ee f6862fe6f8e6 f1540b7a08f1 9efa343cee96 6f6f7455486a da372da93132 65c7c34ee952 e1d209bf6773
    e30f12c4ffb6 b565796df1c9 6a7cc653690c b38361571eed 332bdf788175 020956b9b4f1 9ef2aa0224d3 26caed5babb2
    c75fd598eee9 5f0f5df80703 4653f8f2f30a f0fda1d35bbd 9a5706924aa1 00bb4a43b78e 2b51f52f9bb8 c2715f6c9172
    ed12654e1d06 74f5486ba867 29d2a7a7d1ac 983e17999f14 bb79ad17af22 e0d9217be2fd 021eda8f139e c9dd8a584a57
    c3866e9e8151 811fd2d76273 fbdb7ed78267 b798b52fad2e 7ee38647c20b 8925a5970c22 c9e0d4c52041 ad347356f96c
    0dc23af29669 df12e41a3af5 d948ce15387e 9438839562b3 ca6789d6491b 2cd1e0c6b961 91798a80bade 8cd41e08bb85
    df97b4e6a414 9bbb75efa31e 522e1105ed2c d754370dfe8d fb256a033ef7 df9b6db599ad 140797a37514 dc74b34fb241
    715c3068ddf4 5ab91aa14185 4c3f72cd5f6a eebdde8ddc06 b322776f2ab5 2a3806afd5b1 f834e79971bc 1ee04c1131c5
    195ba09726cd be6c2ff9bc85 f77b5ca7419a 8ac1fec67c57 36783129ce72 67b530e4ad0b
  `,
  "1.2": `
    d24a43501cd3 6958e340820a 7016a4f13e2d 446193d4c5d3 d79e04299a48 0c6c6486aa92 77b1fc92e836 21282f0021e9
    d9ef70672b5c 9da6e2f6bf2f a808e8506485 6e948a551712 ae9e0c3b1741 d0dd96f59857 5c090d8ae0bc ef16bd85275d
    bead1f9fd2f7 cb1c151c9937 69e4cfc90816 f614df501067 9bdae00595c9 7a6d36104623 1410e399976f a3d613d4c594
    5d862add62af 433ff4901b98 94d5da159b82 1cba38ace0da 37587d25e800 6c552e2cb8ed 4652e538a623 28c3808065ef
    134a28767f19 6a11e22419d0 682636873cf2 71c2a3b4b387 b22b36aee6db 26ff8d6050f5 c7d8852cf952 07361168bf01
    92401aea6343 62be6e5a0800 09fd946243cf 6f8062756db7 e7070174620a 2cb99696693d d5bd2f53d9f6 7f9574cc555d
    f1258ca014c6 7e8729ad5e93 0f9894412d51 c4a22997ae5c fbfbab7fcd05 5ac6520bb22c e1e1c172c957 2c4bbf24026c
    6712f8dbd8f5 e1878cf31485 9d76e4a4dd33 991e770d6592 9ea23c758bd7 692862327dea b49035537124 3ede3472b8c4
    7629ba9936eb 70fa688ed365 ef731ab5c25a 846aa8985c39 1612fa786083 41ebf76d13e4 f1cc8c98bf1c dbd2739cc325
  `,
};

/** The fingerprints of the stubs of all releases. */
export const releasedStubs: readonly string[] = Object.values(stubsByRelease).join(" ").match(/\w+/g) ?? [];
