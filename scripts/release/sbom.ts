// The SBOM of the package, in CycloneDX. npm's own would have either all tools of the development, or none of the bundled packages: in
// package.json, both are devDependencies.

import type { Manifest } from "./rules";

interface Component {
    /** `name@version` */
    readonly "bom-ref": string;
    readonly properties?: readonly { readonly name: string; readonly value: string }[];
}

/** The part of CycloneDX that changes here. */
export interface Sbom {
    readonly metadata: { readonly component: Component };
    readonly components: readonly Component[];
    readonly dependencies: readonly { readonly ref: string; readonly dependsOn: string[] }[];
}

// Source: the namespace cdx:npm of CycloneDX's property taxonomy.
const DEVELOPMENT = "cdx:npm:package:development";
const BUNDLED = "cdx:npm:package:bundled";

/**
 * Keeps the packages that are bundled, and those that npm installs with the package.
 *
 * @param whole - the output of `npm sbom` for the checkout
 * @param bundled - the bundled packages, as `name@version`
 * @throws if npm does not know a bundled package
 */
export function sbomOf(whole: Sbom, bundled: readonly string[], { name }: Manifest): Sbom {
    const components = whole.components.flatMap((component) => {
        const properties = component.properties ?? [];
        const others = properties.filter((property) => property.name !== DEVELOPMENT);
        if (bundled.includes(component["bom-ref"])) {
            const marked = [...others, { name: BUNDLED, value: "true" }];
            return { ...component, scope: "required", properties: marked };
        }
        return others.length === properties.length ? component : [];
    });
    const kept = new Set(components.map((component) => component["bom-ref"]));
    const unknown = bundled.filter((each) => !kept.has(each));
    if (unknown.length > 0) {
        throw new Error(`The lockfile lacks the bundled ${unknown.join(", ")}: run npm ci.`);
    }
    const root = whole.metadata.component["bom-ref"];
    const dependencies = whole.dependencies
        .filter(({ ref }) => ref === root || kept.has(ref))
        .map(({ ref, dependsOn }) => {
            const all = ref === root ? [...dependsOn, ...bundled] : dependsOn;
            return { ref, dependsOn: [...new Set(all)].filter((each) => kept.has(each)) };
        });
    // npm names the root after the folder of the checkout.
    const component = { ...whole.metadata.component, name };
    return { ...whole, metadata: { ...whole.metadata, component }, components, dependencies };
}
