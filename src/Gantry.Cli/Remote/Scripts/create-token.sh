# Prints a new credential of the built-in administrator.
# $1: its name
set -eu
PATH=$PATH:/usr/local/bin

gantry token create "$1" --user admin --host unix:///run/gantry/gantry.sock </dev/null
