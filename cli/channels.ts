// The WebSockets of `exec` and `portforward`. The first byte of each message is the number of its channel.
// https://github.com/kubernetes/enhancements/tree/master/keps/sig-api-machinery/4006-transition-spdy-to-websockets
//
// The client's classes Exec and PortForward are not used: they read their input without a limit, so a piped dump would fill the memory.

import { Writable } from "node:stream";
import { Failure } from "./failure";
import type { Kubernetes } from "./kubernetes";

/** The parts of the package `ws` that are used here. */
interface Socket {
    readonly isPaused: boolean;
    send(message: Buffer, done?: () => void): void;
    on(event: "close", listener: () => void): void;
    ping(): void;
    pause(): void;
    resume(): void;
    terminate(): void;
}

export interface Channels {
    /** A stream into a channel. */
    readonly input: (channel: number) => Writable;
    readonly closed: Promise<void>;
    readonly close: () => void;
}

/** Load balancers in front of an API server end idle connections, some after a minute. */
const PING_SECONDS = 20;

/** `receive` gets each message. If it returns a stream that is full, no more messages are read until that has drained. */
export async function openChannels(
    kubernetes: Kubernetes,
    path: string,
    receive: (channel: number, data: Buffer) => Writable | undefined,
): Promise<Channels> {
    const { WebSocketHandler } = await import("@kubernetes/client-node/dist/web-socket-handler.js");
    let socket: Socket | undefined = undefined;
    const onMessage = (channel: number, data: Buffer) => {
        const output = receive(channel, data);
        if (output?.writableNeedDrain && socket?.isPaused === false) {
            socket.pause();
            output.once("drain", () => socket?.resume());
        }
        return true;
    };
    const connecting = new WebSocketHandler(kubernetes.config).connect(path, null, onMessage);
    socket = await connecting.catch(refused);
    return channelsOf(socket);
}

function channelsOf(socket: Socket): Channels {
    const pings = setInterval(() => socket.ping(), PING_SECONDS * 1000);
    const closed = new Promise<void>((resolve) => socket.on("close", resolve));
    // A message that cannot be sent is no error of the stream: `closed` tells that the connection has ended.
    const send = (message: Buffer, done: () => void) => socket.send(message, () => done());
    return {
        input: (channel) =>
            new Writable({
                write: (data: Buffer, _, done) =>
                    send(Buffer.concat([Buffer.of(channel), data]), done),
            }),
        closed: closed.finally(() => clearInterval(pings)),
        close: () => socket.terminate(),
    };
}

function refused(error: unknown): never {
    const { message } = error as Error;
    const remedy = message.includes("403") ? "That needs Kubernetes' role edit" : "Try again";
    throw new Failure(`Cannot connect to the pod: ${message}. ${remedy}.`);
}
