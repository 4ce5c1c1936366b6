"""A database, and a Secret with its connection string in the application's namespace."""

import pulumi
import pulumi_kubernetes as k8s
import pulumi_quorum as quorum

config = pulumi.Config()
provider = k8s.Provider("kubernetes", context=config.get("context") or None)

application = k8s.core.v1.Namespace("shop", opts=pulumi.ResourceOptions(provider=provider))

database = quorum.DatabaseCluster(
    "orders",
    engine="postgresql",
    addons=["pooler"],
    resources={"memory": config.require("memory")},
    # Pulumi chooses the namespace's name, so this label is an output.
    pod={"labels": {"used-by": application.metadata.name}},
    # With `protect`, Pulumi refuses to delete the database. Scaling and upgrades still work.
    opts=pulumi.ResourceOptions(providers=[provider], protect=True),
)

k8s.core.v1.Secret(
    "database",
    metadata={"name": "database", "namespace": application.metadata.name},
    string_data={"DATABASE_URL": database.connection},
    opts=pulumi.ResourceOptions(provider=provider),
)

pulumi.export("application", application.metadata.name)
pulumi.export("endpoints", database.endpoints)
pulumi.export("pooler", database.addons["pooler"])
pulumi.export("password", database.binding["password"])
pulumi.export("commands", database.commands)
pulumi.export("readme", database.readme)
