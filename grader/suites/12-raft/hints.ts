import { type PartRubric, steps } from "../../course/rubric.ts";

type Hints = PartRubric["hints"];

export const election: Hints = [
  "n1 has voted for n2 in term 4. Then n2's heartbeat of term 4 arrives, and after it n3 asks for n1's vote in term 4. What does n1 answer? And what if n3 asks in term 5?",
  "A vote belongs to a term, so only a new term gives a server a new vote: see “A vote lasts for the whole term”. A yes counts only in the election for which it was asked: see “Count an answer only for its own election”.",
  steps(
    "Begin with `stepDown`. It makes the server a follower, and clears the vote only if the term is new.",
    "On RequestVote, move to a later term first. Then say yes only if you haven't voted for another candidate in this term.",
    "Set the election timer after a yes, but not after a no. Answer in both cases.",
    "As a candidate, keep a list of the servers that said yes. Begin a new list with each election.",
    "When `isQuorum` accepts the list, tell the application, cancel the election timer, and send the first heartbeats.",
  ),
];

export const replication: Hints = [
  "You lead, and n2 answers that its log is equal to yours up to entry 5. Meanwhile, your own log has grown to entry 7. Which entries may you count as n2's?",
  "A message says something about the entries that it names, and nothing about those after them: see “Confirm only what the message has shown”. For what is committed, see “Count copies only for entries of your own term”.",
  steps(
    "The leader sends each member the entries from `nextIndex` on, and names the entry before them.",
    "A success raises `matchIndex` and `nextIndex`. After a refusal, go back to the hint, but never behind `matchIndex`, and send again.",
    "Find the `majorityIndex` of all members, yourself included. If the entry there is of your own term, commit everything up to it.",
    "A follower compares entry by entry. At the first one with another term it truncates its log, and appends the rest.",
    "The follower commits up to `leaderCommit`, but not beyond its `matchIndex`. Then it applies the entries after `lastApplied`.",
  ),
];

export const persistence: Hints = [
  "n1 sends its yes to n3, crashes at once, and starts again. Then n2 asks for n1's vote in the same term. What must n1 answer, and which line of yours has put that on the disk?",
  "Before a server says something, its disk must know it: see “12.3 Persistence”, and the persistent state in Figure 2. This holds for the term, the vote and the log, but not for the commit index, because a leader will name that again.",
  steps(
    "In `save`, write the term and the vote in one write, and then sync. The sync makes the log safe too.",
    "Call `save` in each handler that changes one of the three: after the last change, and before the first message.",
    "Don't forget the election timeout, which changes the term and the vote, and a reply with a later term.",
    "As a leader, sync a new entry before you count your own copy.",
    "In `recover`, read the term and the vote, and leave `commitIndex` and `lastApplied` at 0.",
  ),
];

export const snapshots: Hints = [
  "A server has to save a snapshot and cut its log, but the power fails between these two writes. What does the server still know if it saved the snapshot first? And if it cut the log first?",
  "A snapshot stands for the first entries of the log: see “Save the snapshot before you cut the log”. For a snapshot that comes from the leader, see the table in “When a follower needs a deleted entry”.",
  steps(
    "On `Compact`, write the last index, its term, the members and the data into one cell. Sync, and only then drop entries.",
    "Do the same on `InstallSnapshot`, if it ends after your commit index. Then send `Restore`, and set `commitIndex` and `lastApplied` to its end.",
    "Keep the entries after the snapshot only if your log has its last entry, with the same term.",
    "In `recover`, do all this with the snapshot that is on the disk already, but don't write it again.",
    "As a leader, send the snapshot if `termAt` doesn't know the entry before the member's next one.",
  ),
];

export const membership: Hints = [
  "The cluster has three servers, and the leader has appended an entry that adds a fourth one. Choose two of the old three servers, and three of the new four. Can you choose them so that no server is in both groups?",
  "A configuration counts as soon as it is in the log, so you can compute the members from the log: see “12.5 Membership”. When the entry is removed, the members change back. For what a leader refuses, see “Commit something before you change the members”.",
  steps(
    "Whenever the log changes, find its last Configuration entry. Without one, use the members of the snapshot, or those of the start.",
    "Use these members for votes, for majorities, and when you send messages.",
    "Refuse a change unless the entry at the commit index is of your term, and no Configuration entry comes after it.",
    "Otherwise append the new Configuration entry, and send it as you send a command.",
    "When the latest configuration is committed and doesn't name you, step down, but stay in your term.",
  ),
];

export const flow: Hints = [
  "A member lacks 40 entries, and a message may have 4. When does your leader send the fifth entry? How long does it take until the member has the last one?",
  "Send the next entries as soon as a reply arrives: see “12.6 Under the nemesis”. The reply says where to go on. If it says nothing new, send nothing.",
  steps(
    "In `lastBatched`, return `last` or `prevLogIndex` + `maxEntries`, whichever is smaller.",
    "Use this function in every place that sends entries.",
    "When a reply raises `matchIndex` and the member still lacks entries, send it the next entries at once.",
    "When a success raises nothing, or a refusal doesn't lower `nextIndex`, send nothing.",
  ),
];

export const undisturbed: Hints = [
  "n3 can't reach the leader n1, but n2 reaches both of them. n3's election timer runs out again and again. How does n1 hear of n3's new term, and what must n1 do then?",
  "A server should begin a term only if it can win, and lead only as long as others answer: see “12.7 Undisturbed”, and thesis §9.6, §4.2.3 and §6.2. A server that answers PreVote changes nothing in itself.",
  steps(
    "When the election timer runs out, set it anew and send PreVote. Keep your term, and count your own yes.",
    "When a majority has said yes to your term + 1, start the election as you did before.",
    "When you hear a leader, forget the yeses. Remember for `electionMinMs` that you have heard it: a timer can do that.",
    "During this time, and while you lead yourself, answer no to PreVote, and ignore RequestVote.",
    "As a leader, list the members that answer. Every `electionMaxMs`, step down if they are no majority. Otherwise begin a new list.",
  ),
];
