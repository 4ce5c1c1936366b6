// Rspress's theme with our front page and our search. An export of this file replaces the original with the same name.
import { NoSSR, withBase } from "@rspress/core/runtime";
import { DocContent } from "@rspress/core/theme-original";
import { createElement, type KeyboardEvent } from "react";
import "./front.css";
import "./pages.css";
import "./search.css";

export * from "@rspress/core/theme-original";

export const HomeLayout = () => (
    <main className="rp-doc front">
        <DocContent components={{}} />
    </main>
);

/** Enter in the search field opens the first result. Pagefind itself opens only a result that has the focus. */
function openFirstResult({
    key,
    target,
    currentTarget,
    nativeEvent,
}: KeyboardEvent<HTMLElement>): void {
    if (key !== "Enter" || nativeEvent.isComposing || !(target instanceof HTMLInputElement)) return;
    currentTarget.querySelector<HTMLElement>(".pf-results > li:first-child a")?.click();
}

/** Pagefind's elements fill themselves, and React would take their content for an error in the built page. */
export const Search = () => (
    <NoSSR>
        {createElement("pagefind-config", { "bundle-path": withBase("/pagefind/") })}
        {createElement("pagefind-modal-trigger", { placeholder: "Search" })}
        {createElement("pagefind-modal", { onKeyDown: openFirstResult })}
    </NoSSR>
);
