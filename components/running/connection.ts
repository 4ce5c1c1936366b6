// The connection over which a program reads from Kubernetes while an update runs.

import type * as pulumi from "@pulumi/pulumi";
import { type ClientSettings, connect, type LoggedIn, unlessRefused } from "./client";
import { usableSettings } from "./provider";

/** One login for several readers. */
export class Connection {
    private login: Promise<LoggedIn | undefined> | undefined;

    public constructor(private readonly settings: pulumi.Output<ClientSettings>) {}

    /**
     * Returns the answer to a request; `undefined` if there is no kubeconfig, or if the request is refused or fails.
     *
     * @internal
     */
    public ask<T>(request: (config: LoggedIn) => Promise<T>): Promise<T | undefined> {
        return this.send(request).catch(() => undefined);
    }

    /**
     * The same with a second try, because a login may expire during a long update. A second failure is thrown.
     *
     * @internal
     */
    public demand<T>(request: (config: LoggedIn) => Promise<T>): Promise<T | undefined> {
        return this.send(request).catch(() => this.send(request));
    }

    private async send<T>(request: (config: LoggedIn) => Promise<T>): Promise<T | undefined> {
        const login = (this.login ??= this.open());
        try {
            const config = await login;
            return config && (await unlessRefused(request(config)));
        } catch (error) {
            // The login may have expired. Another reader may have logged in again already.
            if (this.login === login) this.login = undefined;
            throw error;
        }
    }

    private async open(): Promise<LoggedIn | undefined> {
        const settings = await usableSettings(this.settings);
        return settings && connect(settings);
    }
}
