// The one writer of an archive's log. Kubernetes starts a receiver while the previous one still stops, or runs on a node that is cut off.
// The store decides between them, because the log must also be archived while the API server is away. It needs no conditional write:
//
//   a new receiver   writes its id, then reads the announcement, then lists the pieces
//   for each piece   a receiver announces it, checks the id, uploads it, and checks the id again. Only then does the piece count
//
// So the new receiver lists every piece that counts. At most one more piece of the previous receiver can arrive, and that was announced.

import { randomUUID } from "node:crypto";
import { NewerFormat } from "../formats";
import type { Announcement, Archive } from "./archive";
import type { Piece } from "./catalogue";

/** Thrown when another receiver has become the writer. */
export class Replaced extends Error {}

export class Writer {
    private readonly id = randomUUID();

    public constructor(private readonly archive: Archive) {}

    /** Replaces the previous writer, and resolves to its last announcement. */
    public async takeOver(): Promise<Announcement | undefined> {
        await this.archive.refuseNewer();
        await this.archive.putWriter(this.id);
        return this.archive.announcement();
    }

    /** Uploads the piece that was prepared last. @throws Replaced */
    public async put(piece: Piece, announcement: Announcement): Promise<void> {
        await this.archive.putAnnouncement(announcement);
        await this.check();
        await this.archive.putPiece(piece);
        await this.check();
    }

    /** @throws Replaced */
    public async check(): Promise<void> {
        const id = await this.archive.writer().catch((error: unknown) => {
            throw error instanceof NewerFormat ? new Replaced(error.message) : error;
        });
        // Something else has deleted or damaged the object.
        if (id === undefined) return this.archive.putWriter(this.id);
        if (id !== this.id) throw new Replaced("another receiver has taken the archive over");
    }
}
