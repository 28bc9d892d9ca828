// Linked into the native executable on Linux. At every start, the .NET runtime unpacks some 33 MB of type data into
// zero-initialized memory. Asking the kernel for those pages in one call, instead of with 8,000 page faults, shortens
// every command by a third. See benchmarks/PROFILES.md.
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

// Missing from the headers before glibc 2.35.
#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif

// The linker defines these at the ends of the zero-initialized data.
extern char __bss_start[], _end[];

__attribute__((constructor)) static void prefault_type_data(void)
{
    uintptr_t start = (uintptr_t)__bss_start & -(uintptr_t)sysconf(_SC_PAGESIZE);

    // Linux before 5.14 refuses this, and provides the pages one by one as usual.
    madvise((void *)start, (uintptr_t)_end - start, MADV_POPULATE_WRITE);
}
