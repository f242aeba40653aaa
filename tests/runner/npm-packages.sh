# Part of test.sh: Azurite, which stands in for Azure Blob Storage, and oidc-provider, an identity provider. Each is installed in artifacts/npm, once for each
# lock file.

provide_npm_packages() {
    provide_npm_package azurite
    provide_npm_package oidc-provider
}

provide_npm_package() {
    local source=tests/runner/$1 prefix=$PWD/artifacts/npm/$1
    is_needed "$1" || return 0
    if cmp -s "$source/package-lock.json" "$prefix/installed.json"; then return; fi
    if [ -n "$install" ] && [ -f "$source/package-lock.json" ] && command -v npm >/dev/null; then
        note "installing $1"
        rm -rf "$prefix"
        mkdir -p "$prefix"
        cp "$source/package.json" "$source/package-lock.json" "$prefix"
        if within 900 npm ci --prefix "$prefix" --ignore-scripts --no-audit --no-fund >>"$results/npm.log" 2>&1; then
            cp "$source/package-lock.json" "$prefix/installed.json"
            return
        fi
        note "could not install $1: see $results/npm.log"
    fi
    note "NOT INSTALLED: $1"
    note "The tests that need it are skipped. With npm on the path, --install installs it."
}
