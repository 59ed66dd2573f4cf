/*
 * Lists of topic filters, in which each filter ends with "\n". mqtt_next_filter reads them.
 *
 * Pure.
 */
#pragma once

#include "connectors/mqtt/packet.h"

bool mqtt_filters_have(struct slice filters, struct slice filter);
uint32_t mqtt_filters_count(struct slice filters);
/** @param filter  is in another list, with its line end */
void mqtt_filters_add(struct buffer *filters, struct slice filter);
/** @return whether the list had the filter */
bool mqtt_filters_remove(struct buffer *filters, struct slice filter);
/** Whether a subscription to one of the filters gets the messages of a topic. */
bool mqtt_filters_match(struct slice filters, struct slice topic);
