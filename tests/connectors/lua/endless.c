/* A library that never returns, and nearly always holds a lock of malloc. */
#include <malloc.h>

void endless(void);

void endless(void)
{
    for (;;) {
        (void)mallinfo2();
        for (volatile int i = 0; i < 20; i++) {
        }
    }
}
