# Targets need git, make and Node ≥ 26 with npm; the exact Node version comes as a dependency. CONTRIBUTING.md says what CI needs besides.
.DEFAULT_GOAL := help
SHELL := /bin/sh
BIN := node_modules/.bin
# Programs run under the checkout's own Node, never the system's.
NODE := $(BIN)/node
# Tests run destructive commands, which a developer's profile would direct to a real cluster.
unexport TIDEMARK_PROFILE
SEED ?= 1
SEEDS ?= 1
# For programs that choose a random seed unless SEED is set.
GIVEN_SEED := $(if $(filter file,$(origin SEED)),,--seed $(SEED))
IMAGE ?= docker.io/local/tidemark:$(shell sed -n 's/^  "version": "\(.*\)",/\1/p' package.json)$(IMAGE_SUFFIX)
FROM ?= $(shell $(NODE) -p 'require("./test/harness/releases.ts").NEWEST_RELEASE')
OUT ?= .cache/tidemark-image$(IMAGE_SUFFIX).tar
IMAGE_FLAGS = --arch "$(ARCH)" --builder "$(BUILDER)" --base "$(BASE_IMAGE)"
# These targets and the processes that they start use the compile cache that `make setup` fills. Benchmarks and checks
# of the package and the image do not, because they must start processes as users do.
CACHED := test test-changed test-integration test-all test-properties check compat compat-roll e2e histories chaos degraded sim sim-store sim-mirror sim-ci \
	conformance conformance-ci conformance-mirroring conformance-security dump-check test-crds test-crds-oldest \
	panels-check drill soak compat-roll-ci
$(CACHED): export NODE_COMPILE_CACHE := $(CURDIR)/node_modules/.cache/tidemark
# V8's compilation cache and its retained maps (hidden classes) would keep the sandboxes of finished test files alive:
# a gigabyte in each worker. Without them the heap is small, and may grow further between collections.
JEST := $(NODE) --no-compilation-cache --retain-maps-for-n-gc=0 --heap-growing-percent=300 \
	--experimental-vm-modules --disable-warning=ExperimentalWarning node_modules/jest/bin/jest.js
INTEGRATION = $(shell $(NODE) -p 'require("./test/jest/integration.ts").INTEGRATION.join(" ")')
NIGHTLY_ONLY = $(shell $(NODE) -p 'require("./test/jest/integration.ts").NIGHTLY_ONLY.join(" ")')
# The unit tests of which `make test` runs only a sample of the seeds or crash points.
SAMPLED = $(shell grep -rl --include='*.test.ts' --exclude-dir=node_modules '^import .*testing/sample\.ts' *)

# Prints the described targets of the first $(1) groups, or of all groups.
list-targets = awk -v last=$(1) 'BEGIN { FS = ":.*\#\# " } \
	/^\#\#@ / { if (last && groups == last) exit; printf "%s%s\n", groups++ ? "\n" : "", substr($$0, 5) } \
	/^[a-z0-9-]+:.*\#\# / { printf "  make %-24s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Run Tidemark

.PHONY: demo
demo: setup ## Run the demo: three brokers, real data, a killed leader, nothing lost (INPUT=file uses your own data)
	@$(NODE) examples/demo/main.ts $(if $(INPUT),--input "$(INPUT)")

.PHONY: image
image: IMAGE_SUFFIX = $(if $(filter dev,$(VARIANT)),-dev)
image: setup ## Build the image as a tar file (VARIANT=dev, IMAGE=name:tag, OUT=file, ARCH=amd64|arm64|both, BUILDER=docker)
	@$(NODE) tools/image/build.ts $(OUT) $(IMAGE) --variant "$(VARIANT)" $(IMAGE_FLAGS)

.PHONY: kind
# Its image has another tag, so it must not replace the archive of `make image`.
kind: OUT := $(if $(filter file,$(origin OUT)),.cache/tidemark-kind-image.tar,$(OUT))
kind: setup ## Install the chart and quickstart on a three-node kind cluster (NODE_IMAGE=name:tag), or on that of KUBECONFIG
	@$(NODE) tools/kind.ts $(OUT) $(IMAGE) $(IMAGE_FLAGS)

##@ Develop

.PHONY: test-changed
test-changed: setup ## Run the tests of `make test` that your uncommitted changes reach, and name their nightly parts (BASE=main adds your commits)
	@files=$$($(NODE) test/jest/changed.ts $(if $(BASE),"$(BASE)")) && \
		if [ -n "$$files" ]; then TEST_SAMPLE=1 $(JEST) --runTestsByPath $$files; fi

