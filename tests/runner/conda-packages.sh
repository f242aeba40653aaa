# Part of test.sh: the programs that come from conda-forge, as "program:package=version". Each gets a directory in artifacts/conda.

conda_packages=(helm:kubernetes-helm=4 weed:seaweedfs=4.18 node:nodejs=26)
# Debian has etcd too, but its package would start a server.
if [ $tier = storm ]; then conda_packages+=(kube-apiserver:kubernetes-server=1.34 etcd:etcd=3); fi

is_on_path() {
    case $1 in
        # An older Node.js on the path, such as Debian's, does not count.
        node) node --eval 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' && command -v npm ;;
        *) command -v "$1" ;;
    esac >/dev/null 2>&1
}

# npm and the tests start node from the path. The package's other programs, such as openssl, must not hide the system's.
put_node_on_path() {
    local prefix=$PWD/artifacts/conda/nodejs
    [ -x "$prefix/bin/node" ] || return 0
    mkdir -p "$prefix/path"
    ln -sf ../bin/{node,npm} "$prefix/path"
    PATH=$prefix/path:$PATH
}

provide_conda_packages() {
    local entry program package prefix missing=()
    for entry in "${conda_packages[@]}"; do
        program=${entry%%:*} package=${entry#*:}
        is_needed "${package%=*}" || continue
        prefix=$PWD/artifacts/conda/${package%=*}
        if is_on_path "$program" || [ -x "$prefix/bin/$program" ]; then continue; fi
        if [ -n "$install" ] && command -v micromamba >/dev/null; then
            note "installing $package"
            # An interrupted installation leaves a directory that micromamba refuses.
            rm -rf "$prefix"
            within 900 micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "$package" >>"$results/conda.log" 2>&1 ||
                note "could not install $package: see $results/conda.log"
        fi
        [ -x "$prefix/bin/$program" ] || missing+=("$program")
    done
    put_node_on_path
    if [ ${#missing[@]} -gt 0 ]; then
        note "NOT INSTALLED: ${missing[*]}"
        note "The tests that need these are skipped. With micromamba on the path, --install installs them."
    fi
}
