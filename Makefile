# Targets need git, make and Node ≥ 20 with npm; Node 26 comes as a dependency. docs/testing.md says what CI needs besides.
.DEFAULT_GOAL := help
SHELL := /bin/sh
BIN := node_modules/.bin
# Programs run under the checkout's own Node, never the system's.
NODE := $(BIN)/node
SEED ?= 1
SEEDS ?= 1
# For programs that choose a random seed unless SEED is set.
GIVEN_SEED := $(if $(filter file,$(origin SEED)),,--seed $(SEED))
IMAGE ?= docker.io/local/tidemark:$(shell sed -n 's/^  "version": "\(.*\)",/\1/p' package.json)
FROM ?= $(shell $(NODE) -p 'require("./test/compat/releases.ts").NEWEST_RELEASE')
OUT ?= .cache/tidemark-image.tar

.PHONY: help
help: ## This list
	@awk 'BEGIN { FS = ":.*## " } /^[a-z-]+:.*## / { printf "  make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: setup
setup: ## Install Node 26 and the dependencies, and the tidemark command for npx
	@node .ci/setup.mjs

.PHONY: test
test: setup ## All tests (T=path or name: only those)
	@$(NODE) --experimental-vm-modules --disable-warning=ExperimentalWarning node_modules/jest/bin/jest.js $(T)

.PHONY: check
check: setup ## Format, lint, types and the repository's own rules
	@$(BIN)/biome check . && echo "format: clean"
	@PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/oxlint --type-aware --deny-warnings && echo "lint: clean"
	@$(BIN)/tsc -p . && echo "types: clean"
	@$(NODE) test/compat/main.ts --code
	@$(MAKE) --no-print-directory test T=test/tidy

.PHONY: format
format: setup ## Write every file as the formatter wants it
	@$(BIN)/biome check --write .

.PHONY: compat
compat: setup ## Is all there that was released: commands, routes, APIs, settings, resources, values, metrics, targets
	@$(NODE) test/compat/main.ts

.PHONY: compat-roll
compat-roll: setup ## Upgrade and roll back process by process while clients write (FROM=14566eb: from that release)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/compat/roll.ts --from $(FROM)
	@$(NODE) test/simulation/store/main.ts --seeds 20 --quiet --from $(FROM)

.PHONY: demo
demo: setup ## The main job on real data: three brokers, a killed leader, nothing lost (INPUT=file for your own)
	@$(NODE) examples/demo/main.ts $(if $(INPUT),--input "$(INPUT)")

.PHONY: e2e
e2e: setup ## Kill, freeze and restart real processes while clients write; then count what is there
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/e2e/failover.ts

.PHONY: histories
histories: setup ## Transactions while processes are killed and paused; looks for anomalies (MINUTES=10; needs Go)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/histories/main.ts $(MINUTES)

.PHONY: chaos
chaos: setup ## The same with damaged files and network partitions too (MINUTES=60, SEED=n; needs Go and Linux)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/chaos/main.ts --minutes $(or $(MINUTES),2) $(GIVEN_SEED)

.PHONY: fuzz
fuzz: setup ## Coverage-guided fuzzing of all decoders and file readers with Jazzer.js (MINUTES=10, ONLY=group)
	@$(NODE) test/fuzz/jazzer.ts --minutes $(or $(MINUTES),2) $(GIVEN_SEED) $(if $(ONLY),--only $(ONLY))

.PHONY: e2e-kubernetes
e2e-kubernetes: setup ## On a real Kubernetes of three nodes: install, kill, lose, roll, scale (S="2 6": only these)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/e2e/kubernetes/main.ts $(S)

.PHONY: scale
scale: setup ## The operator and a real API server with 100 played brokers and 100,000 partitions (ARGS=--help)
	@$(NODE) test/scale/main.ts $(ARGS)

.PHONY: client-state
client-state: setup ## Compare the broker's estimates of the memory of groups, ids and producers with its heap
	@$(NODE) --expose-gc test/scale/client-state.ts

.PHONY: kube-up
kube-up: setup ## A real Kubernetes of three nodes on this machine (root, Debian): eval "$$(make -s kube-up)"
	@$(NODE) test/e2e/kubernetes/cluster/main.ts up

.PHONY: kube-down
kube-down: setup ## Take that Kubernetes away, and all that a killed run of it left
	@$(NODE) test/e2e/kubernetes/cluster/main.ts down

.PHONY: sim
sim: setup ## Simulate SEEDS seeds from SEED on
	@$(NODE) test/simulation/main.ts --seed $(SEED) --seeds $(SEEDS)

.PHONY: sim-store
sim-store: setup ## Simulate controllers that share MetadataShards: SEEDS seeds from SEED on (ARGS=--released: old ones too)
	@$(NODE) test/simulation/store/main.ts --seed $(SEED) --seeds $(SEEDS) $(ARGS)

