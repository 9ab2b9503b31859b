# SPDX-License-Identifier: Apache-2.0
"""What RFC 9113 and RFC 7541 say that a server must answer to a client that breaks their rules, by section."""
import struct

import pytest
from lab_http2 import (ACK, CONTINUATION, DATA, END_HEADERS, END_STREAM, FLOW_CONTROL_ERROR, GOAWAY, HEADERS, PING,
                       PRIORITY, PROTOCOL_ERROR, PUSH, RST, SETTINGS, WINDOW, asked, frame)
from lab_proxy import lab, ok, tls_connect  # noqa: F401
from test_proxy_http2 import h2  # noqa: F401

STREAM_CLOSED, FRAME_SIZE, REFUSED, COMPRESSION = 5, 6, 7, 9
UNHEARD = "closed"  # what was still on its way to the server has cost the client the reason
PADDED = 8
ONE = b"\0\0\0\1"
BODY = b"0123456789"


def held(c):
    """A stream whose request is whole and has no answer."""
    return c.ask(asked(path="/hold"))


def half(c):
    """A stream whose body is still to come."""
    return c.ask(asked("POST", "/hold"), more=True)


def ended(c):
    c.get(asked())
    return c.next - 2


def cancelled(c):
    """A stream that its client has taken back."""
    stream = half(c)
    c.send(frame(RST, 0, stream, b"\0\0\0\x08"))
    return stream


def block(c, fields=None):
    return c.encoder.encode(fields or asked())


def setting(key, value):
    return frame(SETTINGS, 0, 0, struct.pack(">HI", key, value))


def headers(payload, flags=END_HEADERS | END_STREAM, stream=1):
    return frame(HEADERS, flags, stream, payload)


def answered_again(c):
    stream = ended(c)
    return headers(block(c), stream=stream)


def in_pieces(fields):
    return (headers(fields[:3], END_STREAM, 501) + frame(CONTINUATION, 0, 501) +
            frame(CONTINUATION, END_HEADERS, 501, fields[3:]))


