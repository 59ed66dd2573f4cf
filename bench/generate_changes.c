/*
 * Debezium's change events of a shop, the same bytes each time, on standard output:
 *
 *     generate_changes ORDERS spread|hot
 *
 * First comes a snapshot: one customer for each ten orders, in one of 200 countries, then the
 * orders. Five changes for each order follow. Of a hundred, 2 move a customer to another country,
 * 10 delete an order, 20 give one to another customer, and the others change its amount. An order
 * that is missing is inserted instead. The ids of customers follow those of the orders.
 *
 * With `hot`, half of the orders belong to the first customer, who moves five times.
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chance.h"

#define SEED               20240603u
#define COUNTRIES          200
#define ORDERS_OF_CUSTOMER 10
#define CHANGES_OF_ORDER   5
#define CENTS_MAX          99999

/* Of an order, `value` is its cents; of a customer, the country. It is 0 if there is no row. */
struct row {
    uint64_t customer;
    uint64_t value;
};

struct shop {
    uint64_t chance;
    uint64_t orders;
    uint64_t customers;
    uint64_t lsn;
    bool is_hot;
    struct row *rows; /* by id */
};

static void write_row(const struct shop *shop, uint64_t id, struct row row)
{
    if (row.value == 0) {
        fputs("null", stdout);
    } else if (id < shop->orders) {
        printf("{\"id\":%" PRIu64 ",\"customer\":%" PRIu64 ",\"cents\":%" PRIu64 "}", id,
               row.customer, row.value);
    } else {
        printf("{\"id\":%" PRIu64 ",\"country\":\"C%" PRIu64 "\"}", id, row.value);
    }
}

static void change(struct shop *shop, uint64_t id, struct row row)
{
    const char *op = row.value == 0 ? "d" : "u";
    fputs("{\"before\":", stdout);
    write_row(shop, id, shop->rows[id]);
    fputs(",\"after\":", stdout);
    write_row(shop, id, row);
    printf(",\"source\":{\"table\":\"%s\",\"lsn\":%" PRIu64 "},\"op\":\"%s\"}\n",
           id < shop->orders ? "orders" : "customers", ++shop->lsn,
           shop->rows[id].value == 0 ? "c" : op);
    shop->rows[id] = row;
}

static void move_customer(struct shop *shop, uint64_t number)
{
    change(shop, shop->orders + number, (struct row){.value = 1 + below(&shop->chance, COUNTRIES)});
}

static struct row new_order(struct shop *shop)
{
    bool is_first = shop->is_hot && below(&shop->chance, 2) == 0;
    uint64_t customer = is_first ? 0 : below(&shop->chance, shop->customers);
    return (struct row){shop->orders + customer, 1 + below(&shop->chance, CENTS_MAX)};
}

static void change_any(struct shop *shop)
{
    uint64_t percent = below(&shop->chance, 100);
    uint64_t id = below(&shop->chance, shop->orders);
    struct row row = new_order(shop);
    if (percent < 2) {
        move_customer(shop, 1 + below(&shop->chance, shop->customers - 1));
    } else if (shop->rows[id].value == 0 || (percent >= 12 && percent < 32)) {
        change(shop, id, row);
    } else if (percent < 12) {
        change(shop, id, (struct row){0});
    } else {
        change(shop, id, (struct row){shop->rows[id].customer, row.value});
    }
}

int main(int argc, char **argv)
{
    struct shop shop = {.chance = SEED, .orders = argc == 3 ? strtoull(argv[1], NULL, 10) : 0};
    shop.customers = shop.orders / ORDERS_OF_CUSTOMER;
    if (shop.customers < 2) {
        fprintf(stderr, "usage: generate_changes ORDERS spread|hot, with at least 20 orders\n");
        return 2;
    }
    shop.is_hot = strcmp(argv[2], "hot") == 0;
    shop.rows = calloc(shop.orders + shop.customers, sizeof *shop.rows);
    if (shop.rows == NULL) {
        perror("generate_changes");
        return 1;
    }
    for (uint64_t i = 0; i < shop.customers; i++) {
        move_customer(&shop, i);
    }
    for (uint64_t id = 0; id < shop.orders; id++) {
        change(&shop, id, new_order(&shop));
    }
    for (uint64_t i = 1; i <= shop.orders * CHANGES_OF_ORDER; i++) {
        if (shop.is_hot && i % shop.orders == 0) {
            move_customer(&shop, 0);
        } else {
            change_any(&shop);
        }
    }
    free(shop.rows);
    return fflush(stdout) == 0 ? 0 : 1;
}
