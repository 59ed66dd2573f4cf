/* Goal: each request gets its answer, now, later or as a stream, and limits and stops leave no
 * client waiting. Method: clients on loopback, between the turns of the server's loop. */
#include "base/limits.h"
#include "http_peer.h"
#include "pipeline/receive/http_serve.h"

#define GET(path) "GET " path " HTTP/1.1\r\nHost: x\r\n\r\n"
#define POST      "POST /echo HTTP/1.1\r\nHost: x\r\n"

static uv_loop_t loop;
static struct http_listener *listener;
static struct http_call *kept;
static struct http_peer peer, other;

static void admit(void *context, struct http_call *call)
{
    (void)context;
    if (http_header(call, "unwanted") != NULL) {
        http_answer_header(call, "Why", "not");
        http_answer_line(call, 403, "no %s", http_method(call));
    }
}

static void serve(void *context, struct http_call *call)
{
    (void)context;
    if (strcmp(http_path(call), "/echo") == 0) {
        http_answer(call, 200, "text/plain", http_body(call));
    } else {
        kept = call;
    }
}

static void on_end(void *owner)
{
    *(bool *)owner = true;
}

static int begin_with(uint32_t clients_max)
{
    static const char *const headers[] = {"Always", "this", NULL};
    struct http_listen_options options = {
        .loop = &loop,
        .host = "127.0.0.1",
        .clients_max = clients_max,
        .body_bytes_max = 10,
        .headers = headers,
        .admit = admit,
        .serve = serve,
    };
    uv_loop_init(&loop);
    assert_int_equal(http_listen(&listener, &options, NULL), 0);
    peer_connect(&peer, &loop, http_listener_port(listener));
    peer_connect(&other, &loop, http_listener_port(listener));
    return 0;
}

static int begin(void **state)
{
    (void)state;
    return begin_with(2);
}

static int begin_for_many(void **state)
{
    (void)state;
    return begin_with(100);
}

static int end(void **state)
{
    (void)state;
    close(peer.fd);
    close(other.fd);
    http_listener_stop(listener);
    uv_run(&loop, UV_RUN_DEFAULT);
    http_listener_destroy(listener);
    return uv_loop_close(&loop);
}

static struct http_call *ask(struct http_peer *p, const char *request)
{
    kept = NULL;
    peer_send(p, request);
    TURN_UNTIL(&loop, kept != NULL);
    return kept;
}

static void a_connection_takes_one_request_after_the_other(void **state)
{
    (void)state;
    peer_send(&peer, POST "Content-Length: 10\r\n\r\n0123456789");
    peer_expect(&peer, "\r\n\r\n0123456789");
    assert_true(peer_has(&peer, "Always: this"));
    peer_send(&peer, POST "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n");
    peer_expect(&peer, "\r\n\r\nabc");
}

static void an_answer_may_come_later_and_after_its_client_left(void **state)
{
    (void)state;
    struct http_call *first = ask(&peer, GET("/a%2Fb?x=%00"));
    struct http_call *second = ask(&other, GET("/"));
    shutdown(other.fd, SHUT_RDWR);
    uv_run(&loop, UV_RUN_NOWAIT);
    http_answer_line(second, 200, "to nobody");
    http_answer_line(first, 200, "%s %s", http_path(first), http_argument(first, "x"));
    peer_expect(&peer, "/a%2Fb %00\n");
}

static void a_refusal_does_not_wait_for_the_body(void **state)
{
    (void)state;
    peer_send(&peer, POST "Unwanted: 1\r\nContent-Length: 5\r\n\r\n");
    peer_expect(&peer, "no POST\n");
    assert_true(peer_has(&peer, "Why: not"));
}

static void a_large_body_is_refused(void **state)
{
    (void)state;
    peer_send(&peer, POST "Content-Length: 11\r\n\r\n");
    peer_expect(&peer, " 413 ");
    peer_send(&other, POST "Transfer-Encoding: chunked\r\n\r\nb\r\n0123456789a\r\n0\r\n\r\n");
    peer_expect(&other, "larger than 10 bytes");
}

static void the_bodies_of_all_clients_have_a_limit(void **state)
{
    (void)state;
    static struct http_peer full[LIMIT_HTTP_BODIES];
    for (size_t i = 0; i < LIMIT_HTTP_BODIES; i++) {
        peer_connect(&full[i], &loop, http_listener_port(listener));
        ask(&full[i], "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n0123456789");
    }
    peer_send(&peer, POST "Content-Length: 1\r\n\r\nx");
    peer_expect(&peer, "\r\n\r\n");
    assert_true(peer_has(&peer, " 503 "));
    http_answer_line(kept, 200, "done");
    peer_expect(&full[LIMIT_HTTP_BODIES - 1], "done");
    peer_send(&other, POST "Content-Length: 10\r\n\r\n0123456789");
    peer_expect(&other, "0123456789");
    for (size_t i = 0; i < LIMIT_HTTP_BODIES; i++) {
        close(full[i].fd);
    }
}

static void a_stream_ends_when_its_client_leaves(void **state)
{
    (void)state;
    bool has_ended = false;
    struct http_call *call = ask(&peer, GET("/"));
    http_stream_begin(call, "text/event-stream", on_end, &has_ended);
    http_stream_write(call, (struct slice){"first", 5});
    assert_false(http_stream_is_idle(call));
    peer_expect(&peer, "first");
    shutdown(peer.fd, SHUT_RDWR);
    while (!has_ended) {
        http_stream_write(call, (struct slice){"more", 4});
        TURN_UNTIL(&loop, has_ended || http_stream_is_idle(call));
    }
}

static void a_client_too_many_waits_for_a_place(void **state)
{
    (void)state;
    static struct http_peer third;
    peer_connect(&third, &loop, http_listener_port(listener));
    peer_send(&third, GET("/echo"));
    peer_send(&other, GET("/echo"));
    peer_expect(&other, " 200 ");
    assert_false(peer_has(&third, " 200 "));
    shutdown(other.fd, SHUT_RDWR);
    peer_expect(&third, " 200 ");
    close(third.fd);
}

static void a_stop_answers_calls_and_ends_streams(void **state)
{
    (void)state;
    bool has_ended = false;
    http_stream_begin(ask(&peer, GET("/")), "text/plain", on_end, &has_ended);
    ask(&other, GET("/"));
    http_listener_stop(listener);
    assert_true(has_ended);
    peer_expect(&peer, "\r\n0\r\n\r\n");
    peer_expect(&other, "the job is stopping");
}

static void a_port_in_use_is_an_error(void **state)
{
    (void)state;
    struct error e;
    struct http_listener *second = NULL;
    struct http_listen_options options = {.host = "127.0.0.1",
                                          .port = http_listener_port(listener)};
    assert_int_equal(http_listen(&second, &options, &e), MILL_EIO);
    assert_non_null(strstr(e.message, "of 127.0.0.1: Address already in use"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_connection_takes_one_request_after_the_other),
        TEST(an_answer_may_come_later_and_after_its_client_left),
        TEST(a_refusal_does_not_wait_for_the_body),
        TEST(a_large_body_is_refused),
        cmocka_unit_test_setup_teardown(the_bodies_of_all_clients_have_a_limit, begin_for_many,
                                        end),
        TEST(a_stream_ends_when_its_client_leaves),
        TEST(a_client_too_many_waits_for_a_place),
        TEST(a_stop_answers_calls_and_ends_streams),
        TEST(a_port_in_use_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