# of the connection: section, what a client sends on a new connection, the codes that may answer
CONNECTION = [
    ("4.2 a field block longer than a frame", lambda c: headers(b"\0" * 16385), {FRAME_SIZE, UNHEARD}),
    ("4.3 a block that can not be decoded", lambda c: headers(b"\xff\xff\xff\xff\xff\xff"), {COMPRESSION}),
    ("4.3 another frame within a block", lambda c: headers(block(c), END_STREAM) + frame(PRIORITY, 0, 1, ONE + b"\1"),
     {PROTOCOL_ERROR}),
    ("4.3 another stream within a block", lambda c: headers(block(c), END_STREAM) + frame(CONTINUATION, 4, 3, b""),
     {PROTOCOL_ERROR}),
    ("5.1 DATA on an idle stream", lambda c: frame(DATA, 0, 1, b"x"), {PROTOCOL_ERROR}),
    ("5.1 RST_STREAM on an idle stream", lambda c: frame(RST, 0, 1, ONE), {PROTOCOL_ERROR}),
    ("5.1 WINDOW_UPDATE on an idle stream", lambda c: frame(WINDOW, 0, 1, ONE), {PROTOCOL_ERROR}),
    ("5.1 CONTINUATION on an idle stream", lambda c: frame(CONTINUATION, 4, 1, b""), {PROTOCOL_ERROR}),
    ("5.1.1 an even stream", lambda c: headers(block(c), stream=2), {PROTOCOL_ERROR}),
    ("6.1 DATA on stream 0", lambda c: frame(DATA, 0, 0, b"x"), {PROTOCOL_ERROR}),
    ("6.1 more padding than data", lambda c: frame(DATA, PADDED, half(c), b"\5xxx"), {PROTOCOL_ERROR}),
    ("6.2 HEADERS on stream 0", lambda c: headers(block(c), stream=0), {PROTOCOL_ERROR}),
    ("6.2 more padding than fields", lambda c: headers(b"\x40" + block(c), END_HEADERS | END_STREAM | PADDED),
     {PROTOCOL_ERROR}),
    ("6.4 RST_STREAM on stream 0", lambda c: frame(RST, 0, 0, ONE), {PROTOCOL_ERROR}),
    ("6.4 RST_STREAM of 3 bytes", lambda c: frame(RST, 0, half(c), b"\0\0\1"), {FRAME_SIZE}),
    ("6.5 SETTINGS acknowledged with some", lambda c: frame(SETTINGS, ACK, 0, b"\0\3\0\0\0\1"), {FRAME_SIZE}),
    ("6.5 SETTINGS on a stream", lambda c: frame(SETTINGS, 0, half(c)), {PROTOCOL_ERROR}),
    ("6.5 half a setting", lambda c: frame(SETTINGS, 0, 0, b"\0\3\0"), {FRAME_SIZE}),
    ("6.5.2 ENABLE_PUSH of 2", lambda c: setting(2, 2), {PROTOCOL_ERROR}),
    ("6.5.2 a window above 2^31-1", lambda c: setting(4, 1 << 31), {FLOW_CONTROL_ERROR}),
    ("6.5.2 a frame size below 2^14", lambda c: setting(5, 16383), {PROTOCOL_ERROR}),
    ("6.5.2 a frame size above 2^24-1", lambda c: setting(5, 1 << 24), {PROTOCOL_ERROR}),
    ("6.6 PUSH_PROMISE of a client", lambda c: frame(PUSH, 4, half(c), b"\0\0\0\2" + block(c)), {PROTOCOL_ERROR}),
    ("6.7 PING on a stream", lambda c: frame(PING, 0, half(c), b"12345678"), {PROTOCOL_ERROR}),
    ("6.7 PING of 6 bytes", lambda c: frame(PING, 0, 0, b"123456"), {FRAME_SIZE}),
    ("6.8 GOAWAY on a stream", lambda c: frame(GOAWAY, 0, half(c), bytes(8)), {PROTOCOL_ERROR}),
    ("6.9 WINDOW_UPDATE of nothing", lambda c: frame(WINDOW, 0, 0, bytes(4)), {PROTOCOL_ERROR}),
    ("6.9 WINDOW_UPDATE of 3 bytes", lambda c: frame(WINDOW, 0, 0, b"\0\0\1"), {FRAME_SIZE}),
    ("6.9.1 a window of the connection above 2^31-1", lambda c: frame(WINDOW, 0, 0, b"\x7f\xff\xff\xff") * 2,
     {FLOW_CONTROL_ERROR}),
    ("6.10 CONTINUATION on stream 0", lambda c: headers(block(c), END_STREAM) + frame(CONTINUATION, 4, 0, b""),
     {PROTOCOL_ERROR}),
    ("6.10 CONTINUATION after the end of a block", lambda c: headers(block(c)) + frame(CONTINUATION, 4, 1, b""),
     {PROTOCOL_ERROR}),
    ("7541 2.3.3 an index that nobody has", lambda c: headers(block(c) + b"\xff\x7f"), {COMPRESSION}),
    ("7541 4.2 a table larger than allowed", lambda c: headers(b"\x3f\xe1\xff\x7f" + block(c)), {COMPRESSION}),
    ("7541 4.2 a size of the table at the end", lambda c: headers(block(c) + b"\x20"), {COMPRESSION}),
    ("7541 5.2 more than 7 bits of padding",
     lambda c: headers(block(c) + b"\0\x85\xf2\xb2\x4a\x84\xff\x84\x49\x50\x9f\xff"), {COMPRESSION}),
    ("7541 5.2 padding of zeros", lambda c: headers(block(c) + b"\0\x85\xf2\xb2\x4a\x84\xff\x83\x49\x50\x90"),
     {COMPRESSION}),
    ("7541 5.2 the end of a string within it",
     lambda c: headers(block(c) + b"\0\x85\xf2\xb2\x4a\x84\xff\x87\x49\x51\xff\xff\xff\xfa\x7f"), {COMPRESSION}),
    ("7541 6.1 index 0", lambda c: headers(block(c) + b"\x80"), {COMPRESSION}),
]

# of one stream: a server may end the connection for them as well; what a client sends, on which stream
STREAM = [
    ("4.2 DATA longer than a frame", half, lambda s: frame(DATA, 0, s, bytes(16385)), {FRAME_SIZE, UNHEARD}),
    ("5.1 DATA after the end of a request", held, lambda s: frame(DATA, 0, s, b"x"), {STREAM_CLOSED}),
    ("6.3 PRIORITY of 4 bytes", half, lambda s: frame(PRIORITY, 0, s, ONE), {FRAME_SIZE}),
    ("6.9 WINDOW_UPDATE of nothing", half, lambda s: frame(WINDOW, 0, s, bytes(4)), {PROTOCOL_ERROR}),
    ("6.9.1 a window above 2^31-1", half, lambda s: frame(WINDOW, 0, s, b"\x7f\xff\xff\xff") * 2, {FLOW_CONTROL_ERROR}),
]

