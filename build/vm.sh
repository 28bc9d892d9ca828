# Sourced by ./dev: tests Gantry on two emulated Debian machines, with features that the other tests lack: systemd,
# cgroup v2, AppArmor, swap, WireGuard in the kernel, NFS and CIFS. The system stays in $state/vm; remove it to get its
# newest packages.

vm_release=trixie
# The first machine, which builds, boots the kernel of this release. Many servers have one before 6.9.
vm_old_kernel_release=bookworm
vm_packages=(
  systemd-sysv dbus udev kmod linux-image-amd64 apparmor docker.io docker-cli
  nftables iptables iproute2 wireguard-tools ca-certificates tzdata libsqlite3-0
  openssh-server nfs-kernel-server nfs-ganesha nfs-ganesha-vfs samba procps curl git
)

test_vm() {
  [ "$(id -u)" = 0 ] || die "Virtual machines need root."
  prepare_tests core
  install mmdebstrap qemu-system-x86 qemu-utils=qemu-img e2fsprogs=mke2fs openssh-client=ssh
  if [ -z "${GANTRY_PACKAGES:-}" ]; then
    install "${publish_packages[@]}"
    publish_binary "$packages" "$own_arch"
    pack_for_tests
    use_packages
  fi
  make_root "$state/vm/root" "$vm_release" "${vm_packages[@]}"
  make_root "$state/vm/old-kernel" "$vm_old_kernel_release" linux-image-amd64
  if [ "$state/vm/root/packages" -nt "$state/vm/disk" ] || [ "$state/vm/old-kernel/packages" -nt "$state/vm/disk" ]; then
    make_vm_disk "$state/vm"
  fi
  build/sandbox.sh engine docker save busybox:1.36 >"$state/vm/busybox.tar"
  fetch_builder_client
  build/sandbox.sh engine build/builder-image.sh >"$state/vm/builder.tar"
  # Use separate network and PID namespaces, so that the ports are free and the machines stop with the test.
  unshare --net --pid --fork --kill-child --mount-proc tests/virtual-machines.sh "$state/vm" "$GANTRY_PACKAGES"
}

make_vm_disk() {
  local folder="$1" root="$1/root"
  rm -f "$folder/key" "$folder/disk"
  ssh-keygen -q -t ed25519 -N '' -f "$folder/key"
  command install -D -m 600 "$folder/key" "$root/root/.ssh/id_ed25519"
  command install -D -m 600 "$folder/key.pub" "$root/root/.ssh/authorized_keys"
  # The last byte of a machine's hardware address is its number.
  for number in 1 2; do
    printf '[Match]\nMACAddress=52:54:00:00:00:0%s\n[Network]\nAddress=10.98.0.%s/24\nGateway=10.98.0.254\n' $number $number >"$root/etc/systemd/network/$number.network"
  done
  cp -a "$folder"/old-kernel/lib/modules/* "$root/usr/lib/modules/"
  echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
  rm -f "$root/etc/hostname"
  : >"$root/etc/resolv.conf"
  chroot "$root" systemctl -q enable systemd-networkd
  chroot "$root" systemctl -q disable nfs-server nfs-ganesha smbd nmbd
  : >"$root/etc/machine-id"
  mke2fs -q -t ext4 -d "$root" "$folder/disk.new" 6G >/dev/null
  mv "$folder/disk.new" "$folder/disk"
}
