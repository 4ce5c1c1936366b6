// How the rolling update reads the members' reports. test/unit/pod/stops.test.ts has its wait.
import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { connect } from "../../../components/running/client.js";
import { Connection } from "../../../components/running/connection.js";
import { readStandings } from "../../../components/running/stops.js";
import { ApiServer } from "../cli/api-server.js";

async function read(answer: object | number) {
    const api = await ApiServer.start();
    api.answer = () => answer;
    const connection = new Connection(pulumi.output({}));
    const login = connect({ kubeconfig: api.kubeconfig });
    vi.spyOn(connection as unknown as { open: () => unknown }, "open").mockReturnValue(login);
    return [
        ...(await readStandings(connection, { namespace: "shop", name: "orders-reports" })).keys(),
    ];
}

test("only current reports count, and none if the login may not read them", async () => {
    const report = (at: string) => JSON.stringify({ at, standing: { work: [] } });
    const data = { old: report("2001-01-01T00:00:00Z"), current: report("2999-01-01T00:00:00Z") };
    expect(await read({ data })).toEqual(["current"]);
    expect(await read(403)).toEqual([]);
});
