site: dist
# The front page has no such element, so its summaries do not compete with the pages.
root_selector: .rspress-doc
exclude_selectors: [.rp-header-anchor]
