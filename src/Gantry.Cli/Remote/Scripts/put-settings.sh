# Saves standard input as the configuration file, unless somebody else has written one. Prints "kept" then.
set -eu
file=/etc/gantry/gantry.yaml
mark='# Written by gantry over SSH.'

if [ -e "$file" ] && [ "$(head -n 1 "$file")" != "$mark" ]; then
  echo kept
  exit
fi
install -d -m 755 /etc/gantry
umask 077
{
  echo "$mark"
  cat
} >"$file.new"
mv -f "$file.new" "$file"