.PHONY: sim-smoke
sim-smoke: setup ## Simulate twenty seeds
	@$(NODE) test/simulation/main.ts --seed 1 --seeds 20

.PHONY: sim-ci
sim-ci: setup ## Simulate 2,000 seeds (ARGS=400, as in CI: so many), and enough must have happened in them
	@$(NODE) test/simulation/store/main.ts --seeds 50 --quiet
	@$(NODE) test/simulation/ci.ts $(ARGS)

.PHONY: sim-plants
sim-plants: setup ## Show that the simulation can fail: every planted bug must break an invariant
	@$(NODE) test/simulation/plants.ts

.PHONY: crds
crds: setup ## Write crds/, docs/resources.md and the tables of docs/configuration.md out of what the code says
	@$(NODE) test/crds/write.ts

.PHONY: test-crds
test-crds: setup ## Ask a real API server whether it takes what it must and refuses what it must
	@$(NODE) test/crds/main.ts

.PHONY: protocol
protocol: setup ## Compare our declarations of the protocol with Kafka's own, field by field (needs Maven)
	@$(NODE) test/protocol/compare-with-kafka.ts

.PHONY: bench
bench: setup ## Tidemark against Apache Kafka, one table; writes docs/benchmarks.md (ARGS=--quick while developing)
	@$(NODE) bench/main.ts $(ARGS)

.PHONY: bench-limits
bench-limits: setup ## The largest requests of every API and route: how long do other clients stall, and at what memory
	@$(NODE) bench/limits/main.ts

.PHONY: bench-against
bench-against: setup ## What produce and fetch cost here and at the commit BASE, in 20 alternating pairs (PAIRS=n)
	@$(NODE) test/compat/produce-cost.ts "$(BASE)" $(PAIRS)

.PHONY: bench-start
bench-start: setup ## A clean start with 10,000 partitions, here and at the commit BASE
	@$(NODE) test/compat/start-cost.ts "$(BASE)"

.PHONY: bench-damage
bench-damage: setup ## How long a damaged batch delays consumers and takes to repair; produce latency during a scrub
	@$(NODE) bench/damage/main.ts

.PHONY: conformance
conformance: setup ## Clients of others, feature by feature; writes docs/compatibility.md (ARGS=--secure: they log in over TLS)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts $(ARGS)

.PHONY: conformance-ci
conformance-ci: setup ## The part of conformance that CI runs: two minutes, every cell of it must work
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts --ci
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/main.ts --ci --secure

.PHONY: conformance-security
conformance-security: setup ## Logins and rights of three users, answer by answer beside a real Kafka (needs Java and Maven)
	@$(NODE) --disable-warning=TimeoutNegativeWarning test/conformance/security/main.ts $(ARGS)

.PHONY: client-config-check
client-config-check: setup ## Properties files that we read and write, against Kafka's own classes (needs Java and Maven)
	@$(NODE) test/conformance/client-config/main.ts

.PHONY: dump-check
dump-check: setup ## Apache Kafka's DumpLogSegments over files that our brokers wrote (needs Java and Maven)
	@$(NODE) test/dump-log-segments.ts

.PHONY: image
image: setup ## The image as a tar, without Docker (IMAGE=name:tag, OUT=file)
	@mkdir -p $(dir $(OUT)) && $(NODE) charts/image/build.ts $(OUT) $(IMAGE)

.PHONY: kind
kind: setup ## Chart and quickstart on a Kubernetes of three nodes in Docker, or on the one of KUBECONFIG
	@mkdir -p $(dir $(OUT)) && $(NODE) charts/kind.ts $(OUT) $(IMAGE)

.PHONY: package-check
package-check: setup ## Install the package as users do, packed and from a git URL, and send a record through it
	@$(NODE) package/check.ts

.PHONY: chart
chart: setup ## Write what the chart takes from elsewhere: CRDs, README, dashboards
	@$(NODE) charts/generate/main.ts

.PHONY: chart-lint
chart-lint: setup ## Render the chart with several sets of values and check what it promises (needs helm, or Go to build it)
	@$(NODE) charts/lint.ts

.PHONY: rules-check
rules-check: setup ## Every alert fires by its fault and clears without it, in Prometheus' own evaluation (needs promtool)
	@$(NODE) charts/rules/main.ts

.PHONY: panels-check
panels-check: setup ## Every panel about brokers, asked of a real Prometheus that scrapes a cluster (needs Prometheus)
	@$(NODE) charts/dashboards/main.ts

.PHONY: hooks
hooks: ## Run `make check` before every commit of this checkout
	@git config core.hooksPath .githooks

.PHONY: clean
clean: ## Remove what make made: dependencies, caches, data of `tidemark up`
	rm -rf node_modules .cache coverage dist tidemark-data

.PHONY: ci
ci: ## All that has to be green before a change lands
	@.ci/run
