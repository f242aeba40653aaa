#!/usr/bin/env bash
# Runs a simulation for each seed, and prints what went wrong.
# Usage: ./simulate.sh [WHAT] [--seeds N] [--first SEED] [--trace] [--sabotage MISTAKE]
#   (nothing)       the metadata quorum            docs/design/simulation.md
#   replication     replicated partitions          docs/design/simulated-replication.md
#   moves           the same while they move
#   nodes           whole nodes                    docs/design/simulated-nodes.md
#   zookeeper       the same in ZooKeeper mode
#   migration       the same on their way to KRaft
#   transactions    transactions on whole nodes    docs/design/simulated-transactions.md
project=tests/Barnabas.Simulation
case ${1:-} in
    replication | moves) project=$project.Replication ;;
    nodes | zookeeper | migration | transactions) project=$project.Nodes ;;
esac
cd "$(dirname "${BASH_SOURCE[0]}")" && exec dotnet run --project "$project" --configuration "${CONFIGURATION:-Release}" -- "$@"
