/*
 * The body of a web server's answer: unpacks it, and tells a page for people from data. Pure.
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

/** Replace a body by its unpacked bytes.
 *  @param codings  the header Content-Encoding
 *  @return 0; MILL_ELIMIT: they pass the buffer's maximum; MILL_ECORRUPT: the body is damaged, or
 *          has an unknown coding */
int answer_body_unpack(struct buffer *body, const char *codings, struct error *e);

/** Many servers call any text HTML, so the label alone does not make a page.
 *  @param is_html  by its Content-Type */
bool answer_body_is_page(struct slice body, bool is_html);
