/*
 * Small helpers for C strings: building paths and names, copying with a bound.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A new string, formatted. @owns the caller, until memory_free. */
char *text_format(const char *format, ...) __attribute__((format(printf, 1, 2), returns_nonnull));

/** "folder/name" as a new string. @owns the caller, until memory_free. */
char *text_path(const char *folder, const char *name) __attribute__((returns_nonnull));

/** The folder that a path is in; "." for a bare name. @owns the caller, until memory_free. */
char *text_folder_of(const char *path) __attribute__((returns_nonnull));

/** The text as one word of a shell's command line: in quotes where it needs them. @owns the caller,
 * until memory_free. */
char *text_shell_word(const char *text) __attribute__((returns_nonnull));

/**
 * Whether two paths are the same, however they are written: "./out//a/" is "out/a". Links and ".."
 * are not followed.
 */
bool text_same_path(const char *a, const char *b);

bool text_starts_with(const char *text, const char *start);
bool text_ends_with(const char *text, const char *end);

/** Return the size of the UTF-8 character that a text begins with; 0: no valid character. */
size_t text_character(const char *bytes, size_t size);

/** True when the bytes are well-formed UTF-8 without NUL. */
bool text_is_utf8(const char *bytes, size_t size);

/** A list of texts, which the list owns. All zero: empty. */
struct texts {
    char **items;
    uint32_t count;
};

/** @param text the list takes ownership */
void texts_add(struct texts *list, char *text);
/** Sort the texts by their bytes. */
void texts_sort(struct texts *list);
/** Free all texts, and the list. */
void texts_clear(struct texts *list);
/** A local list that is freed at the end of its block. */
#define OWNED_TEXTS __attribute__((cleanup(texts_clear))) struct texts

/** A macro's value as a string literal. */
#define TEXT_OF(macro)     TEXT_QUOTED(macro)
#define TEXT_QUOTED(value) #value
