# Part of test.sh: the programs and libraries that --all needs, by the names of their Debian packages.

system_packages=(
    kcat python3-kafka python3-confluent-kafka python3-gssapi python3-kazoo openjdk-17-jdk-headless liblz4-1 gcc iproute2 openssl
    curl chromium prometheus logrotate zsh fish krb5-kdc krb5-admin-server libsasl2-modules-gssapi-mit
    postgresql mariadb-server-core original-awk
)
if [ $tier = storm ]; then
    system_packages+=(bubblewrap buildah debootstrap docker-registry procps skopeo wine wine64 xfsprogs zip qemu-user-static libstdc++6-arm64-cross)
fi

# Whether what a package brings is there, from wherever.
is_there() {
    case $1 in
        # Debian's packages belong to Debian's interpreter, which need not be the first in the path.
        python3-kafka) /usr/bin/python3 -c 'import kafka' ;;
        python3-gssapi) /usr/bin/python3 -c 'import gssapi' ;;
        python3-kazoo) /usr/bin/python3 -c 'import kazoo' ;;
        python3-confluent-kafka) /usr/bin/python3 -c 'import confluent_kafka' ;;
        openjdk-17-jdk-headless) command -v java && command -v javac ;;
        # Without -q: grep would stop reading, and ldconfig fail for it.
        liblz4-1) PATH=$PATH:/sbin ldconfig -p | grep 'liblz4\.so\.1' ;;
        bubblewrap) command -v bwrap ;;
        procps) command -v pgrep ;;
        iproute2) command -v ip || [ -x /usr/sbin/ip ] ;;
        postgresql) compgen -G "/usr/lib/postgresql/*/bin/initdb" || command -v initdb ;;
        mariadb-server-core) [ -x /usr/sbin/mariadbd ] ;;
        logrotate) [ -x /usr/sbin/logrotate ] ;;
        xfsprogs) command -v mkfs.xfs || [ -x /usr/sbin/mkfs.xfs ] ;;
        krb5-kdc) [ -x /usr/sbin/krb5kdc ] ;;
        krb5-admin-server) [ -x /usr/sbin/kadmin.local ] ;;
        libsasl2-modules-gssapi-mit) compgen -G "/usr/lib*/*/sasl2/libgssapiv2.so*" ;;
        # Debian's "wine" is a script that needs this loader; other systems have no such split.
        wine64) [ -x /usr/lib/wine/wine64 ] || { command -v wine && [ ! -d /usr/lib/wine ]; } ;;
        qemu-user-static) command -v qemu-aarch64-static ;;
        libstdc++6-arm64-cross) [ -e /usr/aarch64-linux-gnu/lib/libstdc++.so.6 ] ;;
        *) command -v "$1" ;;
    esac >/dev/null 2>&1
}

missing_packages() {
    local package
    for package in "${system_packages[@]}"; do
        if is_needed "$package" && ! is_there "$package"; then echo "$package"; fi
    done
}

install_packages() {
    local as_root=() package wanted=() servers=()
    [ "$(id -u)" = 0 ] || as_root=(sudo)
    local apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends)
    for package; do
        case $package in
            prometheus | docker-registry) servers+=("$package") ;;
            *) wanted+=("$package") ;;
        esac
    done
    if ! "${apt[@]}" install "${wanted[@]}"; then
        "${apt[@]}" update
        # One by one, so that a package this system does not have costs only itself.
        for package in "${wanted[@]}"; do "${apt[@]}" install "$package"; done
    fi
    # Unpacked instead of installed, because Debian's package would start a server.
    for package in "${servers[@]}"; do
        mkdir -p "$unpacked"
        (cd "$unpacked" && { apt-get download $package || { "${apt[@]}" update && apt-get download $package; }; } && dpkg --extract ${package}_*.deb .)
    done
}

provide_system_packages() {
    local missing
    unpacked=$PWD/artifacts/debian
    PATH=$PATH:$unpacked/usr/bin
    missing=$(echo $(missing_packages))
    if [ -n "$missing" ] && [ -n "$install" ]; then
        note "installing $missing"
        install_packages $missing >"$results/apt.log" 2>&1
        missing=$(echo $(missing_packages))
        [ -z "$missing" ] || note "could not install everything: see $results/apt.log"
    fi
    if [ -n "$missing" ]; then
        note "NOT INSTALLED: $missing"
        note "The tests that need these are skipped. On Debian, --install installs them."
    fi
}
