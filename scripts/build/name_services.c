// Part of the static program only. Even there, glibc would load the modules that the host's nsswitch.conf names. They
// need the host's own libc, and crash the program. These services are built into glibc since 2.34.
#include <nss.h>

__attribute__((constructor)) static void use_built_in_services(void) {
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
}
