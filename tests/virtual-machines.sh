#!/usr/bin/env bash
# What a user does on two machines of their own. Run by `./dev test-long vm`, in a network namespace that has nothing else.
# $1: the folder with the system's disk, root, old-kernel, SSH key, busybox.tar and builder.tar   $2: the folder with the published packages
set -euo pipefail
system="$1" packages="$2"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

# boot NUMBER FOLDER: with the kernel in that folder.
boot() {
  local number="$1" kernel="$system/$2"
  ip tuntap add "tap$number" mode tap
  ip link set "tap$number" master lan up
  qemu-img create -q -f qcow2 -F raw -b "$system/disk" "$work/disk$number"
  qemu-system-x86_64 -machine q35 -accel tcg -cpu Nehalem -smp 1 -m 2G -nodefaults -display none -serial "file:$system/console$number.log" \
    -kernel "$kernel/vmlinuz" -initrd "$kernel/initrd.img" -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off systemd.hostname=vm$number" \
    -drive "file=$work/disk$number,if=virtio,cache=unsafe" -device virtio-rng-pci \
    -netdev "tap,id=lan,ifname=tap$number,script=no,downscript=no" -device "virtio-net-pci,netdev=lan,mac=52:54:00:00:00:0$number" &
}

# on NUMBER SCRIPT
on() {
  ssh -i "$system/key" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error -o ConnectTimeout=60 -o ServerAliveInterval=20 \
    -o ControlMaster=auto -o ControlPersist=600 -o "ControlPath=$work/ssh$1" "root@10.98.0.$1" "set -eo pipefail; $2"
}

# eventually NUMBER SCRIPT: emulated machines are some ten times slower than real ones.
eventually() {
  local end=$((SECONDS + 400))
  until on "$@" >"$work/said" 2>&1; do
    [ $SECONDS -lt $end ] || { echo "Never true on vm$1: $2"; cat "$work/said"; tell; return 1; }
    sleep 2
  done
}

tell() {
  on 1 'gantry ps; gantry logs shop_web' || true
  for number in 1 2; do on $number 'journalctl --no-pager -n 20 -u "gantry*"; docker logs --tail 20 gantry' || true; done
}

the_machines_boot() {
  for number in 1 2; do eventually $number 'docker version'; done
  on 1 'uname -r | grep "^6\.1\."'
  on 1 'docker load -q' <"$system/busybox.tar"
  for number in 1 2; do on $number 'fallocate -l 256M /swap; chmod 600 /swap; mkswap -q /swap; echo /swap none swap defaults 0 0 >>/etc/fstab; swapon /swap'; done
}

the_package_runs_a_server_under_systemd() {
  on 1 'cat >gantry.deb; dpkg -i gantry.deb; systemctl enable --now gantry' <"$packages"/gantry_*_amd64.deb
  eventually 1 'gantry node ls | grep Ready'
  on 1 'gantry doctor; gantry cluster update --suspect-after 30s --down-after 60s'
}

a_machine_is_added_over_ssh() {
  on 1 "gantry node add root@10.98.0.2 --host-key $(on 2 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub' | cut -d' ' -f2)"
  eventually 2 'systemctl is-active gantry-worker; ip link show type wireguard | grep gantry'
}

