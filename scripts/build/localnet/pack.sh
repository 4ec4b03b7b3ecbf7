#!/bin/sh
# Writes the archive $1 with what the localnet image has besides the program: its scripts, the shim, and the tools that
# health checks use. The tools and their libraries are those of this computer, so the image needs no base image.
set -eu
umask 022
here=$(dirname "$0")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
trap 'exit 130' INT TERM

install -d "$root" "$root/bin" "$root/etc" "$root/licenses" "$root/root" "$root/scripts" "$root/shim"
install -d -m 1777 "$root/tmp"
install "$here"/localnet*.sh "$root/scripts"
install -D "$here/taonet.sh" "$root/usr/local/bin/taonet"
install -m 644 "$here"/../../../testnet/orchestrator/shim/*.py "$root/shim"
ln -s bash "$root/bin/sh"
ln -s ../bin "$root/usr/bin"
echo root:x:0:0::/root:/bin/bash > "$root/etc/passwd"
echo root:x:0: > "$root/etc/group"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"

copied=""
for tool in bash cat cp curl cut date echo env grep head id ls mkdir rm sed setpriv sleep stat tail tar tee test \
    timeout touch tr true wc; do
    file=$(bash -c "type -P $tool") || { echo "pack: $tool is missing; install it and run this again" >&2; exit 1; }
    install "$file" "$root/bin"
    copied="$copied $file"
done
# shellcheck disable=SC2086 # a list of files
for library in $(ldd $copied | sed -n 's|.*[[:space:]]\(/[^ ]*\) (0x.*|\1|p' | sort -u); do
    install -D "$library" "$root$library"
    copied="$copied $library"
done

# Where dpkg knows the files, with or without /usr, add their licences, and name their source packages.
if command -v dpkg-query >/dev/null; then
    owners=$(for file in $copied; do echo "${file#/usr} /usr${file#/usr}"; done |
        xargs dpkg-query --search 2>/dev/null | grep -v ^diversion || true)
    for package in $(echo "$owners" | cut -d: -f1 | sort -u); do
        licence=/usr/share/doc/$package/copyright
        [ ! -f "$licence" ] || cp "$licence" "$root/licenses/$package"
        dpkg-query --show --showformat '${source:Package} ${source:Version}\n' "$package" >> "$root/licenses/SOURCES"
    done
    cp -R /usr/share/common-licenses "$root/licenses"
fi
tar --owner 0 --group 0 -cf "$1" -C "$root" .