.PHONY: test
test: setup ## Run the unit tests and a failover of a real cluster (T=path selects any tests, integration tests too)
	@$(if $(T),,TEST_SAMPLE=1) $(JEST) $(if $(T),$(T),$(INTEGRATION:%='--testPathIgnorePatterns=<rootDir>/%'))

.PHONY: check
check: setup ## Check formatting, lint, types and the repository's own rules
	@$(BIN)/biome check . && echo "format: clean"
	@PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/oxlint --type-aware --deny-warnings && echo "lint: clean"
	@$(BIN)/tsc -p . && $(BIN)/tsc -p console/web && echo "types: clean"
	@$(NODE) test/compat/main.ts --code
	@$(MAKE) --no-print-directory test T=test/tidy

.PHONY: format
format: setup ## Format all files
	@$(BIN)/biome check --write .

.PHONY: sim
sim: setup ## Run the simulator for SEEDS seeds, starting at SEED (ARGS="--with damage --trace")
	@$(NODE) test/simulation/main.ts --seed $(SEED) --seeds $(SEEDS) $(ARGS)

.PHONY: ci
ci: ## Run every check that must pass before a change is merged (INSTALL_PACKAGES=1 installs missing system packages)
	@.ci/run

.PHONY: nightly
nightly: setup ## Run all other checks, with seeds from the date (PARTS="fuzzing faults", DATE=YYYY-MM-DD)
	@$(NODE) test/tiers/main.ts nightly $(if $(DATE),--date "$(DATE)") $(PARTS)

.PHONY: clean
clean: ## Remove dependencies, caches, build output and the data of `tidemark up`
	rm -rf node_modules .cache coverage dist tidemark-data

.PHONY: help-all
help-all: ## List all targets: further tests, simulators, benchmarks and generators
	@$(call list-targets,0)

##@ The checkout

.PHONY: help
help: ## List the targets that you need first
	@$(call list-targets,2)

.PHONY: setup
setup: ## Install Node 26 and the dependencies; ./tidemark and the other targets do so on first use
	@node .ci/setup.mjs

.PHONY: hooks
hooks: ## Run `make check` before every commit of this checkout
	@git config core.hooksPath .githooks

##@ Generated files and releases

.PHONY: demo-picture
demo-picture: setup ## Run the demo and write its final screen to docs/demo.svg (use an idle machine)
	@$(NODE) examples/demo/picture.ts

.PHONY: console-pictures
console-pictures: setup ## Write the console's screenshots to docs/console/ (needs Chromium; ARGS=DIR also checks every page)
	@$(NODE) test/console/pictures.ts $(ARGS)

.PHONY: crds
crds: setup ## Generate crds/, and the reference of resources, configuration keys and commands in docs/reference/
	@$(NODE) test/crds/write.ts

.PHONY: release
release: setup ## Build images, chart, npm tarball, SBOMs and checksums, and print the push commands (REGISTRY=host/path)
	@$(NODE) tools/release.ts --registry "$(REGISTRY)" $(IMAGE_FLAGS)

.PHONY: chart
chart: setup ## Generate the chart's CRDs, README and dashboards
	@$(NODE) tools/generate/main.ts

##@ Tests

.PHONY: test-integration
test-integration: setup ## Run the tests that `make test` omits: real clusters, the image, the package, slow tests and all seeds (S=core: as in CI)
	@$(JEST) $(INTEGRATION:%=./%) $(SAMPLED:%=./%) $(if $(filter core,$(S)),$(NIGHTLY_ONLY:%='--testPathIgnorePatterns=<rootDir>/%'))

.PHONY: test-all
test-all: setup ## Run the tests of both `make test` and `make test-integration`
	@$(JEST)

.PHONY: test-properties
test-properties: setup ## Run the property tests with more seeds than `make test`, starting at SEED
	@SEED=$(SEED) SEEDS=$(SEED)-$$(($(SEED) + 49)) PLANNER_SEEDS=200 REPAIR_SEEDS=100 JSON_SCHEMA_SEEDS=1000 $(JEST) \
		test/operations common/planner/properties broker/storage/repair/compacted-repair test/fuzz/json-schema
	@$(NODE) test/fuzz/main.ts --seed $(SEED) --inputs 1000
	@$(NODE) broker/storage/testing/fuzz.ts 200 $(SEED)
	@$(NODE) broker/log-manager/testing/wal-fuzz.ts 200 $(SEED)

