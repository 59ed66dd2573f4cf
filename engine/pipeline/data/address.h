/*
 * IP addresses and networks, as points and intervals (data/interval_map.h). A set of networks takes
 * ADDRESS_FAMILIES maps in a row, one for IPv4 and one for IPv6. Pure. @thread any
 */
#pragma once

#include <stdbool.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "pipeline/data/interval_map.h"

enum address_family { ADDRESS_V4, ADDRESS_V6, ADDRESS_FAMILIES };

/**
 * Reads "10.0.0.0/8", or one address.
 * @param network  out: its points, and its family as the map
 * @param wrong    after a failure, it has the reason appended: "is not a network such as ..."
 */
bool address_read_network(struct slice text, struct interval *network, struct buffer *wrong);

/**
 * Finds the longest network that has an address. ::ffff:192.0.2.1 is first looked up as IPv4.
 * @param map  the first map of the set
 * @return its value; 0: there is none; -1: the text is not an address
 */
int32_t address_find(const struct interval_maps *m, uint32_t map, struct slice text);

/**
 * Appends the network of an address, such as "192.0.2.0/24". ::ffff:192.0.2.1 counts as IPv4.
 * @param bits  of the prefix, by family
 * @return false: the text is not an address
 */
bool address_add_network(struct slice text, const uint32_t bits[ADDRESS_FAMILIES],
                         struct buffer *into);
