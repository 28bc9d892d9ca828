# Sourced by ./dev: builds the release artifacts. One native executable, a Debian package of it, and a container image.

own_arch="$(dpkg --print-architecture 2>/dev/null || true)"

publish() {
  local folder="${1:-$packages}" arch="${2:-$own_arch}"
  install "${publish_packages[@]}"
  # The image needs an engine. Without one, fail now instead of after the compiler.
  if [ "$arch" = "$own_arch" ]; then
    install "${run_packages[@]}"
    start_engine
  fi
  publish_binary "$folder" "$arch"
  fetch_etcd "$arch"
  fetch_restic "$arch"
  pack "$folder" "$arch"
}

# pack FOLDER amd64|arm64: makes the package, the archive and the image from the binary in FOLDER. Needs no network.
pack() {
  local folder="$1" arch="$2" version
  check_programs "$arch"
  version="$(build/version.sh)"
  rm -f "$folder"/gantry_*_"$arch".deb "$folder"/gantry_*_linux-"$arch".tar.gz
  # Debian sorts 0.2.0~dev before 0.2.0, but 0.2.0-dev after it.
  make_package "$folder" "$arch" "${version/-/\~}"
  make_archive "$folder" "$arch" "$version"
  # The image takes its libraries from this machine.
  if [ "$arch" = "$own_arch" ]; then make_gantry_image "$folder" "$version"; fi
  (cd "$folder" && sha256sum gantry[_-]* >SHA256SUMS && ls -sh1 -- gantry*) >&2
}

# publish_binary FOLDER amd64|arm64 [OPTION...]
publish_binary() {
  local folder="$1" runtime flags=()
  case "$2" in
    amd64) runtime=linux-x64 ;;
    arm64)
      runtime=linux-arm64
      if [ "$own_arch" != arm64 ]; then
        install "${cross_packages[@]}"
        flags=(-p:LinkerFlavor=lld -p:ObjCopyName=aarch64-linux-gnu-objcopy)
      fi
      ;;
    *) die "Gantry is built for amd64 and arm64, not for '$2'." ;;
  esac
  # Symbols are not shipped, and are a third of what the compiler writes; stack traces have their own data. A profiler needs the
  # gantry.dbg of a plain `dotnet publish`.
  dotnet publish src/Gantry -c Release -r "$runtime" -v quiet -p:NativeDebugSymbols=false "${flags[@]}" "${@:3}"
  command install -D -m 755 "artifacts/publish/Gantry/release_$runtime/gantry" "$folder/gantry"
}

# check_programs amd64|arm64: the packages contain etcd for several managers, and restic for backups, with their licences.
check_programs() {
  local program
  for program in etcd restic; do
    [ ! -x "$cache/debian/$program-$1/usr/bin/$program" ] || continue
    [ -z "${CI:-}" ] || die "$program cannot be packaged: apt has no Debian mirror. Set GANTRY_DEBIAN_MIRROR."
    say "the package and the image lack $program, because apt has no Debian mirror; set GANTRY_DEBIAN_MIRROR"
  done
}

# copy_programs amd64|arm64 ROOT
copy_programs() {
  local program files
  for program in etcd restic; do
    files="$cache/debian/$program-$1"
    [ -x "$files/usr/bin/$program" ] || continue
    command install -D -m 755 "$files/usr/bin/$program" "$2/usr/lib/gantry/$program"
    command install -D -m 644 "$files/usr/share/doc/$program"*/copyright "$2/usr/share/doc/gantry/copyright.$program"
  done
}

make_package() {
  local folder="$1" arch="$2" version="$3" root unit
  root="$(mktemp -d)"
  chmod 755 "$root"
  command install -D -m 755 "$folder/gantry" "$root/usr/bin/gantry"
  copy_programs "$arch" "$root"
  for unit in gantry gantry-worker; do
    command install -D -m 644 "packaging/systemd/$unit.service" "$root/lib/systemd/system/$unit.service"
    sed -i 's|/usr/local/bin/gantry|/usr/bin/gantry|' "$root/lib/systemd/system/$unit.service"
  done
  command install -D -m 644 packaging/completions/gantry.bash "$root/usr/share/bash-completion/completions/gantry"
  command install -D -m 644 packaging/completions/gantry.zsh "$root/usr/share/zsh/vendor-completions/_gantry"
  command install -D -m 644 packaging/completions/gantry.fish "$root/usr/share/fish/vendor_completions.d/gantry.fish"
  command install -D -m 644 packaging/man/gantry.1 "$root/usr/share/man/man1/gantry.1"
  gzip -9n "$root/usr/share/man/man1/gantry.1"
  command install -D -m 644 proto/gantry/v1/control.proto "$root/usr/share/gantry/proto/gantry/v1/control.proto"
  command install -D -m 644 LICENSE "$root/usr/share/doc/gantry/copyright"
  command install -D -m 755 -t "$root/DEBIAN" packaging/deb/postinst packaging/deb/prerm packaging/deb/postrm
  sed "s/@VERSION@/$version/; s/@ARCH@/$arch/; s/@SIZE@/$(du -sk "$root/usr" | cut -f1)/" packaging/deb/control >"$root/DEBIAN/control"
  dpkg-deb --root-owner-group -Zxz --build "$root" "$folder/gantry_${version}_$arch.deb" >/dev/null
  rm -rf "$root"
}

