# Part of test.sh: the programs that come from conda-forge, as "program:package=version". Each gets a directory in artifacts/conda.

conda_packages=(helm:kubernetes-helm=4 weed:seaweedfs=4.18)
# Debian has etcd too, but its package would start a server.
if [ $tier = storm ]; then conda_packages+=(kube-apiserver:kubernetes-server=1.34 etcd:etcd=3); fi

provide_conda_packages() {
    local entry program package prefix missing=()
    for entry in "${conda_packages[@]}"; do
        program=${entry%%:*} package=${entry#*:}
        is_needed "${package%=*}" || continue
        prefix=$PWD/artifacts/conda/${package%=*}
        if command -v "$program" >/dev/null || [ -x "$prefix/bin/$program" ]; then continue; fi
        if [ -n "$install" ] && command -v micromamba >/dev/null; then
            note "installing $package"
            # An interrupted installation leaves a directory that micromamba refuses.
            rm -rf "$prefix"
            within 900 micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "$package" >>"$results/conda.log" 2>&1 ||
                note "could not install $package: see $results/conda.log"
        fi
        [ -x "$prefix/bin/$program" ] || missing+=("$program")
    done
    if [ ${#missing[@]} -gt 0 ]; then
        note "NOT INSTALLED: ${missing[*]}"
        note "The tests that need these are skipped. With micromamba on the path, --install installs them."
    fi
}
