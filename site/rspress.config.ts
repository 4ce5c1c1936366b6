// The site. SITE_BASE is its path on the server, such as /quorum/.
import { defineConfig } from "@rspress/core";
import { GROUPS } from "./navigation.js";
import { REPOSITORY } from "./sources.js";

const base = process.env["SITE_BASE"] ?? "/";

// Rspress knows the anchors of a page only if it has compiled that page. With its cache, a broken link to an unchanged page would pass.
process.env["RSPRESS_PERSISTENT_CACHE"] = "false";

export default defineConfig({
    root: "pages",
    outDir: "dist",
    base,
    lang: "en",
    title: "Quorum",
    description: "Distributed databases on Kubernetes, as one Pulumi program",
    icon: "/logo.svg",
    logo: "/logo.svg",
    logoText: "Quorum",
    // A second build, of Markdown for language models. docs/ is that already.
    llms: false,
    markdown: { link: { checkDeadLinks: true, checkAnchors: true } },
    // Rspress's own search finds only exact phrases: "restore backup" has no result. Pagefind indexes the built pages instead.
    search: false,
    head: [
        ["link", { rel: "stylesheet", href: `${base}pagefind/pagefind-component-ui.css` }],
        `<script type="module" src="${base}pagefind/pagefind-component-ui.js"></script>`,
    ],
    themeConfig: {
        nav: GROUPS.map(({ text, items }) => ({
            text,
            link: items[0]!.link,
            activeMatch: `^(${items.map(({ link }) => link).join("|")})(\\.html)?$`,
        })),
        sidebar: {
            "/": GROUPS.map(({ text, items }) => ({
                text,
                items: items.map(({ text, link }) => ({ text, link })),
                collapsed: true,
            })),
        },
        socialLinks: [{ icon: "github", mode: "link", content: REPOSITORY }],
    },
});
