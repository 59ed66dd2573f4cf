/*
 * Tells whether texts that are times sort by time, for a warning of min, max and top
 * (api/misorder.lua).
 *
 * Pure. @thread any
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    TIME_FORM_NONE,    /**< no time, or a plain ISO date */
    TIME_FORM_UNSORTED /**< the day or the month comes before the year */
};

/** @return one of the above, or a larger number for an ISO time. Those with the same number sort
 *  by time. */
__attribute__((visibility("default"))) uint32_t mill_time_form(const char *text, size_t size);
