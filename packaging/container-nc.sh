#!/usr/bin/env bash
# The part of netcat that health checks use: "nc -z HOST PORT" and "echo ruok | nc HOST PORT". It is a script, so that the image
# can be built without a network and for another architecture.
usage() {
    echo "usage: nc [-z] [-v] [-w SECONDS] HOST PORT. This image's nc is only a TCP client for health checks." >&2
    exit 1
}

only_connects= verbose= seconds=0 operands=()
while [ $# -gt 0 ]; do
    OPTIND=1
    while getopts zvw:q:i:dnN46 flag; do
        case $flag in
            z) only_connects=1 ;;
            v) verbose=1 ;;
            w) seconds=$OPTARG ;;
            '?') usage ;;
        esac
    done
    shift $((OPTIND - 1))
    # Flags may follow the host and the port.
    if [ $# -gt 0 ]; then operands+=("$1") && shift; fi
done
[ ${#operands[@]} -eq 2 ] || usage
address=/dev/tcp/${operands[0]}/${operands[1]}

if [ -n "$only_connects" ]; then
    if timeout "$seconds" bash -c ': <>"$0"' "$address" 2>/dev/null; then
        # Checks search this line for the word of their image's netcat: that of OpenBSD, BusyBox or Nmap.
        [ -z "$verbose" ] || echo "Connected to ${operands[*]}: succeeded! The port is open" >&2
        exit 0
    fi
    [ -z "$verbose" ] || echo "Connection to ${operands[*]} failed." >&2
    exit 1
fi

# Bash cannot close only the sending side, so a server that keeps the connection open gets two seconds after the input has ended,
# or the time of -w if it has something to answer.
exec 3<>"$address" || exit 1
timeout "$seconds" cat <&3 &
reader=$!
blocks=$(LC_ALL=C dd bs=64k 2>&1 >&3)
if [[ $seconds != 0 && $blocks != 0+0* ]]; then
    wait $reader
    exit 0
fi
for _ in {1..20}; do
    kill -0 $reader 2>/dev/null || exit 0
    sleep 0.1
done
kill $reader 2>/dev/null
# An orphan would stay a zombie, because a broker that is the container's process 1 reaps nothing.
wait $reader
exit 0
