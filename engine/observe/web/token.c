#include "observe/web/token.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/secret.h"
#include "base/text.h"

#define DIGITS 32

char *token_make(void)
{
    uint64_t bits[2];
    ssize_t size = TEMP_FAILURE_RETRY(getrandom(bits, sizeof bits, 0));
    check(size == sizeof bits);
    return text_format("%016" PRIx64 "%016" PRIx64, bits[0], bits[1]);
}

/* Return whether the token is in the variable, in its _FILE, or among systemd's credentials. */
static bool is_given(void)
{
    const char *credentials = getenv("CREDENTIALS_DIRECTORY");
    OWNED char *path = credentials == NULL ? NULL : text_path(credentials, TOKEN_VARIABLE);
    return getenv(TOKEN_VARIABLE) != NULL || getenv(TOKEN_VARIABLE "_FILE") != NULL ||
           (path != NULL && access(path, F_OK) == 0);
}

int token_given(char **token, struct error *e)
{
    *token = NULL;
    if (!is_given()) {
        return 0;
    }
    OWNED char *given = NULL;
    if (secret_resolve("${secret:" TOKEN_VARIABLE "}", &given, e) != 0) {
        return error_prefix(e, "--http: ");
    }
    for (const char *c = given; *c != '\0'; c++) {
        if (!isascii(*c) || !isgraph((uint8_t)*c)) {
            return error_set(e, MILL_EINVAL, "--http: %s must be ASCII without spaces",
                             TOKEN_VARIABLE);
        }
    }
    *token = memory_text(given);
    return 0;
}

static char *read_private(const char *path)
{
    char text[DIGITS + 1] = {0};
    size_t size = 0;
    struct stat s;
    int fd = file_open(path);
    if (fd < 0) {
        return NULL;
    }
    bool is_good = fstat(fd, &s) == 0 && s.st_uid == geteuid() && (s.st_mode & 077) == 0 &&
                   file_read(fd, text, DIGITS, 0, &size) == 0 &&
                   strspn(text, "0123456789abcdef") == DIGITS;
    close(fd);
    return is_good ? memory_text(text) : NULL;
}

int token_kept(const char *path, char **token, struct error *e)
{
    *token = read_private(path);
    if (*token != NULL) {
        return 0;
    }
    *token = token_make();
    OWNED char *line = text_format("%s\n", *token);
    unlink(path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool is_written = fd >= 0 && file_write(fd, line, strlen(line), 0) == 0;
    int rc = is_written ? 0 : error_set_system(e, errno, "cannot write %s", path);
    file_close(fd);
    return rc;
}