nfs_and_cifs_volumes_are_the_same_on_both_nodes() {
  on 1 'mkdir -m 777 /srv/nfs /srv/cifs
    echo "/srv/nfs 10.98.0.0/24(rw,no_root_squash,no_subtree_check)" >/etc/exports
    printf "[global]\nmap to guest = bad user\n[share]\npath = /srv/cifs\nguest ok = yes\nread only = no\n" >/etc/samba/smb.conf
    systemctl start nfs-server smbd'
  on 1 'cat >compose.yaml' <<'FILE'
services:
  web:
    image: busybox:1.36
    init: true
    command: [sh, -ec, 'echo $$NODE >/tmp/index.html; mkdir -p /nfs/$$NODE /cifs/$$NODE; exec httpd -f -p 8080 -h /tmp']
    environment: {NODE: "{{.Node.Hostname}}"}
    ports: ["8080:8080"]
    volumes: ["nfs:/nfs", "cifs:/cifs"]
    secrets: [{source: password, uid: "7", mode: 0400}]
    mem_limit: 64m
    deploy: {mode: global}
    x-gantry: {ingress: {host: shop.test, port: 8080}}
networks:
  default: {enable_ipv6: true}
secrets:
  password: {external: true}
volumes:
  nfs: {driver_opts: {type: nfs, o: "addr=10.98.0.1,nfsvers=4", device: ":/srv/nfs"}}
  cifs: {driver_opts: {type: cifs, o: "addr=10.98.0.1,username=guest,vers=3.0", device: //10.98.0.1/share}}
FILE
  on 1 'gantry secret set password --generate 32; gantry deploy -f compose.yaml shop --yes'
  for number in 1 2; do eventually $number 'test "$(docker exec $(docker ps -q) sh -c "ls /nfs; ls /cifs" | xargs)" = "vm1 vm2 vm1 vm2"'; done
}

both_replicas_answer_on_both_nodes() {
  local number ask
  for number in 1 2; do
    for ask in 'curl -fsSm 20 http://127.0.0.1:8080/' 'curl -fsSm 20 -H "Host: shop.test" http://127.0.0.1/' \
      'docker exec $(docker ps -qf name=shop-web) wget -qO- http://web:8080/' \
      'docker exec $(docker ps -qf name=shop-web) sh -c "wget -qO- http://[\$(nslookup -type=aaaa web | tail -n 2 | grep -o fd.*)]:8080/"'; do
      eventually $number "test \"\$(for _ in 1 2 3 4; do $ask; done | sort -u | xargs)\" = 'vm1 vm2'"
    done
  done
  eventually 1 'gantry network check'
}

usage_is_read_from_cgroup_v2() {
  eventually 1 'gantry stats --no-stream | grep -E "^shop_web +2 .* [0-9.]*[1-9][0-9.]*[KM]iB "'
}

# The node has swap, and its memory is too small for the build.
a_build_that_exhausts_memory_fails_alone() {
  on 1 'docker import -c "ENV PATH=/bin" - localhost/lab/builder:1' <"$system/builder.tar"
  on 1 'git config --global user.name Ana; git config --global user.email ana@example.com
    git init -qb main /srv/built; cd /srv/built
    docker cp "$(docker ps -qf name=shop-web):/bin/busybox" .
    echo "services: {web: {build: ., init: true, command: [sleep, 1d]}}" >compose.yaml
    printf "FROM scratch\nCOPY busybox /bin/\nRUN [\"/bin/busybox\", \"--install\", \"/bin\"]\n" >Dockerfile
    git add .; git commit -qm one
    gantry node update vm1 --label-add gantry.build=true; gantry cluster update --builder-image localhost/lab/builder:1
    gantry deploy built --git root@10.98.0.1:/srv/built --git-key-file ~/.ssh/id_ed25519 --interval 24h \
      --git-host-key "$(ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d" " -f2)"
    before="$(docker ps -qf name=-web)"
    echo "RUN dd if=/dev/zero of=/dev/null bs=1500M count=1" >>Dockerfile; git commit -qam two
    (while sleep 1; do curl -fsSm 60 -H "Host: shop.test" http://127.0.0.1/ || echo failed; done) >/tmp/answers 2>&1 &
    gantry source sync built 2>&1 | tee /tmp/build || true
    kill $!
    grep -q "killed at its memory limit" /tmp/build
    grep -q vm1 /tmp/answers; test -z "$(grep failed /tmp/answers)"; test "$(docker ps -qf name=-web)" = "$before"
    gantry stack rm built --yes'
}

# The kernel swaps out all that it can. Read the secret only afterwards, because reading it copies it into the memory of
# other programs.
the_secret_is_neither_on_disk_nor_in_swap() {
  local number secret
  for number in 1 2; do
    on $number 'echo 2G >/sys/fs/cgroup/memory.reclaim 2>/dev/null || true; sync; awk "NR == 2 && \$4 > 0" /proc/swaps | grep swap'
    cp "$work/disk$number" "$work/copy$number"
  done
  secret="$(on 1 'docker exec -u 7 $(docker ps -qf name=shop-web) cat /run/secrets/password')"
  test ${#secret} -ge 32
  is_on_disk shop.test
  if is_on_disk "$secret"; then return 1; fi
}

# Searches for the text in UTF-8 and UTF-16.
is_on_disk() { LC_ALL=C grep -l -a -P "$(sed 's/./\\Q&\\E\\x00?/g' <<<"$1")" "$work"/copy?; }

an_upgrade_restarts_no_container() {
  local before
  before="$(on 1 'docker ps -q')"
  on 1 'dpkg -i gantry.deb'
  both_replicas_answer_on_both_nodes
  test "$(on 1 'docker ps -q')" = "$before"
}

# Appended bytes make another file of the same version.
cluster_upgrade_replaces_both_binaries_under_systemd() {
  local number checksum before
  before="$(for number in 1 2; do on $number 'docker ps -q'; done)"
  checksum="$(on 1 'cp "$(command -v gantry)" next; echo next >>next; sha256sum <next')"
  on 1 'gantry cluster upgrade --to ./next --node-timeout 5m'
  eventually 1 "test \"\$(sha256sum </proc/\$(systemctl show -P MainPID gantry)/exe)\" = '$checksum'"
  eventually 2 "test \"\$(sha256sum </proc/\$(systemctl show -P MainPID gantry-worker)/exe)\" = '$checksum'"
  both_replicas_answer_on_both_nodes
  test "$(for number in 1 2; do on $number 'docker ps -q'; done)" = "$before"
}

a_node_comes_back_after_a_reboot() {
  local boot
  boot="$(on 2 'cat /proc/sys/kernel/random/boot_id')"
  on 2 'systemctl reboot' || true
  eventually 2 "test \$(cat /proc/sys/kernel/random/boot_id) != $boot"
  both_replicas_answer_on_both_nodes
}

tasks_on_both_nodes_write_to_one_shared_volume() {
  on 1 'cat >media.yaml' <<'FILE'
services:
  writer:
    image: busybox:1.36
    init: true
    command: [sh, -ec, 'mktemp /media/$$NODE.XXXXXX; exec sleep 1d']
    environment: {NODE: "{{.Node.Hostname}}"}
    volumes: ["files:/media"]
    deploy: {mode: global}
volumes:
  files: {x-gantry: {shared: {node: vm2}}}
FILE
  on 1 'gantry deploy -f media.yaml media --yes'
  both_writers_see 'vm1 vm2'
}

# both_writers_see NODES: the nodes whose tasks have written a file, once for each task.
both_writers_see() {
  for number in 1 2; do eventually $number "test \"\$(docker exec \$(docker ps -qf name=media-writer) ls /media | cut -d. -f1 | xargs)\" = '$1'"; done
}

the_node_of_a_shared_volume_is_rebooted_by_an_operation() {
  local boot
  boot="$(on 2 'cat /proc/sys/kernel/random/boot_id')"
  on 1 'gantry node reboot vm2 --force'
  eventually 2 "test \$(cat /proc/sys/kernel/random/boot_id) != $boot"
  both_writers_see 'vm1 vm2 vm2'
  on 1 'gantry stack rm media --yes; gantry volume rm media_files --yes'
  on 2 'test $(ls /var/lib/gantry*-shared/media_files | wc -l) = 3; ! systemctl is-active gantry-nfs'
}

# Uses the command from docs/install.md.
the_container_image_takes_over_the_server() {
  on 1 'dpkg -r gantry; docker load -q' <"$packages/gantry-image.tar.gz"
  on 1 "$(sed -n '/^docker run -d --name gantry/,/^```/p' docs/install.md | grep -v '```')"
  on 1 'printf "#!/bin/sh\nexec docker exec -i gantry gantry \"\$@\"\n" >/usr/local/bin/gantry; chmod +x /usr/local/bin/gantry'
  eventually 1 'test $(gantry node ls | grep -c Ready) = 2'
  on 1 'gantry secret set password --generate 32'
  both_replicas_answer_on_both_nodes
  on 1 'gantry health'
}

step() {
  echo "== $* (after $SECONDS s)"
  "$@"
}

ip link set lo up
ip link add lan up type bridge
ip address add 10.98.0.254/24 dev lan
boot 1 old-kernel
boot 2 root
step the_machines_boot
step the_package_runs_a_server_under_systemd
step a_machine_is_added_over_ssh
step nfs_and_cifs_volumes_are_the_same_on_both_nodes
step both_replicas_answer_on_both_nodes
step usage_is_read_from_cgroup_v2
step the_secret_is_neither_on_disk_nor_in_swap
step a_build_that_exhausts_memory_fails_alone
step an_upgrade_restarts_no_container
step cluster_upgrade_replaces_both_binaries_under_systemd
step a_node_comes_back_after_a_reboot
step tasks_on_both_nodes_write_to_one_shared_volume
step the_node_of_a_shared_volume_is_rebooted_by_an_operation
step the_container_image_takes_over_the_server
step usage_is_read_from_cgroup_v2
step the_secret_is_neither_on_disk_nor_in_swap
echo "All holds, after $SECONDS s."