.PHONY: workflows-check
workflows-check: setup ## Check the GitHub workflows with actionlint (needs micromamba)
	@$(NODE) test/tiers/check-workflows.ts

.PHONY: compat
compat: setup ## Check that all released commands, routes, APIs, configs, resources, values, metrics and targets exist
	@$(NODE) test/compat/main.ts

.PHONY: compat-roll
compat-roll: setup ## Test a rolling upgrade and rollback while clients write (FROM=COMMIT selects the release)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/compat/roll.ts --from $(FROM)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/sync-default/main.ts
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/wal/roll.ts --from $(FROM)
	@$(NODE) test/compat/demotion.ts
	@$(NODE) test/operations/rollback.ts
	@$(NODE) test/simulation/store/main.ts --seeds 20 --quiet --from $(FROM)

.PHONY: compat-roll-ci
compat-roll-ci: setup ## Run the part of compat-roll that CI runs: an upgrade, a rollback and another upgrade
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/compat/roll.ts --from $(FROM) \
		--order "all of it, all back, and all again"
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/wal/roll.ts --from $(FROM)
	@$(NODE) test/compat/demotion.ts
	@$(NODE) test/operations/rollback.ts
	@$(NODE) test/simulation/store/main.ts --seeds 20 --quiet --from $(FROM)

.PHONY: e2e
e2e: setup ## Kill, pause and restart real processes while clients write, then verify the records
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/e2e/failover.ts

.PHONY: histories
histories: setup ## Check transactions for anomalies while processes are killed and paused (MINUTES=10, SEED=n, UNSYNCED=1; needs Go)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/histories/main.ts $(MINUTES) $(GIVEN_SEED) \
		$(if $(UNSYNCED),--unsynced)

.PHONY: chaos
chaos: setup ## Run histories with damage, network partitions and power loss (MINUTES=60, SEED=n, STORE=1, UNSYNCED=1; needs Go)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/main.ts --minutes $(or $(MINUTES),2) $(GIVEN_SEED) \
		$(if $(STORE),--store) $(if $(UNSYNCED),--unsynced)

.PHONY: chaos-wal
chaos-wal: setup ## Test power losses and damage with a write-ahead log (S=damage, SEED=n; needs Go)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/wal/main.ts $(GIVEN_SEED) $(S)