# What install.sh installs.
make_archive() {
  local folder="$1" arch="$2" version="$3" root
  root="$(mktemp -d)"
  command install -D -m 755 "$folder/gantry" "$root/usr/bin/gantry"
  copy_programs "$arch" "$root"
  command install -D -m 644 LICENSE "$root/usr/share/doc/gantry/copyright"
  tar -C "$root/usr" --numeric-owner --owner 0 --group 0 -c . | gzip -1 >"$folder/gantry_${version}_linux-$arch.tar.gz"
  rm -rf "$root"
}

# The image has no base distribution, only the binary, etcd, restic, the tools for published ports, the mesh and secrets, the
# libraries that these load, and time zones.
make_gantry_image() {
  local folder="$1" version="$2" root tool xtables
  root="$(mktemp -d)"
  chmod 755 "$root"
  mkdir -p "$root"/{etc/ssl/certs,root,run,tmp,usr/bin,usr/sbin,usr/share,var/lib}
  chmod 1777 "$root/tmp"
  cp "$folder/gantry" "$root/usr/bin/gantry"
  copy_programs "$own_arch" "$root"
  cp packaging/image/gantry-healthcheck "$root/usr/bin/"
  # dash and tr run the health check.
  for tool in iptables nft ip wg chown chroot dash tr; do cp -L "$(command -v $tool)" "$root/usr/sbin/$tool"; done
  ln "$root/usr/sbin/iptables" "$root/usr/sbin/ip6tables"
  # Read the whole list: closing the pipe early would sometimes make dpkg fail.
  xtables="$(dpkg -L iptables | grep '/xtables$')"
  copy_libraries "$root" "$root/usr/bin/gantry" "$root"/usr/sbin/* "$(library libssl.so.3)" "$(library libsqlite3.so.0)"
  mkdir -p "$root$xtables"
  cp -d "$xtables"/lib{xt,ipt,ip6t}_*.so "$root$xtables"
  # Gantry reads only the forwarding chains of the table `filter`, which cannot hold these.
  rm -f "$root$xtables"/lib*_{*NAT,MASQUERADE,REDIRECT,NETMAP,?NPT,TRACE,TPROXY,CHECKSUM,DSCP,TOS,TTL,HL,ECN,TCPOPTSTRIP,rpfilter,CT,NOTRACK,*SECMARK,ULOG,CLUSTERIP,socket}.so
  cp -L /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
  cp -a /usr/share/zoneinfo "$root/usr/share/"
  # Other forms of the same data, which .NET does not read.
  rm -rf "$root"/usr/share/zoneinfo/{posix,right,tzdata.zi,leap*,zone*.tab,iso3166.tab}
  printf 'root:x:0:0:root:/root:/usr/bin/gantry\n' >"$root/etc/passwd"
  printf 'root:x:0:\n' >"$root/etc/group"
  tar -C "$root" --numeric-owner --owner 0 --group 0 -c . |
    docker import -c 'ENTRYPOINT ["/usr/bin/gantry"]' -c 'CMD ["server"]' -c 'ENV PATH=/usr/bin:/usr/sbin HOME=/root GANTRY_HOST_ROOT=/proc/1/root' \
      -c 'HEALTHCHECK --interval=30s --timeout=20s --start-period=60s CMD ["/usr/bin/gantry-healthcheck"]' \
      -c "LABEL org.opencontainers.image.version=$version" - "gantry:$version" >/dev/null
  rm -rf "$root"
  docker tag "gantry:$version" gantry:latest
  docker save "gantry:$version" gantry:latest | gzip -1 >"$folder/gantry-image.tar.gz"
}

library() { ldconfig -p | awk -v name="$1" '$1 == name { print $NF; exit }'; }

# copy_libraries ROOT FILE...: copies the shared libraries that the files need, and the files that are libraries
# themselves.
copy_libraries() {
  local root="$1" file
  shift
  { printf '%s\n' "$@" | grep '\.so'; ldd "$@" | grep -o '/[^ ]* (' | tr -d ' ('; } | sort -u | while read -r file; do
    command install -D -m 755 "$(readlink -f "$file")" "$root$file"
  done
}