# what changes nothing
IGNORED = [
    ("4.1 a kind that nobody knows", lambda c: frame(200, 0, 0, b"x")),
    ("4.1 flags that nobody knows", lambda c: frame(PING, 0x16, 0, b"12345678")),
    ("4.1 the reserved bit", lambda c: frame(PING, 0, 1 << 31, b"12345678")),
    ("5.1 PRIORITY on an idle stream", lambda c: frame(PRIORITY, 0, 101, ONE + b"\1")),
    ("5.1 WINDOW_UPDATE after the end of a request", lambda c: frame(WINDOW, 0, held(c), ONE)),
    ("5.1 what was on its way when a stream ended", lambda c: frame(WINDOW, 0, ended(c), ONE)),
    ("5.1 RST_STREAM twice", lambda c: frame(RST, 0, cancelled(c), ONE)),
    ("6.5.2 a setting that nobody knows", lambda c: setting(200, 1)),
    ("6.7 an answer to a PING that nobody sent", lambda c: frame(PING, ACK, 0, b"87654321")),
    ("6.10 a block in many frames", lambda c: in_pieces(block(c))),
    # The rule is to end the connection for these; nghttp2 reads over them.
    ("5.1 HEADERS after an answered request", answered_again),
    ("5.1.1 a lower stream", lambda c: headers(block(c), stream=9) + headers(block(c), stream=5)),
    ("6.3 PRIORITY on stream 0", lambda c: frame(PRIORITY, 0, 0, ONE + b"\1")),
]


@pytest.fixture(name="proxy")
def fixture_proxy(lab, h2):  # noqa: F811
    def answer(peer, _):
        while " /hold" not in peer.head():
            peer.send(ok(BODY))
        peer.rest()
    return h2(lab.replica(answer))


def settle(c, data, stream=0):
    """Send @data, and until it is answered: the code that ends the connection, that ends @stream."""
    is_over = False
    try:
        for _ in (1, 2):  # an answer to PING overtakes the end of a stream
            before = c.pongs
            c.send(data + frame(PING, 0, 0, b"12345678"))
            data = b""
            c.until(lambda: c.pongs > before or c.goaway)
    except (EOFError, OSError):
        is_over = True
    return c.goaway[1] if c.goaway else UNHEARD if is_over else None, c.streams[stream].reset if stream else None


def test_connection_errors_close_the_connection(proxy):
    wrong = []
    for rule, broken, codes in CONNECTION:
        c = proxy.join()
        got = settle(c, broken(c))[0]
        if got not in codes:
            wrong.append((rule, got))
    assert not wrong
    assert proxy.join().get().status == 200


def test_stream_errors_reset_the_stream(proxy):
    wrong = []
    for rule, begin, broken, codes in STREAM:
        c = proxy.join()
        stream = begin(c)
        got = settle(c, broken(stream), stream)
        if not codes & set(got):
            wrong.append((rule, got))
    assert not wrong


def test_harmless_irregular_frames_are_ignored(proxy):
    wrong = []
    for rule, odd in IGNORED:
        c = proxy.join()
        got = settle(c, odd(c))
        c.next = 601
        if got != (None, None) or c.get().status != 200:
            wrong.append((rule, got))
    assert not wrong


def test_streams_above_the_concurrency_limit_are_refused(proxy):
    """5.1.2"""
    c = proxy.join()
    c.until(lambda: 3 in c.settings)
    streams = [held(c) for _ in range(c.settings[3])]
    assert settle(c, b"", streams[-1]) == (None, None)
    assert {REFUSED, PROTOCOL_ERROR} & set(settle(c, b"", held(c)))


def test_stream_resumes_after_its_window_was_negative(proxy):
    """6.9.2: what was sent counts, and the rest follows when there is credit again."""
    c = proxy.join(window=3)
    stream = c.ask()
    c.until(lambda: len(c.streams[stream].body) == 3)
    assert settle(c, setting(4, 0), stream) == (None, None)
    c.send(setting(4, 1 << 16))
    assert c.answer(stream).body == BODY


def test_connection_without_a_preface_is_not_served(proxy):
    """3.4"""
    peer = tls_connect(proxy.https, "a.test", alpn=["h2"])
    peer.send(b"GET / HTTP/1.1\r\nHost: a.test\r\n\r\n")
    try:
        assert b"HTTP/1.1" not in peer.rest()
    except OSError:
        pass  # it may leave without a word