.PHONY: power-cuts
power-cuts: setup ## Cut the power of real ext4 volumes under default settings (S=1, SEED=n, ARGS="--cuts 5"; needs root and Go)
	@unshare --mount $(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/power-cuts/main.ts $(GIVEN_SEED) $(ARGS) $(S)

.PHONY: degraded
degraded: setup ## Check that service returns while a broker or node is degraded (S="disk-2s flaps"; ARGS=--kafka)
	@$(NODE) test/chaos/degraded/main.ts $(ARGS) $(S)

.PHONY: slow-link
slow-link: setup ## Compare clients behind a slow link with the newest release and Kafka (ARGS="--faults kill")
	@$(NODE) test/slow-link/main.ts $(ARGS)

.PHONY: soak
soak: setup ## Check that no process grows under churn (MINUTES=60 runs the long form; S=cluster|topics|operator)
	@$(NODE) --disable-warning=ExperimentalWarning test/soak/main.ts $(if $(MINUTES),--minutes "$(MINUTES)") $(S)

.PHONY: fuzz
fuzz: setup ## Fuzz all decoders and file readers with Jazzer.js, guided by coverage (MINUTES=10, ONLY=group)
	@$(NODE) test/fuzz/jazzer.ts --minutes $(or $(MINUTES),2) $(GIVEN_SEED) $(if $(ONLY),--only $(ONLY))

.PHONY: client-state
client-state: setup ## Compare the broker's memory estimates for groups, ids and producers with its heap
	@$(NODE) --expose-gc test/scale/client-state.ts

##@ Simulation

.PHONY: explore
explore: setup ## Check one partition's writes, faults and elections in bounded searches and random walks (ARGS=--large, or a search's name)
	@$(NODE) test/explorer/main.ts $(ARGS)

.PHONY: sim-store
sim-store: setup ## Simulate controllers that share MetadataShards (SEED, SEEDS; ARGS=--from=COMMIT adds a release)
	@$(NODE) test/simulation/store/main.ts --seed $(SEED) --seeds $(SEEDS) $(ARGS)

.PHONY: sim-mirror
sim-mirror: setup ## Run the mirror between two simulated clusters (SEED, SEEDS; ARGS=--trace)
	@$(NODE) test/simulation/migration/main.ts --seed $(SEED) --seeds $(SEEDS) $(ARGS)

.PHONY: sim-operator
sim-operator: setup ## Check that the operator converges after random edits and faults (SEED, SEEDS; ARGS=--trace)
	@$(NODE) test/convergence/main.ts --seed $(SEED) --seeds $(SEEDS) $(ARGS)

.PHONY: sim-ci
sim-ci: setup ## Simulate 2,000 seeds, check their coverage, and find the plants (ARGS="COUNT FIRST-SEED --no-plants")
	@$(NODE) test/simulation/store/main.ts --seeds 50 --quiet
	@$(NODE) test/simulation/migration/main.ts --seeds 12 --quiet --coverage
	@$(NODE) test/simulation/ci.ts $(ARGS)

.PHONY: sim-plants
sim-plants: setup ## Check that the simulator detects every injected bug
	@$(NODE) test/simulation/plants.ts

.PHONY: sim-restores
sim-restores: setup ## Restore 1,000 points of simulated runs, and check the restored clusters (ARGS="COUNT FIRST-SEED")
	@$(NODE) test/simulation/backup/many-restores.ts $(ARGS)

.PHONY: sim-backup-age
sim-backup-age: setup ## Measure the age of restore points with 3 and 100 simulated brokers, also in a rolling restart
	@$(NODE) test/simulation/backup/age.ts $(ARGS)

##@ Kafka compatibility

.PHONY: test-console-kafka
test-console-kafka: setup ## Use every page of the console against Apache Kafka (needs Java, Maven and Chromium)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/console/kafka.ts

.PHONY: protocol
protocol: setup ## Compare our protocol schemas with Kafka's, field by field (needs Maven)
	@$(NODE) test/protocol/compare-with-kafka.ts

.PHONY: conformance
conformance: setup ## Test third-party clients and write docs/reference/compatibility.md (ARGS=--secure: TLS and authentication)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts $(ARGS)

.PHONY: conformance-ci
conformance-ci: setup ## Run the four-minute subset of conformance that CI runs; every check must pass
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts --ci
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts --ci --secure
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/mirroring/main.ts --ci

.PHONY: conformance-security
conformance-security: setup ## Compare authentication and ACLs of three users with a real Kafka (needs Java and Maven)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/security/main.ts $(ARGS)

.PHONY: conformance-tiering
conformance-tiering: setup ## Compare tiered storage with a real Kafka, using Kafka's tools (needs Java and Maven)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/tiering/main.ts $(ARGS)

.PHONY: conformance-dead-letters
conformance-dead-letters: setup ## Compare the dead-letter topics of share groups with a real Kafka (needs Java and Maven)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/dead-letters/main.ts $(ARGS)

.PHONY: conformance-fetch
conformance-fetch: setup ## Compare fetch sizes and waiting with Kafka (needs Maven; ARGS="--round-trip-ms 20" measures)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/fetch/main.ts $(ARGS)

.PHONY: conformance-outage
conformance-outage: setup ## Test librdkafka and Java against brokers without a controller (needs Maven and root)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/outage/main.ts $(ARGS)

.PHONY: conformance-backup
conformance-backup: setup ## Destroy and restore a cluster under an exactly-once Kafka Streams application (needs Maven)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/backup/main.ts $(ARGS)

.PHONY: conformance-mirroring
conformance-mirroring: setup ## Migrate from three versions of Kafka, with Streams, Flink and Connect (needs Maven and PostgreSQL)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/mirroring/main.ts $(ARGS)

.PHONY: client-config-check
client-config-check: setup ## Check our properties files against Kafka's own classes (needs Java and Maven)
	@$(NODE) test/conformance/client-config/main.ts

.PHONY: protobuf-check
protobuf-check: setup ## Compare Protobuf descriptors, texts and verdicts with protoc's (FILES=500; needs micromamba)
	@$(NODE) test/protoc/main.ts $(GIVEN_SEED) $(if $(FILES),--files $(FILES))

.PHONY: avro-check
avro-check: setup ## Compare Avro texts and verdicts with Apache Avro's library (PAIRS=10000; needs Java and Maven)
	@$(NODE) test/avro-java/main.ts $(GIVEN_SEED) $(if $(PAIRS),--pairs $(PAIRS))

.PHONY: encoding-check
encoding-check: setup ## Read records encoded with a schema with Confluent's deserializers (CASES=3000; needs Python)
	@$(NODE) test/encoding/main.ts $(GIVEN_SEED) $(if $(CASES),--cases $(CASES))

.PHONY: dump-check
dump-check: setup ## Run Apache Kafka's DumpLogSegments on files that our brokers wrote (needs Java and Maven)
	@$(NODE) test/dump-log-segments.ts

##@ Kubernetes and the chart

.PHONY: e2e-kubernetes
e2e-kubernetes: setup ## Test install, failures, rolls and scaling on three Kubernetes nodes (S="2 6" selects scenarios)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/e2e/kubernetes/main.ts $(S)

.PHONY: scale
scale: setup ## Run the operator and a real API server with 100 simulated brokers and 100,000 partitions (ARGS=--help)
	@$(NODE) test/scale/main.ts $(ARGS)

.PHONY: kube-up
kube-up: setup ## Start the kind cluster of those tests (NODE_IMAGE overrides its image): eval "$$(make -s kube-up)"
	@$(NODE) test/e2e/kubernetes/cluster/main.ts up

.PHONY: kube-down
kube-down: setup ## Remove that Kubernetes cluster, and anything that a killed run left behind
	@$(NODE) test/e2e/kubernetes/cluster/main.ts down

.PHONY: test-kind
test-kind: setup ## Run `make kind` with the Docker Engine and node image of those tests, and delete its cluster
	@$(NODE) test/e2e/kubernetes/cluster/main.ts run sh test/e2e/kubernetes/make-kind.sh

.PHONY: test-crds
test-crds: setup ## Check that a real API server accepts valid resources and rejects invalid ones
	@$(NODE) test/crds/main.ts

.PHONY: test-crds-oldest
test-crds-oldest: setup ## Install the CRDs on the oldest Kubernetes that the chart accepts (needs micromamba)
	@$(NODE) test/crds/oldest.ts

.PHONY: chart-lint
chart-lint: setup ## Render the chart with several sets of values and check the output (needs helm, or Go to build it)
	@$(NODE) tools/lint.ts

.PHONY: rules-check
rules-check: setup ## Check that every alert fires on its fault and clears afterwards (needs promtool)
	@$(NODE) tools/rules/main.ts

.PHONY: drill
drill: setup ## Check conditions, status and alerts in simulated incidents (needs promtool; ARGS="--trace full disk")
	@$(NODE) test/drill/main.ts $(ARGS)

.PHONY: panels-check
panels-check: setup ## Run the queries of all broker panels against a scraped cluster (needs Prometheus)
	@$(NODE) tools/dashboards/main.ts

##@ Image and package

.PHONY: test-container
test-container: setup ## Run the image with Docker (S=features; S=pages: the commands in the docs; ENGINE=podman)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/container/main.ts $(S)

.PHONY: test-compose
test-compose: setup ## Run examples/compose (needs Docker with Compose; ENGINE=podman uses podman-compose)
	@$(NODE) test/container/main.ts compose

.PHONY: test-testcontainers
test-testcontainers: setup ## Run examples/testcontainers (needs Docker, Maven and Go; S=node|java|go selects one)
	@$(NODE) test/container/main.ts $(or $(S),node java go)

.PHONY: test-dockerfile
test-dockerfile: setup ## Build the Dockerfile and compare it with the daemonless build (needs root and debootstrap)
	@$(NODE) test/image/dockerfile.ts

.PHONY: test-image-arm
test-image-arm: setup ## Run a broker from the arm64 image's files under emulation (needs qemu-user-static)
	@$(NODE) test/image/arm64.ts

.PHONY: package-check
package-check: setup ## Install the package from a tarball and from a git URL, then produce and consume a record
	@$(NODE) package/check.ts

##@ Benchmarks

.PHONY: bench
bench: setup ## Measure chosen figures without publishing them (ARGS="--figures load"; --quick only tests the run)
	@$(NODE) bench/main.ts details $(ARGS)

.PHONY: bench-capacity
bench-capacity: setup ## Measure what one core carries, beside Apache Kafka or the commit BASE (ARGS=--help)
	@$(NODE) bench/main.ts capacity $(if $(BASE),--base "$(BASE)") $(ARGS)

.PHONY: bench-headlines
bench-headlines: setup ## Measure the headline figures against Apache Kafka in three hours (ARGS=--short: 25 minutes)
	@$(NODE) bench/main.ts headlines $(ARGS)

.PHONY: bench-aims
bench-aims: setup ## Measure the headline figures and the further figures in one run of four hours (ARGS=--help)
	@$(NODE) bench/main.ts headlines --aims $(ARGS)

.PHONY: bench-sizing
bench-sizing: setup ## Measure the figures for sizing in 40 minutes, and write them to the benchmarks page
	@$(NODE) bench/main.ts sizing

.PHONY: bench-limits
bench-limits: setup ## Measure memory and other clients' delay under the largest request of every API and route
	@$(NODE) bench/main.ts limits

.PHONY: bench-against
bench-against: setup ## Compare broker CPU time with the commit BASE (PAIRS=n; ARGS="tail tls" selects loads)
	@$(NODE) bench/main.ts against "$(BASE)" $(if $(PAIRS),--pairs $(PAIRS)) $(ARGS)

.PHONY: bench-counts
bench-counts: setup ## Count system calls, copies and allocations per request, and check their budgets (ARGS=--help)
	@$(NODE) --disable-warning=ExperimentalWarning bench/main.ts counts $(ARGS)

.PHONY: bench-brokers
bench-brokers: setup ## Measure the cost per record and the idle cost of 3, 9 and 18 brokers in six minutes (needs perf, gcc and micromamba)
	@$(NODE) bench/main.ts brokers $(ARGS)

.PHONY: bench-start
bench-start: setup ## Compare the time of a clean start with 10,000 partitions with the commit BASE
	@$(NODE) bench/main.ts start "$(BASE)"

.PHONY: bench-partitions
bench-partitions: setup ## Compare idle cost, first writes and the stop of 10,000 partitions with the commit BASE
	@$(NODE) bench/main.ts partitions "$(BASE)" $(ARGS)

.PHONY: bench-damage
bench-damage: setup ## Measure consumer delay and repair time for a damaged batch
	@$(NODE) bench/main.ts damage

.PHONY: bench-disk
bench-disk: setup ## Measure tail latency on a slow disk, optionally beside the commit BASE (needs root; ARGS=--help)
	@$(NODE) bench/main.ts disk $(if $(BASE),--base "$(BASE)") $(ARGS)

.PHONY: bench-synced
bench-synced: setup ## Measure synced topics on limited volumes, optionally beside the commit BASE (needs root; ARGS=--help)
	@$(NODE) bench/main.ts synced $(if $(BASE),--base "$(BASE)") $(ARGS)

.PHONY: bench-healing
bench-healing: setup ## Measure produce latency while the replicas of a dead broker are re-created
	@$(NODE) bench/main.ts healing $(ARGS)

.PHONY: bench-tenants
bench-tenants: setup ## Measure a tenant's produce latency while another tenant floods the cluster
	@$(NODE) bench/main.ts tenants $(ARGS)

.PHONY: bench-planner
bench-planner: setup ## Measure the balance and speed of replica plans in a minute (ARGS="scaling speed" selects parts)
	@$(NODE) bench/main.ts planner $(ARGS)

.PHONY: bench-tiering
bench-tiering: setup ## Measure tiered storage in half an hour (ARGS="cold memory" selects parts; --help lists sizes)
	@$(NODE) bench/main.ts tiering $(ARGS)

.PHONY: bench-backup
bench-backup: setup ## Measure backup and restore in 20 minutes (ARGS="loss commit" selects parts; --help lists sizes)
	@$(NODE) bench/main.ts backup $(ARGS)

.PHONY: bench-schemas
bench-schemas: setup ## Measure the schema registry in ten minutes, beside Apicurio (ARGS="lookups failover" selects parts)
	@$(NODE) bench/main.ts schemas $(ARGS)

.PHONY: bench-mirror
bench-mirror: setup ## Measure mirroring from Kafka, beside MirrorMaker 2 (ARGS="cpu lag promotion memory" selects parts)
	@$(NODE) bench/main.ts mirror $(ARGS)

.PHONY: bench-console
bench-console: setup ## Measure the web console in four minutes (ARGS="search idle" selects parts; --smoke tests the run)
	@$(NODE) bench/main.ts console $(ARGS)

.PHONY: bench-container
bench-container: setup ## Measure the container's startup and idle memory beside Kafka (needs root on Debian; ARGS=--help)
	@$(NODE) bench/main.ts container $(ARGS)

.PHONY: bench-kubernetes
bench-kubernetes: setup ## Measure failover on the kind cluster of e2e-kubernetes in five minutes (ARGS="--rounds 1")
	@$(NODE) --disable-warning=TimeoutNegativeWarning bench/main.ts kubernetes $(ARGS)
