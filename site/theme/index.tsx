// Rspress's theme with our front page and our search. An export of this file replaces the original with the same name.
import { NoSSR, withBase } from "@rspress/core/runtime";
import { DocContent } from "@rspress/core/theme-original";
import { createElement } from "react";
import "./front.css";
import "./pages.css";
import "./search.css";

export * from "@rspress/core/theme-original";

export const HomeLayout = () => (
    <main className="rp-doc front">
        <DocContent components={{}} />
    </main>
);

/** Pagefind's elements fill themselves, and React would take their content for an error in the built page. */
export const Search = () => (
    <NoSSR>
        {createElement("pagefind-config", { "bundle-path": withBase("/pagefind/") })}
        {createElement("pagefind-modal-trigger", { placeholder: "Search" })}
        {createElement("pagefind-modal")}
    </NoSSR>
);
