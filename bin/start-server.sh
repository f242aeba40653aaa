# Sourced by the scripts that start a server.

# start_server COMMAND LOG GREETING [-daemon] ARGUMENT...: runs `barnabas COMMAND start`. A daemon writes to LOG, and is ready when a line there begins with GREETING.
start_server() {
    local command=$1 log=${LOG_DIR:-$root/logs}/$2 greeting=$3 from server end
    shift 3
    # exec: the server keeps this process's number, and signals reach it.
    [ "$1" = -daemon ] || exec "$built/barnabas" "$command" start "$@"
    shift

    mkdir -p "${log%/*}"
    : >>"$log"
    from=$(($(wc -c <"$log") + 1))
    # At its end: what the last run said before it died is what its operator looks for.
    nohup "$built/barnabas" "$command" start "$@" >>"$log" 2>&1 </dev/null &
    server=$!
    # The next command finds the server, or this one says why there is none. A long recovery or import is not waited for.
    for ((end = SECONDS + 15; SECONDS < end; )); do
        if grep -q "^$greeting" <<<"$(tail -c "+$from" "$log")"; then exit 0; fi
        if ! kill -0 "$server" 2>/dev/null; then
            tail -n 1 "$log" >&2
            exit 1
        fi
        sleep 0.1
    done
    echo "The server is still starting; its log is $log" >&2
}
