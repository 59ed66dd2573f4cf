/*
 * What a line of librdkafka's log means. The log is the only report that needs no polling. Also,
 * the library's error codes are the same for a wrong password and for a connection that broke
 * during the login. tests/kafka/test_security.py checks the words with a real broker.
 *
 * Pure. @thread any
 */
#pragma once

/** @return what the user must check, if the line reports a failure that waiting does not cure;
 *          otherwise NULL */
const char *kafka_report_advice(const char *line);

/** Bytes of the line without the state of the connection, which the library appends. */
int kafka_report_size(const char *line);
