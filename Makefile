# Commands for trying Quorum on one machine. The logic is in sandbox/; this file only names it.
# Prerequisites: Debian 12 or newer, root, Node 26 or newer, Go 1.27 or newer, make.
# QUORUM_CACHE and QUORUM_STATE set the folders for built tools and for state.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# They can be set on make's command line or in the environment.
export QUORUM_CACHE QUORUM_STATE

PACKAGES := node_modules/.package-lock.json
SITE_PACKAGES := site/node_modules/.package-lock.json
SANDBOX := node --import tsx sandbox/cli.ts
NAMES := $(if $(ENGINE),$(ENGINE)) $(if $(IMAGE),$(IMAGE)) $(if $(ADDON),$(ADDON))

.PHONY: help up sandbox status down stop clean kubeconfig pulumi shell sql zone-down zone-up tools images tenants test soak bench \
	verify verify-gke site site-preview

help: ## Print this
	@echo 'make up              start a local Kubernetes with three zones, and a database on it'
	@echo '  ENGINE=postgresql  the database; IMAGE=localhost/mysql:9.7-r1 its image; ADDON=backup, kine, monitoring or pooler'
	@echo '  PLATFORM=gke       on a stand-in for Google Cloud: the program also creates the cluster, machines and disks'
	@echo 'make sql             open a client of the database'
	@echo 'make status          show what runs, and the database'\''s status'
	@echo 'make pulumi ARGS=... run the Pulumi CLI on the stack, for example ARGS="config set quorum:replicas 5"'
	@echo 'make shell           open a shell in which pulumi, kubectl and quorum reach the sandbox, for further stacks'
	@echo 'make zone-down ZONE=b, make zone-up ZONE=b   cut the power of a zone, and restore it'
	@echo 'make down            destroy the database; the sandbox stays'
	@echo 'make stop            stop the sandbox, and delete its disks'
	@echo 'make clean           stop, and delete everything except the cache of built tools and images'
	@echo
	@echo 'make sandbox         start the sandbox without a database; ENGINE=... and IMAGE=... load images; PLATFORM=gke'
	@echo '  CLUSTERS=3         three Kubernetes clusters side by side, with one zone each'
	@echo 'make tools, images   get all tools, build all images, in advance'
	@echo 'make kubeconfig      print the path for KUBECONFIG'
	@echo 'make tenants         start a service on the sandbox that gives each tenant a database (examples/tenants)'
	@echo 'make test, bench     run the short tests, the benchmarks; make test ARGS=all runs every test'
	@echo 'make site            build the documentation site into site/dist; make site-preview also serves it'
	@echo 'make soak SEED=7     search for rare failures: the torture, the whole matrices and the sample databases'
	@echo 'make verify ENGINE=cockroachdb   check the promises on the current cluster of kubectl, with the vendor'\''s image; asks first'
	@echo '  IMAGE=... another image; CLUSTER=sandbox instead of yours; ONLY=words some promises; writes a page with the results'
	@echo 'make verify-gke PROJECT=...   check the promises in your project on Google Cloud; shows the price, and asks first'
	@echo '  ENGINE=mysql REGION=europe-west1 (or ZONES=...) TYPE=e2-standard-2; CLOUD=stand-in without Google'

# Runs npm ci if the lockfile is newer than the installed packages.
$(PACKAGES): package-lock.json
	npm ci --no-audit --no-fund
	@touch $@

$(SITE_PACKAGES): site/package-lock.json
	npm ci --prefix site
	@touch $@

up: $(PACKAGES)
	@$(SANDBOX) up --engine='$(ENGINE)' --image='$(IMAGE)' --addon='$(ADDON)' --platform='$(PLATFORM)'

sandbox: $(PACKAGES)
	@$(SANDBOX) sandbox --platform='$(PLATFORM)' --clusters='$(CLUSTERS)' $(NAMES)

status down stop clean kubeconfig sql tools: $(PACKAGES)
	@$(SANDBOX) $@

images: $(PACKAGES)
	@$(SANDBOX) images $(NAMES)

pulumi: $(PACKAGES)
	@$(SANDBOX) pulumi -- $(ARGS)

shell: $(PACKAGES)
	@$(SANDBOX) shell

zone-down zone-up: $(PACKAGES)
	@$(SANDBOX) $@ '$(ZONE)'

tenants: $(PACKAGES)
	node --import tsx examples/tenants/main.ts

test: $(PACKAGES)
	node --import tsx test/run.ts $(ARGS)

soak: $(PACKAGES)
	SEED='$(SEED)' node --import tsx test/run.ts --soak $(ARGS)

verify: $(PACKAGES)
	@node --import tsx test/verify/main.ts --engine='$(ENGINE)' --image='$(IMAGE)' --cluster='$(CLUSTER)' \
		--client-image='$(CLIENT_IMAGE)' --config='$(CONFIG)' --only='$(ONLY)' --yes='$(YES)' --remove='$(REMOVE)'

verify-gke: $(PACKAGES)
	@node --import tsx test/verify-gke/main.ts --project='$(PROJECT)' --cloud='$(CLOUD)' --engine='$(ENGINE)' \
		--region='$(REGION)' --zones='$(ZONES)' --type='$(TYPE)' --only='$(ONLY)' --yes='$(YES)' --remove='$(REMOVE)'

bench: $(PACKAGES) $(SITE_PACKAGES)
	node --import tsx bench/main.ts $(ARGS)

site: $(PACKAGES) $(SITE_PACKAGES)
	npm --prefix site run build

site-preview: site
	npm --prefix site run preview
