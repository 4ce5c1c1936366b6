// A client for a provider in tests. The provider runs with its real gRPC service, and with an engine that drops log messages. All values
// are sent over gRPC, as from the CLI, so the tests see each response as the engine does.

import grpc from "@grpc/grpc-js";
import type {
    CheckResponse,
    CreateResponse,
    DiffResponse,
    UpdateResponse,
} from "@pulumi/pulumi/proto/provider_pb.js";
import { handler } from "../pulumi/grpc-handler.js";
import { fromStruct, toStruct, type TreeObject } from "../pulumi/property-tree.js";
import { emptyPb, engineGrpc, providerGrpc, providerPb } from "../pulumi/protocol.js";
import { serve, type Service, type Serving } from "../pulumi/serve.js";

/** A resource as the engine keeps it. */
export interface Stored {
    readonly urn: string;
    readonly id: string;
    readonly inputs: TreeObject;
    readonly state: TreeObject;
}

type Done<Response> = (error: grpc.ServiceError | null, response: Response) => void;

function ask<Response>(call: (done: Done<Response>) => unknown): Promise<Response> {
    return new Promise((resolve, reject) => {
        call((error, response) => {
            if (error === null) resolve(response);
            else reject(new Error(error.details));
        });
    });
}

export class ProviderClient {
    private constructor(
        private readonly client: InstanceType<typeof providerGrpc.ResourceProviderClient>,
        private readonly servers: readonly Serving[],
    ) {}

    static async start(
        makeService: (version: string, engineAddress: string) => Service,
        configuration: TreeObject,
    ): Promise<ProviderClient> {
        const engine = await serve({
            definition: engineGrpc.EngineService,
            implementation: { log: handler(() => new emptyPb.Empty()) },
        });
        const provider = await serve(makeService("0.0.0", `127.0.0.1:${engine.port}`));
        const client = new providerGrpc.ResourceProviderClient(
            `127.0.0.1:${provider.port}`,
            grpc.credentials.createInsecure(),
        );
        const request = new providerPb.ConfigureRequest();
        request.setArgs(toStruct(configuration));
        request.setAcceptsecrets(true);
        await ask((done) => client.configure(request, done));
        return new ProviderClient(client, [provider, engine]);
    }

    stop(): void {
        this.client.close();
        for (const server of this.servers) server.stop();
    }

    async create(urn: string, args: TreeObject): Promise<Stored> {
        const inputs = await this.check(urn, args);
        const request = new providerPb.CreateRequest();
        request.setUrn(urn);
        request.setProperties(toStruct(inputs));
        const response = await ask<CreateResponse>((done) => this.client.create(request, done));
        return { urn, id: response.getId(), inputs, state: fromStruct(response.getProperties()) };
    }

    /** The inputs whose change would replace the resource. */
    async replaces(old: Stored, args: TreeObject, ignoreChanges: string[] = []): Promise<string[]> {
        const request = new providerPb.DiffRequest();
        describeChange(request, old, await this.check(old.urn, args, old.inputs), ignoreChanges);
        const response = await ask<DiffResponse>((done) => this.client.diff(request, done));
        return response.getReplacesList();
    }

    async update(old: Stored, args: TreeObject, ignoreChanges: string[] = []): Promise<Stored> {
        const inputs = await this.check(old.urn, args, old.inputs);
        const request = new providerPb.UpdateRequest();
        describeChange(request, old, inputs, ignoreChanges);
        const response = await ask<UpdateResponse>((done) => this.client.update(request, done));
        return { ...old, inputs, state: fromStruct(response.getProperties()) };
    }

    async delete({ urn, id, state }: Stored): Promise<void> {
        const request = new providerPb.DeleteRequest();
        request.setUrn(urn);
        request.setId(id);
        request.setProperties(toStruct(state));
        await ask((done) => this.client.delete(request, done));
    }

    private async check(urn: string, news: TreeObject, olds?: TreeObject): Promise<TreeObject> {
        const request = new providerPb.CheckRequest();
        request.setUrn(urn);
        request.setNews(toStruct(news));
        if (olds !== undefined) request.setOlds(toStruct(olds));
        const response = await ask<CheckResponse>((done) => this.client.check(request, done));
        const failures = response.getFailuresList().map((failure) => failure.getReason());
        if (failures.length > 0) throw new Error(failures.join("\n"));
        return fromStruct(response.getInputs());
    }
}

function describeChange(
    request: InstanceType<typeof providerPb.DiffRequest | typeof providerPb.UpdateRequest>,
    old: Stored,
    inputs: TreeObject,
    ignoreChanges: string[],
): void {
    request.setUrn(old.urn);
    request.setId(old.id);
    request.setOlds(toStruct(old.state));
    request.setOldInputs(toStruct(old.inputs));
    request.setNews(toStruct(inputs));
    request.setIgnorechangesList(ignoreChanges);
}
