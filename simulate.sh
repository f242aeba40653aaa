#!/usr/bin/env bash
# Runs a simulation for each seed, and prints what went wrong.
#
# Usage: ./simulate.sh [WHAT] [--seeds N] [--first SEED] [--trace] [--sabotage MISTAKE]
#
#   quorum          the metadata quorum (default)  docs/design/simulation.md
#   replication     replicated partitions          docs/design/simulated-replication.md
#   moves           the same while they move
#   nodes           whole nodes                    docs/design/simulated-nodes.md
#   zookeeper       the same in ZooKeeper mode
#   migration       the same on their way to KRaft
#   transactions    transactions on whole nodes    docs/design/simulated-transactions.md
#   queues          share groups on whole nodes    docs/design/simulated-queues.md
#   balancer        the balancer on whole nodes    docs/design/balancing.md
#   tiering         tiered topics on whole nodes   docs/design/simulated-nodes.md
#   restore         the loss of all disks          docs/design/backups.md
#   blackouts       all nodes lose their power     docs/design/simulated-nodes.md
#   sick            one of three nodes falls sick  docs/design/simulation.md
#   stops           the nodes restart in turn      docs/design/simulation.md
#   large           24 brokers, and slow metadata  docs/design/simulation.md
#   mirrors         barnabas mirror                docs/design/mirroring.md
#   services        hosted services, the outbox    docs/design/simulated-services.md
#   tables          the client's tables            docs/design/simulated-services.md
#   totals          services with state in tables  docs/design/simulated-services.md
#
#        ./simulate.sh all [--minutes N] [--first SEED] [--jobs N]
#                   all of them on all cores, with new seeds, for 10 minutes by default
#        ./simulate.sh coverage [--minutes N] [--first SEED] [--jobs N]
#                   the same, and lists the branches that no seed has reached

cd "$(dirname "${BASH_SOURCE[0]}")" || exit
source bin/find-runtime.sh
find_runtime
configuration=${CONFIGURATION:-Release}
kinds=(quorum replication moves nodes zookeeper migration transactions queues balancer tiering restore blackouts sick stops large mirrors services tables totals)

usage() { sed -n '2,/^$/s/^# \{0,1\}//p' simulate.sh; }

refuse() {
    { echo "$*"; usage; } >&2
    exit 2
}

project_of() {
    case $1 in
        replication | moves) echo Barnabas.Simulation.Replication ;;
        nodes | zookeeper | migration | transactions | queues | balancer | tiering | restore | blackouts | sick | stops | large) echo Barnabas.Simulation.Nodes ;;
        mirrors) echo Barnabas.Simulation.Mirrors ;;
        services | tables | totals) echo Barnabas.Simulation.Services ;;
        *) echo Barnabas.Simulation ;;
    esac
}

# read_options "NAME..." ARGUMENT...: sets the variable NAME for each "--NAME NUMBER".
read_options() {
    local known=" $1 "
    shift
    while [ $# -gt 0 ]; do
        [[ $1 == --* && $known == *" ${1#--} "* ]] || refuse "Unknown flag $1."
        [[ $2 =~ ^[0-9]{1,9}$ ]] || refuse "$1 needs a whole number of at most nine digits."
        printf -v "${1#--}" %d $((10#$2))
        shift 2
    done
}

# Creates the directory $work. At the exit it is deleted, and all background processes are killed.
begin_work() {
    mkdir -p artifacts && work=$(mktemp -d "$PWD/artifacts/simulation.XXXXXX") || exit
    trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null; rm -rf "$work"' EXIT
}

# Builds the simulators and copies them to $work/bin, so that another build does not change them while they run.
build_simulators() {
    local project projects=(Barnabas.Simulation Barnabas.Simulation.Replication Barnabas.Simulation.Nodes Barnabas.Simulation.Mirrors Barnabas.Simulation.Services)
    {
        echo '<Solution>'
        for project in "${projects[@]}"; do echo "  <Project Path=\"../../tests/$project/$project.csproj\" />"; done
        echo '</Solution>'
    } >"$work/Simulators.slnx"
    echo "Building the simulators."
    # Projects outside a solution would otherwise lose its configuration.
    MSBUILDDISABLENODEREUSE=1 dotnet build "$work/Simulators.slnx" --configuration "$configuration" --verbosity quiet --nologo \
        -p:Optimize=true -p:ShouldUnsetParentConfigurationAndPlatform=false >"$work/build.log" 2>&1 || { cat "$work/build.log"; exit 1; }
    mkdir "$work/bin"
    for project in "${projects[@]}"; do
        cp -R "artifacts/bin/$project/$(echo "$configuration" | tr '[:upper:]' '[:lower:]')/." "$work/bin" || exit
    done
}

case ${1:-} in
    -h | --help) usage ;;
    all | coverage) source "tests/runner/simulate-$1.sh" ;;
    *)
        [[ ${1:--} == -* || " ${kinds[*]} " == *" $1 "* ]] || refuse "Unknown simulation $1."
        exec dotnet run --project "tests/$(project_of "$1")" --configuration "$configuration" --property:Optimize=true -- "$@"
        ;;
esac
